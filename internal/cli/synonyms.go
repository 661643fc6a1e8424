package cli

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// kafkasName gives flags the names that they have here, where Kafka's tools call them something else. Help shows ours only.
func kafkasName(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	switch name {
	case "bootstrap-server", "bootstrap-servers", "broker-list":
		name = "bootstrap"
	case "consumer.config", "producer.config":
		name = "command-config"
	case "max-messages":
		name = "count"
	case "offset":
		name = "from"
	case "to-offset", "to-datetime", "by-duration":
		name = "to"
	case "shift-by":
		name = "shift"
	}
	return pflag.NormalizedName(name)
}

// saying adds a hidden flag that stands for a value of another one: --from-beginning is --from earliest.
func saying(flags *pflag.FlagSet, name string, target *string, value string) {
	flags.BoolFunc(name, "", func(string) error {
		*target = value
		return nil
	})
	_ = flags.MarkHidden(name) // it is there
}

// alsoNamedBy lets the names that commands take come by a flag too: --topic orders. A name that comes twice counts once.
func alsoNamedBy(flag string, cmds ...*cobra.Command) {
	for _, cmd := range cmds {
		given := cmd.Flags().StringArray(flag, nil, "")
		_ = cmd.Flags().MarkHidden(flag) // it is there
		names := func(args []string) (all []string) {
			for _, name := range append(slices.Clone(*given), args...) {
				if !slices.Contains(all, name) {
					all = append(all, name)
				}
			}
			return all
		}
		check, run := cmd.Args, cmd.RunE
		cmd.Args = func(cmd *cobra.Command, args []string) error { return check(cmd, names(args)) }
		cmd.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, names(args)) }
	}
}

// flagError says which flag may have been meant.
func flagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) || len(unknown.GetSpecifiedName()) < 2 {
		return &usageError{err: err}
	}
	var there []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			there = append(there, "--"+f.Name)
		}
	})
	return usagef("%w%s", err, didYouMean("--"+unknown.GetSpecifiedName(), there))
}
