package cli

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/samsalog/samsa/internal/config"
)

// completeAll teaches the shell what the Tab key offers in cmd and all below it: names of the broker's topics and groups, settings,
// fixed words, and files only where a file is meant. What --help calls a value says which of them it is.
func completeAll(cmd *cobra.Command) {
	_, args, _ := strings.Cut(cmd.Use, " ")
	name := strings.TrimRight(args, ".…")
	if offer := offerFor(name); offer != nil && cmd.Name() != "create" { // whose topics are not there yet
		cmd.ValidArgsFunction = func(cmd *cobra.Command, given []string, text string) ([]string, cobra.ShellCompDirective) {
			if len(given) > 0 && name == args { // it takes one
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return offer(cmd, given, text)
		}
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		value, _ := pflag.UnquoteUsage(f)
		offer := offerFor(value)
		if offer == nil {
			offer = offerFor("--" + f.Name)
		}
		if offer != nil {
			_ = cmd.RegisterFlagCompletionFunc(f.Name, offer) // one that has some already keeps them
		}
	})
	for _, sub := range cmd.Commands() {
		completeAll(sub)
	}
}

// offerFor returns what is offered for a value or a flag of this name; nil: nothing.
func offerFor(name string) cobra.CompletionFunc {
	switch name {
	case "FILE", "FILES", "file", "JOURNAL", "FILE|DIR", "DIR|FILE":
		return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveDefault
		}
	case "DIR", "DIRECTORY", "[--read-only DIR…]":
		return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveFilterDirs
		}
	case "TOPIC", "TOPIC[:PARTITION,...]", "--topic":
		return fromBroker(func(ctx context.Context, adm *admin) ([]string, error) {
			topics, err := adm.ListTopics(ctx)
			return topics.Names(), err
		})
	case "GROUP", "--group":
		return fromBroker(func(ctx context.Context, adm *admin) ([]string, error) {
			groups, err := adm.ListGroups(ctx)
			return groups.Groups(), err
		})
	case "POSITION":
		return words("earliest", "latest", "end", "now", "today", "yesterday")
	case "--config":
		return settingWords(config.TopicKeys(), "=")
	case "--unset":
		return settingWords(config.TopicKeys(), "")
	case "--set":
		return settingWords(config.BrokerKeys(), "=")
	case "--compression":
		return words("none", "gzip", "snappy", "lz4", "zstd")
	case "--operation":
		return words(operationNames()...)
	case "--acks":
		return words("all", "1", "0")
	case "--input":
		return words("lines", "json")
	case "--log-level":
		return words("debug", "info", "warn", "error")
	case "--log-format":
		return words("text", "json")
	default:
		return nil
	}
}

func words(all ...string) cobra.CompletionFunc {
	return cobra.FixedCompletions(all, cobra.ShellCompDirectiveNoFileComp)
}

func settingWords(set *config.Set, end string) cobra.CompletionFunc {
	return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		names := settingNames(set)
		for i := range names {
			names[i] += end
		}
		return names, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}

func settingNames(set *config.Set) (names []string) {
	for d := range set.All() {
		names = append(names, d.Name)
	}
	return names
}

// fromBroker offers what the broker lists that the command line names so far; nothing if it does not answer at once.
func fromBroker(list func(context.Context, *admin) ([]string, error)) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) (names []string, _ cobra.ShellCompDirective) {
		bootstrap := cmd.Flag("bootstrap")
		if bootstrap == nil { // the command reads files
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		conn := connection{bootstrap: bootstrap.Value.String(), commandConfig: cmd.Flag("command-config").Value.String(), timeout: 2 * time.Second}
		conn.bootstrapFlag = bootstrap
		_ = conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) (err error) {
			names, err = list(ctx, adm)
			return err
		})
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}
