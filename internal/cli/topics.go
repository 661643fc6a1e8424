package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/spoken"
	"github.com/samsalog/samsa/record"
)

func newTopicsCommand() *cobra.Command {
	var conn connection
	create, describe := newTopicsCreateCommand(&conn), newTopicsDescribeCommand(&conn)
	alter, del := newTopicsAlterCommand(&conn), newTopicsDeleteCommand(&conn)
	alsoNamedBy("topic", create, describe, alter, del)
	cmd := parentCommand("topics", "Create, list, describe, alter and delete topics", "", create, newTopicsListCommand(&conn), describe, alter, del)
	conn.flags(cmd)
	return cmd
}

func newTopicsCreateCommand(conn *connection) *cobra.Command {
	var (
		partitions  int32
		replication int16
		configs     []string
		ifNotExists bool
	)
	cmd := &cobra.Command{
		Use:   "create TOPIC…",
		Short: "Create topics",
		Example: `  samsa topics create orders
  samsa topics create orders --partitions 6 --config retention.ms=7d
  samsa topics create latest-price --config cleanup.policy=compact`,
		Args: atLeast(1, "the topic to create"),
		RunE: func(cmd *cobra.Command, topics []string) error {
			overrides, err := parseConfigs(configs)
			if err != nil {
				return err
			}
			values := make(map[string]*string, len(overrides))
			for _, kv := range overrides {
				values[kv.name] = &kv.value
			}
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				created, err := adm.CreateTopics(ctx, partitions, replication, values, topics...)
				if err != nil {
					return fmt.Errorf("create topics: %w", err)
				}
				adm.awaitTopics(ctx, created)
				return eachName(cmd, "topic", topics, func(topic string) (string, error) {
					r := created[topic]
					switch {
					case ifNotExists && errors.Is(r.Err, kerr.TopicAlreadyExists):
						fmt.Fprintf(cmd.ErrOrStderr(), "topic %s exists already\n", topic)
						return "exists", nil
					case r.Err != nil:
						return "", fmt.Errorf("topic %s was not created: %w", topic, codeError(r.Err, r.ErrMessage))
					}
					fmt.Fprintf(cmd.ErrOrStderr(), "created topic %s with %s\n", topic, count(int64(max(r.NumPartitions, 0)), "partition"))
					return "created", nil
				})
			})
		},
	}
	flags := cmd.Flags()
	flags.Int32VarP(&partitions, "partitions", "p", -1, "`number` of partitions; -1 is the broker's default")
	flags.Int16VarP(&replication, "replication-factor", "r", -1, "`number` of copies of each partition; -1 is the broker's default")
	flags.StringArrayVarP(&configs, "config", "c", nil, "topic setting `NAME=VALUE`; may be repeated")
	flags.BoolVar(&ifNotExists, "if-not-exists", false, "do not fail when the topic exists")
	outcomeFlag(cmd)
	return cmd
}

func newTopicsListCommand(conn *connection) *cobra.Command {
	var internal, asJSON bool
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"},
		Short: "List the topics",
		Args:  exactly(0, ""),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				topics, err := adm.ListTopicsWithInternal(ctx)
				if err != nil {
					return fmt.Errorf("list topics: %w", err)
				}
				type listed struct {
					Topic       string `json:"topic"`
					ID          string `json:"id"`
					Partitions  int    `json:"partitions"`
					Replication int    `json:"replicationFactor"`
					Internal    bool   `json:"internal"`
				}
				out := []listed{}
				for _, t := range topics.Sorted() {
					if t.IsInternal && !internal {
						continue
					}
					out = append(out, listed{t.Topic, record.UUID(t.ID).String(), len(t.Partitions), t.Partitions.NumReplicas(), t.IsInternal})
				}
				if asJSON {
					return printJSON(cmd.OutOrStdout(), out)
				}
				tab := newTable("TOPIC", "PARTITIONS", "REPLICATION")
				for _, t := range out {
					tab.row(t.Topic, t.Partitions, t.Replication)
				}
				return tab.write(cmd.OutOrStdout())
			})
		},
	}
	cmd.Flags().BoolVarP(&internal, "internal", "i", false, "show the brokers' own topics too")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func newTopicsAlterCommand(conn *connection) *cobra.Command {
	var (
		partitions     int32
		configs, unset []string
	)
	cmd := &cobra.Command{
		Use:   "alter TOPIC…",
		Short: "Add partitions, change settings",
		Example: `  samsa topics alter orders --partitions 12
  samsa topics alter orders --config retention.ms=1h --unset segment.ms`,
		Args: atLeast(1, "the topic to alter"),
		RunE: func(cmd *cobra.Command, topics []string) error {
			changes, err := alterations(cmd.ErrOrStderr(), configs, unset)
			if err != nil {
				return err
			}
			if partitions == 0 && len(changes) == 0 {
				return usagef("say what to change: --partitions, --config or --unset")
			}
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				failed := map[string]error{}
				if len(changes) > 0 {
					if err := alterTopicConfigs(ctx, cmd, adm, changes, topics, failed); err != nil {
						return err
					}
				}
				if partitions != 0 && len(failed) == 0 {
					if err := growTopics(ctx, cmd, adm, int(partitions), topics, failed); err != nil {
						return err
					}
				}
				return eachName(cmd, "topic", topics, func(topic string) (string, error) { return "altered", failed[topic] })
			})
		},
	}
	flags := cmd.Flags()
	flags.Int32VarP(&partitions, "partitions", "p", 0, "grow to this `number` of partitions")
	flags.StringArrayVarP(&configs, "config", "c", nil, "set `NAME=VALUE`; may be repeated")
	flags.StringArrayVar(&unset, "unset", nil, "go back to the default of setting `NAME`; may be repeated")
	outcomeFlag(cmd)
	return cmd
}

