package cli

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
)

func newReplicasCommand() *cobra.Command {
	var conn connection
	var all, asJSON bool
	cmd := &cobra.Command{
		Use:   "replicas [TOPIC…]",
		Short: "Show partitions that are offline, under-replicated or moving, and how far followers lag",
		Long: `Show the partitions that have a trouble: offline, under-min-isr,
under-replicated, reassigning, or not-preferred (led by another than the first replica).

LAG is the number of offsets that each follower lacks, asked of every broker
itself; one that does not answer is left out.`,
		Example: `  samsa replicas
  samsa replicas orders --all --json`,
		RunE: func(cmd *cobra.Command, topics []string) error {
			return conn.admin(cmd.Context(), func(ctx context.Context, a *admin) error {
				reports, err := a.partitionReports(ctx, topics)
				if err != nil {
					return err
				}
				shown := troubled(reports, all)
				ctx, cancel := context.WithTimeout(ctx, conn.timeout/4)
				defer cancel()
				if a.addLag(ctx, shown); asJSON {
					return printJSON(cmd.OutOrStdout(), shown)
				}
				return printPartitions(cmd.OutOrStdout(), shown, len(reports))
			})
		},
	}
	conn.flags(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "also the partitions without a trouble")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func troubled(reports []metadata.PartitionReport, all bool) []metadata.PartitionReport {
	return slices.DeleteFunc(slices.Clone(reports), func(r metadata.PartitionReport) bool { return !all && len(r.Troubles) == 0 })
}

func (a *admin) partitionReports(ctx context.Context, names []string) ([]metadata.PartitionReport, error) {
	topics, err := a.ListTopicsWithInternal(ctx, names...)
	if err != nil {
		return nil, err
	}
	for _, t := range topics.Sorted() {
		if t.Err != nil {
			return nil, fmt.Errorf("topic %s: %w", t.Topic, t.Err)
		}
	}
	minISR, err := a.minISRs(ctx, topics.Names())
	if err != nil {
		return nil, err
	}
	moves, err := a.ListPartitionReassignments(ctx, topics.TopicsSet())
	if err != nil {
		return nil, fmt.Errorf("asking the controller for reassignments: %w", err)
	}
	out := []metadata.PartitionReport{}
	for _, t := range topics.Sorted() {
		for _, d := range t.Partitions.Sorted() {
			move := moves[t.Topic][d.Partition]
			p := metadata.Partition{Leader: d.Leader, LeaderEpoch: record.LeaderEpoch(d.LeaderEpoch), Replicas: d.Replicas, ISR: d.ISR, Adding: move.AddingReplicas, Removing: move.RemovingReplicas}
			out = append(out, p.Report(record.TopicPartition{Topic: t.Topic, Partition: d.Partition}, minISR[t.Topic]))
		}
	}
	return out, nil
}

func (a *admin) minISRs(ctx context.Context, topics []string) (map[string]int, error) {
	configs, err := a.DescribeTopicConfigs(ctx, topics...)
	out := map[string]int{}
	for _, topic := range configs {
		for _, c := range topic.Configs {
			if c.Key == "min.insync.replicas" && err == nil {
				out[topic.Name], err = strconv.Atoi(c.MaybeValue())
			}
		}
	}
	return out, err
}

// addLag asks all brokers at once for the ends of their logs.
func (a *admin) addLag(ctx context.Context, reports []metadata.PartitionReport) {
	ends := map[int32]map[record.TopicPartition]int64{}
	for _, r := range reports {
		for _, id := range r.Replicas {
			if ends[id] == nil {
				ends[id] = map[record.TopicPartition]int64{}
			}
			ends[id][record.TopicPartition{Topic: r.Topic, Partition: r.Partition}] = -1
		}
	}
	var asking sync.WaitGroup
	for id, of := range ends {
		asking.Go(func() { a.logEnds(ctx, id, of) })
	}
	asking.Wait()
	for i, r := range reports {
		tp := record.TopicPartition{Topic: r.Topic, Partition: r.Partition}
		reports[i].Lag = map[int32]int64{}
		for _, id := range r.Replicas {
			if id != r.Leader && r.Leader >= 0 && ends[r.Leader][tp] >= 0 && ends[id][tp] >= 0 {
				reports[i].Lag[id] = max(ends[r.Leader][tp]-ends[id][tp], 0)
			}
		}
	}
}

// logEnds fills in what a broker tells, as leader or follower.
func (a *admin) logEnds(ctx context.Context, broker int32, ends map[record.TopicPartition]int64) {
	const debuggingReplica, latest = -2, -1
	req := &kmsg.ListOffsetsRequest{ReplicaID: debuggingReplica}
	for tp := range ends {
		req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: tp.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
			{Partition: tp.Partition, CurrentLeaderEpoch: -1, Timestamp: latest},
		}})
	}
	resp, err := req.RequestWith(ctx, a.raw.Broker(int(broker)))
	if err != nil {
		return
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			ends[record.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.Offset
		}
	}
}

// printPartitions prints a table of some partitions, and a line about all.
func printPartitions(w io.Writer, shown []metadata.PartitionReport, total int) error {
	t, counts := newTable("TOPIC", "PARTITION", "LEADER", "REPLICAS", "ISR", "LAG", "TROUBLES"), map[metadata.Trouble]int{}
	for _, r := range shown {
		var lag, troubles []string
		for _, id := range slices.Sorted(maps.Keys(r.Lag)) {
			lag = append(lag, fmt.Sprintf("%d:%d", id, r.Lag[id]))
		}
		for _, trouble := range r.Troubles {
			counts[trouble]++
			troubles = append(troubles, string(trouble))
		}
		t.row(r.Topic, r.Partition, r.Leader, joinInts(r.Replicas), joinInts(r.ISR), strings.Join(lag, ","), strings.Join(troubles, ","))
	}
	if len(shown) > 0 {
		if err := t.write(w); err != nil {
			return err
		}
	}
	var sums []string
	for _, trouble := range metadata.AllTroubles() {
		sums = append(sums, fmt.Sprint(counts[trouble], " ", trouble))
	}
	_, err := fmt.Fprintf(w, "%s: %s\n", count(int64(total), "partition"), strings.Join(sums, ", "))
	return err
}
