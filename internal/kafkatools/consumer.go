package kafkatools

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/millis"
	"github.com/samsalog/samsa/internal/spoken"
)

const consumerHelp = `Print the records of topics.

  --bootstrap-server HOST:PORT,…  brokers to ask first
  --topic NAME
  --include, --whitelist REGEXP  all topics that match
  --partition N  read only this one, without a group
  --offset OFFSET  with --partition: a number, earliest or latest
  --from-beginning  where the group has committed nothing
  --group NAME
  --max-messages N
  --timeout-ms MS  end when nothing has come for so long
  --isolation-level LEVEL  read_uncommitted or read_committed
  --command-config, --consumer.config FILE  consumer properties
  --command-property, --consumer-property KEY=VALUE  one of them; may be repeated
  --formatter CLASS  DefaultMessageFormatter or NoOpMessageFormatter
  --formatter-config FILE
  --formatter-property, --property KEY=VALUE  print.timestamp, .partition, .offset, .delivery, .epoch, .headers, .key, .value;
      key.separator, line.separator, headers.separator, null.literal; key.deserializer, value.deserializer, headers.deserializer
  --key-deserializer CLASS
  --value-deserializer CLASS
  --skip-message-on-error  go on after a record that cannot be deserialized`

func (c *call) consume(ctx context.Context) error {
	s, format := c.settings("command-config", "command-property"), c.formatter()
	s["client.id"] = cmp.Or(s["client.id"], "console-consumer")
	most, idle := c.number("max-messages", -1), time.Duration(math.MaxInt64)
	if ms := c.number("timeout-ms", -1); ms >= 0 {
		idle = millis.Duration(ms)
	}
	opts := []kgo.Opt{kgo.FetchMaxWait(max(c.duration(s, "fetch.max.wait.ms", "500"), 10*time.Millisecond)), kgo.MetadataMinAge(100 * time.Millisecond)}
	if cmp.Or(c.text("isolation-level"), s["isolation.level"]) == "read_committed" {
		opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if !strings.EqualFold(s["allow.auto.create.topics"], "false") {
		opts = append(opts, kgo.AllowAutoTopicCreation())
	}
	group, commits := c.groupOf(s)
	if err := c.dial(ctx, s, max(idle, time.Second), append(opts, c.subscription(s, group, commits)...)...); err != nil {
		return err
	}
	if err := c.Hold(ctx); err != nil {
		return err
	}
	count, err := c.print(ctx, format, most, idle, commits)
	if commits {
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
		err = cmp.Or(err, c.client.CommitMarkedOffsets(ending))
	}
	fmt.Fprintf(c.Stderr, "Processed a total of %d messages\n", count)
	return err
}

// groupOf is empty for one partition. A group that has no name of its own commits nothing.
func (c *call) groupOf(s map[string]string) (group string, commits bool) {
	group = cmp.Or(c.text("group"), s["group.id"])
	if s["group.id"] != "" && s["group.id"] != group {
		c.refuse("--group and group.id differ")
	}
	if c.has("partition") {
		if group != "" {
			c.refuse("--partition reads without a group")
		}
		return "", false
	}
	commits = isTrue(cmp.Or(s["enable.auto.commit"], fmt.Sprint(group != "")))
	return cmp.Or(group, fmt.Sprint("console-consumer-", rand.IntN(100_000))), commits
}

func (c *call) subscription(s map[string]string, group string, commits bool) []kgo.Opt {
	start, topic := c.start(s["auto.offset.reset"]), c.text("topic")
	opts := []kgo.Opt{kgo.ConsumeResetOffset(start)}
	if c.has("offset") {
		c.need("partition")
	}
	switch {
	case c.oneOf("topic", "include") == "include" && group != "":
		opts = append(opts, kgo.ConsumeRegex(), kgo.ConsumeTopics(c.pattern(c.text("include")).String()), kgo.MetadataMaxAge(5*time.Second))
	case group != "":
		opts = append(opts, kgo.ConsumeTopics(topic))
	default:
		c.need("topic")
		return append(opts, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {c.small("partition", 0): c.offset()}}))
	}
	// The range assignor lets Java's consumers share the group.
	opts = append(opts, kgo.ConsumerGroup(group), kgo.Balancers(kgo.RangeBalancer(), kgo.CooperativeStickyBalancer()))
	if strings.EqualFold(s["group.protocol"], "consumer") {
		opts = append(opts, kgo.Balancers(kgo.CooperativeStickyBalancer()), kgo.ServerSideBalancer())
	}
	if id := s["group.instance.id"]; id != "" {
		opts = append(opts, kgo.InstanceID(id))
	}
	if !commits {
		return append(opts, kgo.DisableAutoCommit())
	}
	return append(opts, kgo.AutoCommitMarks(), kgo.AutoCommitInterval(max(c.duration(s, "auto.commit.interval.ms", "5000"), 100*time.Millisecond)))
}

