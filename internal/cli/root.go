package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Exit statuses of the command.
const (
	exitOK      = 0
	exitFailure = 1
	exitUsage   = 2
	// exitFindings: verify and scrub have found something wrong, or acls check a denial.
	exitFindings = 3
)

// Main runs samsa with args (without the program's name) and returns the exit status. ctx ends when the
// person asks to stop, with a Stopped as its cause: commands then finish what they hold and return; what holds nothing is left alone
// where it is, since the process ends.
func Main(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	if slices.Equal(args, []string{"--version"}) {
		args = []string{"version"} // a template for cobra's flag would keep the linker from dropping unused methods
	}
	root := newRootCommand(args...)
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		completeAll(root) // it would cost every other start a millisecond
	}
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	var cmd *cobra.Command
	err := stoppable(ctx, func(ctx context.Context) (err error) {
		cmd, err = root.ExecuteContextC(ctx)
		return err
	})
	var stopped Stopped
	switch {
	case err == nil:
		return exitOK
	case err == stoppedBy(ctx):
		errors.As(err, &stopped)
		return stopped.status()
	}
	if !errors.Is(err, errSaid) {
		fmt.Fprintln(stderr, "samsa: "+plainWords(err))
	}
	if hint := hintOf(err); hint != "" {
		fmt.Fprintln(stderr, "  "+hint)
	}
	var usage *usageError
	if errors.Is(err, errFindings) || errors.Is(err, errDenied) {
		return exitFindings
	}
	if errors.As(err, &usage) {
		fmt.Fprintf(stderr, "  Try %q.\n", cmd.CommandPath()+" --help")
		return exitUsage
	}
	if errors.As(stoppedBy(ctx), &stopped) {
		return stopped.status()
	}
	return exitFailure
}

// newRootCommand makes the tree of commands. Where args start a broker it makes no other: they would cost the start a millisecond.
func newRootCommand(args ...string) *cobra.Command {
	root := &cobra.Command{
		Use:   "samsa",
		Short: "Apache Kafka's log, metamorphosed into Go",
		Long: `Samsa is a Kafka broker in one binary. Its data directories are Kafka's data
directories, and every ordinary Kafka client and tool can talk to it.

Start a broker, then use it from another terminal:

  samsa serve
  echo hello | samsa produce greetings
  samsa consume greetings --count 1

The commands that talk to a broker speak only Kafka's protocol, so they work
with Apache Kafka just as well: name it with --bootstrap HOST:PORT or in the
environment variable SAMSA_BOOTSTRAP. For TLS and logins they take Kafka's client
properties: --command-config FILE, or SAMSA_COMMAND_CONFIG.`,
		Args:                       unknownCommand,
		RunE:                       func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SilenceErrors:              true,
		SilenceUsage:               true,
		SuggestionsMinimumDistance: 2,
	}
	root.SetFlagErrorFunc(flagError)
	root.SetGlobalNormalizationFunc(kafkasName)
	root.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveNoFileComp)
	root.Version = strings.TrimSpace(strings.TrimPrefix(readBuildVersion().String(), "samsa"))
	root.AddGroup(
		&cobra.Group{ID: "broker", Title: "The broker:"},
		&cobra.Group{ID: "online", Title: "Talking to a broker:"},
		&cobra.Group{ID: "offline", Title: "Looking at files:"},
	)
	grouped := func(id string, cmds ...*cobra.Command) {
		for _, c := range cmds {
			c.GroupID = id
			root.AddCommand(c)
		}
	}
	grouped("broker", newServeCommand())
	if len(args) > 0 && args[0] == "serve" {
		return root
	}
	grouped("broker", newSecureCommand(), newFormatCommand())
	grouped("online", newTopicsCommand(), newProduceCommand(), newConsumeCommand(), newGroupsCommand(), newReplicasCommand(), newClusterCommand(), newUsersCommand(), newACLsCommand(), newBenchCommand(), newKafkaCommand())
	grouped("offline", newDumpCommand(), newVerifyCommand(), newExplainCommand(), newRepairCommand(), newScrubCommand(), newAdoptCommand())
	root.AddCommand(newVersionCommand())
	helpSaysWhatIsUnknown(root)
	return root
}

// helpSaysWhatIsUnknown: "samsa help consme" is answered as "samsa consme" is, and not with the help of samsa.
func helpSaysWhatIsUnknown(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, err := root.Find([]string{"help"})
	if err != nil || help == root {
		return
	}
	show := help.Run
	help.Run = nil
	help.RunE = func(cmd *cobra.Command, args []string) error {
		if found, rest, _ := root.Find(args); len(rest) > 0 && found.HasSubCommands() {
			return unknownCommand(found, rest)
		}
		show(cmd, args)
		return nil
	}
}

// unknownCommand rejects arguments of a command that only has subcommands, with a suggestion if there is
// a near miss.
func unknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	text := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		text += fmt.Sprintf("; did you mean %q?", near[0])
	}
	return usagef("%s", text)
}

// parentCommand returns a command that only groups its subcommands.
func parentCommand(use, short, long string, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long,
		Args:                       unknownCommand,
		RunE:                       func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SuggestionsMinimumDistance: 2,
	}
	cmd.AddCommand(children...)
	return cmd
}

// atLeast is an argument check for commands that take names.
func atLeast(n int, what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) < n || slices.Contains(args, "") {
			return usagef("name %s", what)
		}
		return nil
	}
}

// exactly is an argument check for commands that take one name, or none.
func exactly(n int, what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) < n || slices.Contains(args, ""):
			return usagef("name %s", what)
		case len(args) > n:
			return usagef("unexpected argument %q", args[n])
		default:
			return nil
		}
	}
}
