package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/metadata"
)

// Env is what the tools have in common with the other commands.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Connect returns a client that has reached a broker, and waits so long for one.
	Connect func(ctx context.Context, bootstrap string, settings map[string]string, patience time.Duration, opts ...kgo.Opt) (*kgo.Client, error)
	// Producer translates the settings of a Java producer.
	Producer func(settings map[string]string, largestRecord int) ([]kgo.Opt, error)
	// Properties reads a file of Java properties.
	Properties func(file string) (map[string]string, error)
	// Hold makes a signal wait for the tool.
	Hold func(context.Context) error
	// Samsa runs another command and returns its exit status.
	Samsa func(ctx context.Context, args ...string) int
}

// tool is run with the options of its help, or stands for a command of samsa.
type tool struct {
	name, help string
	run        func(*call, context.Context) error
	samsa      []string
}

func tools() []tool {
	return []tool{
		{name: "acls", help: aclsHelp, run: (*call).acls},
		{name: "broker-api-versions", help: apiVersionsHelp, run: (*call).apiVersions},
		{name: "cluster", help: clusterHelp, run: (*call).cluster},
		{name: "configs", help: configsHelp, run: (*call).configs},
		{name: "console-consumer", help: consumerHelp, run: (*call).consume},
		{name: "console-producer", help: producerHelp, run: (*call).produce},
		{name: "consumer-groups", help: groupsHelp, run: (*call).groups},
		{name: "consumer-perf-test", samsa: []string{"bench", "consume"}},
		{name: "delete-records", help: deleteRecordsHelp, run: (*call).deleteRecords},
		{name: "dump-log", samsa: []string{"dump"}},
		{name: "features", help: featuresHelp, run: (*call).features},
		{name: "get-offsets", help: offsetsHelp, run: (*call).offsets},
		{name: "leader-election", help: electionHelp, run: (*call).elect},
		{name: "log-dirs", help: logDirsHelp, run: (*call).logDirs},
		{name: "metadata-quorum", help: quorumHelp, run: (*call).quorum},
		{name: "producer-perf-test", samsa: []string{"bench", "produce"}},
		{name: "storage", help: storageHelp, run: (*call).storage},
		{name: "topics", help: topicsHelp, run: (*call).topics},
		{name: "transactions", help: transactionsHelp, run: (*call).transactions},
	}
}

// Names are those of the tools, without "kafka-".
func Names() (names []string) {
	for _, t := range tools() {
		names = append(names, t.name)
	}
	return names
}

// errTold is a failure that the tool has already printed.
var errTold = errors.New("failed")

// Run runs the tool of one of Names, and reports whether it has succeeded: Kafka's exit with 0 or 1.
func Run(ctx context.Context, env Env, name string, args []string) bool {
	t := tools()[slices.Index(Names(), name)]
	if t.samsa != nil {
		return env.Samsa(ctx, append(t.samsa, args...)...) == 0
	}
	c := &call{Env: env}
	defer c.close()
	err := c.parse(t.help, args)
	switch {
	case len(args) == 0 || c.has("help"):
		fmt.Fprintln(env.Stderr, t.help)
		return false
	case err == nil && c.has("version"):
		c.println(metadata.ReleaseOf(metadata.MaxMetadataVersion) + ".0")
	case err == nil:
		err = t.run(c, ctx)
	}
	if err != nil && !errors.Is(err, errTold) && ctx.Err() == nil {
		fmt.Fprintf(env.Stderr, "kafka-%s: %s\n", name, err)
	}
	return err == nil
}