// start is where a partition without a committed offset begins.
func (c *call) start(reset string) kgo.Offset {
	ago, isDuration := strings.CutPrefix(reset, "by_duration:")
	d, err := spoken.Duration(ago)
	switch {
	case reset == "earliest" || reset == "" && c.has("from-beginning"):
		return kgo.NewOffset().AtStart()
	case c.has("from-beginning"):
		c.refuse("--from-beginning contradicts auto.offset.reset=%s", reset)
	case reset == "none":
		return kgo.NewOffset().AtCommitted()
	case isDuration && err == nil:
		return kgo.NewOffset().AfterMilli(time.Now().Add(-d).UnixMilli())
	case reset != "" && reset != "latest":
		c.refuse("auto.offset.reset is earliest, latest, none or by_duration:PT1H")
	}
	return kgo.NewOffset().AtEnd()
}

func (c *call) offset() kgo.Offset {
	switch text := strings.ToLower(c.text("offset")); {
	case text != "" && c.has("from-beginning"):
		c.refuse("--from-beginning contradicts --offset")
	case text == "earliest" || c.has("from-beginning"):
		return kgo.NewOffset().AtStart()
	case text != "" && text != "latest":
		if c.number("offset", 0) < 0 {
			c.refuse("--offset is earliest, latest, or not negative")
		}
		return kgo.NewOffset().At(c.number("offset", 0))
	}
	return kgo.NewOffset().AtEnd()
}

// print marks records for the commit only once they are written out.
func (c *call) print(ctx context.Context, format formatter, most int64, idle time.Duration, commits bool) (count int64, err error) {
	out := bufio.NewWriterSize(c.Stdout, 64<<10)
	for err == nil && count != most {
		var records []*kgo.Record
		if records, err = c.poll(ctx, idle, int(max(most-count, 0))); len(records) == 0 {
			break
		}
		for i, r := range records {
			if err = format.write(out, r); err != nil && !c.has("skip-message-on-error") {
				records = records[:i]
				break
			}
			err, count = nil, count+1
		}
		if err := out.Flush(); err != nil {
			return count, err
		}
		if commits {
			c.client.MarkCommitRecords(records...)
		}
	}
	return count, err
}

// poll returns no records when it is time to end.
func (c *call) poll(ctx context.Context, idle time.Duration, most int) (records []*kgo.Record, err error) {
	ctx, cancel := context.WithTimeout(ctx, idle)
	defer cancel()
	for len(records) == 0 && err == nil && ctx.Err() == nil {
		fetches := c.client.PollRecords(ctx, most)
		records = fetches.Records()
		for _, f := range fetches.Errors() {
			passes := kerr.IsRetriable(f.Err) || errors.As(f.Err, new(*kgo.ErrDataLoss)) ||
				errors.As(f.Err, new(*kgo.ErrGroupSession)) && !errors.Is(f.Err, kerr.GroupAuthorizationFailed)
			switch {
			case ctx.Err() != nil:
			case passes || len(records) > 0:
				fmt.Fprintln(c.Stderr, "WARN", f.Err)
			default:
				err = f.Err
			}
		}
	}
	return records, err
}
