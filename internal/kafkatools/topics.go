package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
	"github.com/samsalog/samsa/record"
)

const topicsHelp = `List, describe, create, alter or delete topics.
` + connectionHelp + `
  --list
  --describe
  --create
  --alter  add partitions
  --delete
  --topic NAME  a regular expression, except with --create
  --topic-id ID  with --describe
  --partitions N
  --replication-factor N
  --replica-assignment 1:2,2:3,…  the brokers of each partition
  --config KEY=VALUE  with --create; may be repeated
  --if-exists
  --if-not-exists
  --exclude-internal
  --topics-with-overrides  describe only topics that have settings, without partitions
  --under-replicated-partitions
  --unavailable-partitions
  --under-min-isr-partitions
  --at-min-isr-partitions
  --partition-size-limit-per-response N`

func (c *call) topics(ctx context.Context) error {
	action := c.oneOf("list", "describe", "create", "alter", "delete")
	if action != "list" && action != "describe" {
		c.need("topic")
	}
	if action != "describe" && c.has("topic-id") {
		c.refuse("--topic-id belongs to --describe")
	}
	if action == "alter" {
		c.need("partitions")
	}
	if action != "create" && c.has("config", "replication-factor", "if-not-exists") {
		c.refuse("--config, --replication-factor and --if-not-exists belong to --create; kafka-configs changes settings")
	}
	if action == "create" && c.has("replica-assignment") && c.has("partitions", "replication-factor") {
		c.refuse("--replica-assignment says how many partitions and replicas there are")
	}
	err := c.connect(ctx)
	if err == nil {
		err = map[string]func(context.Context) error{
			"list": c.listTopics, "describe": c.describeTopics, "create": c.createTopic, "alter": c.alterTopics, "delete": c.deleteTopics,
		}[action](ctx)
	}
	if err == nil || isUsage(err) {
		return err
	}
	c.println("Error while executing topic command : " + message(err))
	return errTold
}

// chosenTopics are those that --topic or --topic-id name; all if neither is there.
func (c *call) chosenTopics(ctx context.Context) ([]kadm.TopicDetail, error) {
	pattern, id := c.pattern(cmp.Or(c.text("topic"), ".*")), c.text("topic-id")
	if c.has("topic") && c.text("topic") == "" && !c.has("list") { // a script's empty variable must not stand for all
		c.refuse("--topic is empty")
	}
	all, err := c.admin.ListTopicsWithInternal(ctx)
	chosen := slices.DeleteFunc(all.Sorted(), func(t kadm.TopicDetail) bool {
		if id != "" {
			return record.UUID(t.ID).String() != id
		}
		return !pattern.MatchString(t.Topic) || t.IsInternal && c.has("exclude-internal")
	})
	switch err = cmp.Or(c.wrong, err); {
	case err != nil || len(chosen) > 0 || c.has("list", "if-exists"):
	case id != "":
		err = fmt.Errorf("TopicId '%s' does not exist as expected", id)
	case c.has("topic"):
		err = fmt.Errorf("Topic '%s' does not exist as expected", c.text("topic"))
	}
	return chosen, err
}

func namesOf(topics []kadm.TopicDetail) (names []string) {
	for _, t := range topics {
		names = append(names, t.Topic)
	}
	return names
}

func (c *call) listTopics(ctx context.Context) error {
	topics, err := c.chosenTopics(ctx)
	if err == nil {
		c.println(strings.Join(namesOf(topics), "\n"))
	}
	return err
}

func (c *call) assignment() (replicas [][]int32) {
	for _, brokers := range split(c.text("replica-assignment"), ",") {
		replicas = append(replicas, c.ids("--replica-assignment", brokers, ":"))
	}
	return replicas
}

// newTopic is what the flags of --create say.
func (c *call) newTopic() (t kmsg.CreateTopicsRequestTopic, err error) {
	t.Topic, t.NumPartitions = c.text("topic"), c.small("partitions", -1)
	t.ReplicationFactor = int16(c.integer("--replication-factor", cmp.Or(c.text("replication-factor"), "-1"), 16))
	for p, replicas := range c.assignment() {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: replicas})
	}
	for _, pair := range c.all("config") {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return t, errors.New(`requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".`)
		}
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: strings.TrimSpace(key), Value: new(strings.TrimSpace(value))})
	}
	switch {
	case c.wrong != nil:
	case c.has("partitions") && t.NumPartitions < 1:
		err = errors.New("The partitions must be greater than 0")
	case c.has("replication-factor") && t.ReplicationFactor < 1:
		err = errors.New("The replication factor must be between 1 and 32767 inclusive")
	}
	return t, cmp.Or(c.wrong, err)
}

// controllerMillis is how long the controller may take.
const controllerMillis = 60_000

func (c *call) createTopic(ctx context.Context) error {
	t, err := c.newTopic()
	if err != nil {
		return err
	}
	if strings.ContainsAny(t.Topic, "._") {
		c.println("WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.")
	}
	resp, err := (&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{t}, TimeoutMillis: controllerMillis}).RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	for _, r := range resp.Topics {
		if err = ask.Answered(r.ErrorCode, r.ErrorMessage); err == nil {
			c.printf("Created topic %s.\n", r.Topic)
		}
	}
	if c.has("if-not-exists") && errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

func (c *call) alterTopics(ctx context.Context) error {
	count, assignment := c.small("partitions", 0), c.assignment()
	topics, err := c.chosenTopics(ctx)
	if err != nil || len(topics) == 0 {
		return err
	}
	req := kmsg.CreatePartitionsRequest{TimeoutMillis: controllerMillis}
	for _, t := range topics {
		more := kmsg.CreatePartitionsRequestTopic{Topic: t.Topic, Count: count}
		for _, replicas := range assignment[min(len(t.Partitions), len(assignment)):] {
			more.Assignment = append(more.Assignment, kmsg.CreatePartitionsRequestTopicAssignment{Replicas: replicas})
		}
		req.Topics = append(req.Topics, more)
	}
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	for _, r := range resp.Topics {
		err = cmp.Or(err, ask.Answered(r.ErrorCode, r.ErrorMessage))
	}
	return err
}

func (c *call) deleteTopics(ctx context.Context) error {
	topics, err := c.chosenTopics(ctx)
	if err != nil || len(topics) == 0 {
		return err
	}
	deleted, err := c.admin.DeleteTopics(ctx, namesOf(topics)...)
	for _, r := range deleted.Sorted() {
		err = cmp.Or(err, ask.Refused(r.Err, r.ErrMessage))
	}
	return err
}
