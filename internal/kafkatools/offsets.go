package kafkatools

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/samsalog/samsa/internal/ask"
)

const offsetsHelp = `Print an offset of each partition.
` + connectionHelp + `
  --topic REGEXP
  --partitions N,…
  --topic-partitions REGEXP:N,REGEXP:FROM-BELOW,…  in place of those two
  --time TIME  milliseconds since 1970, or latest (-1, the default), earliest (-2), max-timestamp (-3), earliest-local (-4),
      latest-tiered (-5), earliest-pending-upload (-6)
  --exclude-internal-topics`

// The special times of ListOffsets.
const latest, earliest = -1, -2

func (c *call) offsets(ctx context.Context) error {
	wanted, at := c.partitionFilter(), int64(latest)
	names := []string{"latest", "earliest", "max-timestamp", "earliest-local", "latest-tiered", "earliest-pending-upload"}
	if i := slices.Index(names, c.text("time")); i >= 0 {
		at -= int64(i)
	} else {
		at = c.number("time", at)
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	topics, err := c.admin.ListTopicsWithInternal(ctx)
	set := kadm.TopicsSet{}
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if wanted(p.Topic, p.Partition) && !(topics[p.Topic].IsInternal && c.has("exclude-internal-topics")) {
			set.Add(p.Topic, p.Partition)
		}
	})
	if len(set) == 0 {
		return cmp.Or(err, errors.New("no partition matches"))
	}
	offsets, err := ask.Offsets(ctx, c.client, set, at, false)
	for _, t := range set.Sorted() {
		for _, p := range t.Partitions {
			if offset, ok := offsets[t.Topic][p]; ok && offset >= 0 {
				c.printf("%s:%d:%d\n", t.Topic, p, offset)
			}
		}
	}
	if err != nil && len(offsets) > 0 {
		fmt.Fprintln(c.Stderr, "some partitions are left out:", err)
		return nil
	}
	return err
}

type partitionFilter func(topic string, partition int32) bool

func (c *call) partitionFilter() partitionFilter {
	if !c.has("topic-partitions") {
		pattern, numbers := c.pattern(cmp.Or(c.text("topic"), ".*")), c.ids("--partitions", c.text("partitions"), ",")
		return func(t string, p int32) bool {
			return pattern.MatchString(t) && (numbers == nil || slices.Contains(numbers, p))
		}
	}
	if c.has("topic", "partitions") {
		c.refuse("--topic-partitions takes the place of --topic and --partitions")
	}
	var rules []partitionFilter
	for _, rule := range split(c.text("topic-partitions"), ",") {
		topic, numbers, _ := strings.Cut(rule, ":")
		first, last, isRange := strings.Cut(numbers, "-")
		pattern := c.pattern(cmp.Or(topic, ".*"))
		from, below := c.integer(rule, cmp.Or(first, "0"), 32), c.integer(rule, cmp.Or(last, fmt.Sprint(math.MaxInt32)), 32)
		if first != "" && !isRange {
			below = from + 1
		}
		rules = append(rules, func(t string, p int32) bool { return pattern.MatchString(t) && from <= int64(p) && int64(p) < below })
	}
	return func(t string, p int32) bool {
		return slices.ContainsFunc(rules, func(rule partitionFilter) bool { return rule(t, p) })
	}
}

const deleteRecordsHelp = `Delete the records of partitions up to an offset.
` + connectionHelp + `
  --offset-json-file FILE  {"partitions": [{"topic": "t", "partition": 0, "offset": 7}]}; offset -1 is the end`

// listed is a partition in a file of JSON.
type listed struct {
	Topic     string
	Partition *int32
	Offset    *int64
}

// partitionsIn reads the file that a flag names.
func (c *call) partitionsIn(flag string) []listed {
	c.need(flag)
	var file struct{ Partitions []listed }
	text, err := readText(c.text(flag))
	if err == nil {
		err = json.Unmarshal([]byte(text), &file)
	}
	seen := kadm.TopicsSet{}
	for _, p := range file.Partitions {
		switch {
		case p.Topic == "" || p.Partition == nil:
			err = cmp.Or(err, errors.New("an entry lacks its topic or partition"))
		case seen.Lookup(p.Topic, *p.Partition):
			err = cmp.Or(err, fmt.Errorf("%s-%d stands twice", p.Topic, *p.Partition))
		default:
			seen.Add(p.Topic, *p.Partition)
		}
	}
	if err == nil && len(file.Partitions) > 0 {
		return file.Partitions
	}
	c.refuse("%s: %w", c.text(flag), cmp.Or(err, errors.New("it names no partitions")))
	return nil
}

func (c *call) deleteRecords(ctx context.Context) error {
	var offsets kadm.Offsets
	for _, p := range c.partitionsIn("offset-json-file") {
		if p.Offset == nil {
			return fmt.Errorf("%s-%d has no offset", p.Topic, *p.Partition)
		}
		offsets.AddOffset(p.Topic, *p.Partition, *p.Offset, -1)
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	c.println("Executing records delete operation")
	deleted, err := c.admin.DeleteRecords(ctx, offsets)
	c.println("Records delete operation completed:")
	for _, o := range offsets.Sorted() {
		if d, ok := deleted.Lookup(o.Topic, o.Partition); ok && d.Err == nil {
			c.printf("partition: %s-%d\tlow_watermark: %d\n", o.Topic, o.Partition, d.LowWatermark)
		} else {
			c.printf("partition: %s-%d\terror: %s\n", o.Topic, o.Partition, exception(cmp.Or(d.Err, err, errUnanswered)))
		}
	}
	return nil
}

var errUnanswered = errors.New("the answer leaves it out")
