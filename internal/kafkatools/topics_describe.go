package kafkatools

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

func (c *call) describeTopics(ctx context.Context) error {
	topics, err := c.chosenTopics(ctx)
	if err != nil || len(topics) == 0 {
		return err
	}
	configs, err := c.admin.DescribeTopicConfigs(ctx, namesOf(topics)...)
	if err != nil {
		return err
	}
	byName, set := map[string]kadm.ResourceConfig{}, kadm.TopicsSet{}
	for _, r := range configs {
		byName[r.Name] = r
	}
	for _, t := range topics {
		if err := cmp.Or(t.Err, byName[t.Topic].Err); err != nil {
			return err
		}
		set.Add(t.Topic, t.Partitions.Numbers()...)
	}
	moving, _ := c.admin.ListPartitionReassignments(ctx, set) // it takes a right on the cluster
	eligible := c.eligible(ctx, namesOf(topics))
	for _, t := range topics {
		c.describeTopic(t, byName[t.Topic].Configs, moving[t.Topic], eligible)
	}
	return nil
}

// eligible returns the ends of the partitions' lines, as far as the broker tells of eligible leader replicas.
func (c *call) eligible(ctx context.Context, topics []string) map[record.TopicPartition]string {
	all := map[record.TopicPartition]string{}
	req := kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: max(c.small("partition-size-limit-per-response", 2000), 1)}
	for _, t := range topics {
		req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: t})
	}
	for !c.has("topic-id") { // Kafka's tool does not ask then
		resp, err := req.RequestWith(ctx, c.client)
		if err != nil {
			break
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				all[record.TopicPartition{Topic: orNull(t.Topic), Partition: p.Partition}] = "\tElr: " + join(p.EligibleLeaderReplicas, ",") + "\tLastKnownElr: " + join(p.LastKnownELR, ",")
			}
		}
		next := resp.NextCursor
		if next == nil {
			break
		}
		req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: next.Topic, Partition: next.Partition}
		req.Topics = slices.DeleteFunc(req.Topics, func(t kmsg.DescribeTopicPartitionsRequestTopic) bool { return t.Topic < next.Topic })
	}
	return all
}

func (c *call) describeTopic(t kadm.TopicDetail, configs []kadm.Config, moving map[int32]kadm.ListPartitionReassignmentsResponse, eligible map[record.TopicPartition]string) {
	var own []string
	minISR := 0
	for _, s := range configs {
		if s.Source != kmsg.ConfigSourceDefaultConfig {
			own = append(own, s.Key+"="+orNull(s.Value))
		}
		if s.Key == "min.insync.replicas" {
			minISR, _ = strconv.Atoi(s.MaybeValue()) // the broker has checked it
		}
	}
	slices.Sort(own)
	factor := func(p kadm.PartitionDetail) int { return len(p.Replicas) - len(moving[p.Partition].AddingReplicas) }
	filtered := c.has("under-replicated-partitions", "unavailable-partitions", "under-min-isr-partitions", "at-min-isr-partitions")
	if !filtered && (len(own) > 0 || !c.has("topics-with-overrides")) {
		c.printf("Topic: %s\tTopicId: %s\tPartitionCount: %d\tReplicationFactor: %d\tConfigs: %s\n",
			t.Topic, record.UUID(t.ID), len(t.Partitions), factor(t.Partitions[0]), strings.Join(own, ","))
	}
	for _, p := range t.Partitions.Sorted() {
		wanted := !filtered || c.has("under-replicated-partitions") && len(p.ISR) < factor(p) || c.has("unavailable-partitions") && p.Leader < 0 ||
			c.has("under-min-isr-partitions") && (p.Leader < 0 || len(p.ISR) < minISR) || c.has("at-min-isr-partitions") && len(p.ISR) == minISR
		if !wanted || c.has("topics-with-overrides") {
			continue
		}
		line := fmt.Sprintf("\tTopic: %s\tPartition: %d\tLeader: %v\tReplicas: %s\tIsr: %s", t.Topic, p.Partition, or(p.Leader, "none"), join(p.Replicas, ","), join(p.ISR, ","))
		if m, ok := moving[p.Partition]; ok {
			line += "\tAdding Replicas: " + join(m.AddingReplicas, ",") + "\tRemoving Replicas: " + join(m.RemovingReplicas, ",")
		}
		c.println(line + cmp.Or(eligible[record.TopicPartition{Topic: t.Topic, Partition: p.Partition}], "\tElr: N/A\tLastKnownElr: N/A"))
	}
}