func alterations(say io.Writer, configs, unset []string) ([]kadm.AlterConfig, error) {
	pairs, err := parseConfigs(configs)
	if err != nil {
		return nil, err
	}
	var changes []kadm.AlterConfig
	for _, kv := range pairs {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: kv.name, Value: &kv.value})
	}
	for _, name := range unset {
		if config.TopicKeys().Lookup(name) == nil {
			fmt.Fprintf(say, "%q is no setting that is known here%s\n", name, didYouMean(name, settingNames(config.TopicKeys())))
		}
		changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name})
	}
	return changes, nil
}

// alterTopicConfigs notes in failed which topics the broker did not alter.
func alterTopicConfigs(ctx context.Context, cmd *cobra.Command, adm *admin, changes []kadm.AlterConfig, topics []string, failed map[string]error) error {
	altered, err := adm.AlterTopicConfigs(ctx, changes, topics...)
	if err != nil {
		return fmt.Errorf("alter topics: %w", err)
	}
	slices.SortFunc(altered, func(a, b kadm.AlterConfigsResponse) int { return cmp.Compare(a.Name, b.Name) })
	for _, r := range altered {
		if r.Err != nil {
			failed[r.Name] = fmt.Errorf("topic %s was not altered: %w", r.Name, adm.topicError(ctx, r.Name, r.Err, r.ErrMessage))
			continue
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "altered topic %s\n", r.Name)
	}
	return nil
}

// growTopics notes in failed which topics did not grow.
func growTopics(ctx context.Context, cmd *cobra.Command, adm *admin, partitions int, topics []string, failed map[string]error) error {
	grown, err := adm.UpdatePartitions(ctx, partitions, topics...)
	if err != nil {
		return fmt.Errorf("add partitions: %w", err)
	}
	for _, topic := range topics {
		if r := grown[topic]; r.Err != nil {
			failed[topic] = fmt.Errorf("topic %s did not grow: %w", topic, adm.topicError(ctx, topic, r.Err, r.ErrMessage))
			continue
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "topic %s has %s\n", topic, count(int64(partitions), "partition"))
	}
	return nil
}

func newTopicsDeleteCommand(conn *connection) *cobra.Command {
	var ifExists bool
	cmd := &cobra.Command{
		Use: "delete TOPIC…", Aliases: []string{"rm"},
		Short: "Delete topics and all that is in them",
		Args:  atLeast(1, "the topic to delete"),
		RunE: func(cmd *cobra.Command, topics []string) error {
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				deleted, err := adm.DeleteTopics(ctx, topics...)
				if err != nil {
					return fmt.Errorf("delete topics: %w", err)
				}
				return eachName(cmd, "topic", topics, func(topic string) (string, error) {
					r := deleted[topic]
					switch {
					case ifExists && errors.Is(r.Err, kerr.UnknownTopicOrPartition):
						fmt.Fprintf(cmd.ErrOrStderr(), "there is no topic %s\n", topic)
						return "missing", nil
					case r.Err != nil:
						return "", fmt.Errorf("topic %s was not deleted: %w", topic, adm.topicError(ctx, topic, r.Err, r.ErrMessage))
					}
					fmt.Fprintf(cmd.ErrOrStderr(), "deleted topic %s\n", topic)
					return "deleted", nil
				})
			})
		},
	}
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "do not fail when there is no such topic")
	outcomeFlag(cmd)
	return cmd
}

// pair is one NAME=VALUE of the command line.
type pair struct{ name, value string }

// parseConfigs splits NAME=VALUE arguments, keeping their order. Durations and sizes become the numbers that Kafka takes.
func parseConfigs(args []string) ([]pair, error) {
	pairs := make([]pair, 0, len(args))
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return nil, usagef("%q is not NAME=VALUE", arg)
		}
		value, err := spoken.Setting(name, value)
		if err != nil {
			return nil, usagef("%w", err)
		}
		pairs = append(pairs, pair{name: name, value: value})
	}
	return pairs, nil
}
