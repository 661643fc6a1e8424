package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/kafkatools"
	"github.com/samsalog/samsa/internal/sleep"
)

// Arguments are those for Main of a process that was started with argv: called kafka-topics.sh, it is "samsa kafka topics".
func Arguments(argv []string) []string {
	name := filepath.Base(argv[0])
	if tool, ok := strings.CutPrefix(strings.TrimSuffix(name, filepath.Ext(name)), "kafka-"); ok && slices.Contains(kafkatools.Names(), tool) {
		return append([]string{"kafka", tool}, argv[1:]...)
	}
	return argv[1:]
}

// errSaid is a failure of which the command has told in its own way.
var errSaid = errors.New("failed")

func newKafkaCommand() *cobra.Command {
	cmd := parentCommand("kafka", "Run Apache Kafka's command line tools, without a JVM",
		`Apache Kafka's tools, with their flags, output and exit statuses:

  samsa kafka topics --bootstrap-server localhost:9092 --list

After "samsa kafka link DIR" they are there as kafka-topics and kafka-topics.sh.`, newLinkCommand())
	for _, name := range kafkatools.Names() {
		cmd.AddCommand(&cobra.Command{
			Use: name, Short: "As kafka-" + name + ".sh", DisableFlagParsing: true,
			RunE: func(cmd *cobra.Command, args []string) error {
				if !kafkatools.Run(cmd.Context(), toolEnv(cmd), name, args) {
					return errSaid
				}
				return stoppedBy(cmd.Context())
			},
		})
	}
	return cmd
}

func toolEnv(cmd *cobra.Command) kafkatools.Env {
	env := kafkatools.Env{Stdin: cmd.InOrStdin(), Stdout: cmd.OutOrStdout(), Stderr: cmd.ErrOrStderr(), Properties: readProperties, Hold: hold}
	env.Producer = func(settings map[string]string, largest int) ([]kgo.Opt, error) {
		return producerOptions(settings, largest)
	}
	env.Samsa = func(ctx context.Context, args ...string) int {
		return Main(ctx, args, env.Stdin, env.Stdout, env.Stderr)
	}
	env.Connect = func(ctx context.Context, bootstrap string, settings map[string]string, patience time.Duration, opts ...kgo.Opt) (*kgo.Client, error) {
		provided, err := config.Provided(settings)
		if err != nil {
			return nil, err
		}
		c := connection{bootstrap: bootstrap, bootstrapFlag: &pflag.Flag{Changed: true}, settings: config.Merge(provided), timeout: min(patience, 30*time.Second)}
		// Scripts that start beside a broker count on the tools to wait for it.
		for began, told := time.Now(), false; ; told = true {
			cl, err := c.client(ctx, opts...)
			if !isNetwork(err) || time.Since(began) >= patience || !sleep.For(ctx, 100*time.Millisecond) {
				return cl, err
			}
			if !told {
				fmt.Fprintf(env.Stderr, "WARN %s; trying again\n", plainWords(err))
			}
		}
	}
	return env
}

func newLinkCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "link DIR",
		Short: "Make links to samsa that have the tools' names",
		Long: `Make links to this program that are called as the tools, with and without ".sh".
Other files of those names are left alone, and nothing is made then.`,
		Args: exactly(1, "the folder for the links"),
		RunE: func(cmd *cobra.Command, args []string) error {
			self, err := os.Executable()
			if err != nil {
				return err
			}
			missing, err := missingLinks(args[0], self)
			if err == nil {
				err = os.MkdirAll(args[0], 0o755)
			}
			for _, link := range missing {
				if err == nil {
					err = os.Symlink(self, link)
				}
			}
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "%d tools are in %s\n", len(kafkatools.Names()), args[0])
			}
			return err
		},
	}
}

func missingLinks(dir, self string) (missing []string, _ error) {
	for _, name := range kafkatools.Names() {
		for _, ending := range []string{"", ".sh"} {
			link := filepath.Join(dir, "kafka-"+name+ending)
			if target, err := os.Readlink(link); errors.Is(err, fs.ErrNotExist) {
				missing = append(missing, link)
			} else if target != self {
				return nil, withHint(fmt.Errorf("%s is there already, and is not this program", link), "Name another folder, and put it first on your PATH.")
			}
		}
	}
	return missing, nil
}
