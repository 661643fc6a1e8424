package kafkatools

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/ask"
	"github.com/samsalog/samsa/internal/spoken"
	"github.com/samsalog/samsa/record"
)

// reset is where offsets are to go.
type reset struct {
	how string
	// n is the offset, the shift, or the time in milliseconds.
	n int64
	// file has offsets by group; those under "" are for any.
	file map[string]kadm.Offsets
}

func (c *call) reset() (r reset) {
	var err error
	switch r.how = c.oneOf("to-earliest", "to-latest", "to-current", "to-offset", "shift-by", "to-datetime", "by-duration", "from-file"); r.how {
	case "to-offset", "shift-by":
		r.n = c.number(r.how, 0)
	case "to-datetime":
		var t time.Time
		t, err = spoken.Time(c.text(r.how), time.Now())
		r.n = max(t.UnixMilli(), 0)
	case "by-duration":
		var d time.Duration
		d, err = spoken.Duration(c.text(r.how))
		r.n = max(time.Now().Add(-d).UnixMilli(), 0)
	case "from-file":
		r.file, err = c.plannedOffsets(c.text(r.how))
	}
	if err != nil {
		c.refuse("--%s: %w", r.how, err)
	}
	if r.how != "from-file" {
		c.oneOf("topic", "all-topics")
	}
	if c.has("execute") && c.has("dry-run") {
		c.refuse("--execute contradicts --dry-run")
	}
	return r
}

// plannedOffsets reads lines of [group,]topic,partition,offset.
func (c *call) plannedOffsets(file string) (map[string]kadm.Offsets, error) {
	text, err := readText(file)
	if err != nil {
		return nil, err
	}
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	all := map[string]kadm.Offsets{}
	for _, f := range lines {
		if len(f) == 3 {
			f = append([]string{""}, f...)
		}
		if len(f) != 4 {
			return nil, errors.New("a line is topic,partition,offset, with or without a group before it")
		}
		offsets := all[f[0]]
		offsets.AddOffset(strings.TrimSpace(f[1]), int32(c.integer(file, f[2], 32)), c.integer(file, f[3], 64), -1)
		all[f[0]] = offsets
	}
	return all, err
}

func (c *call) resetOffsets(ctx context.Context) error {
	r := c.reset()
	names, err := c.chosenGroups(ctx)
	if err = cmp.Or(c.wrong, err); err != nil {
		return err
	}
	if !c.has("execute", "dry-run") {
		fmt.Fprintln(c.Stderr, "WARN: nothing is changed without --execute")
	}
	var rows [][]any
	for _, name := range names {
		plan, err := c.resetGroup(ctx, name, r)
		if err != nil {
			return err
		}
		for _, o := range plan.Sorted() {
			rows = append(rows, []any{name, o.Topic, o.Partition, o.At})
		}
	}
	if !c.has("export") {
		c.printf("\n")
		printTable(c.Stdout, []column{{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"NEW-OFFSET", -1}}, rows, "")
		return nil
	}
	var lines [][]string
	for _, row := range rows {
		line := []string{row[0].(string), row[1].(string), fmt.Sprint(row[2]), fmt.Sprint(row[3])}
		if len(c.all("group")) == 1 {
			line = line[1:]
		}
		lines = append(lines, line)
	}
	return csv.NewWriter(c.Stdout).WriteAll(append(lines, nil))
}

func (c *call) resetGroup(ctx context.Context, name string, r reset) (plan kadm.Offsets, err error) {
	g, err := c.group(ctx, name)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, err
	}
	if err == nil && g.state != "Empty" && g.state != "Dead" {
		c.complain(fmt.Sprintf("Assignments can only be reset if the group '%s' is inactive, but the current state is %s.", name, g.state))
		return nil, nil
	}
	if plan, err = c.plan(ctx, name, r); err == nil && c.has("execute") && len(plan) > 0 {
		err = c.admin.CommitAllOffsets(ctx, name, plan)
	}
	return plan, err
}

// scope are the partitions that a reset is about. All of them exist.
func (c *call) scope(ctx context.Context, commits map[record.TopicPartition]kadm.Offset, planned kadm.Offsets) (kadm.TopicsSet, error) {
	set, err := c.namedPartitions(ctx)
	if c.has("from-file") {
		set = planned.TopicsSet()
	} else if c.has("all-topics") {
		for tp := range commits {
			set.Add(tp.Topic, tp.Partition)
		}
	}
	if err != nil || len(set) == 0 {
		return nil, err
	}
	there, err := c.admin.ListTopicsWithInternal(ctx, set.Topics()...)
	var missing []string
	set.Each(func(t string, p int32) {
		if _, ok := there[t].Partitions[p]; !ok {
			missing = append(missing, fmt.Sprintf("%s-%d", t, p))
		}
	})
	if err == nil && len(missing) > 0 {
		err = fmt.Errorf("The partitions %q do not exist", strings.Join(missing, ","))
	}
	return set, err
}

func (c *call) plan(ctx context.Context, name string, r reset) (plan kadm.Offsets, err error) {
	planned := r.file[name]
	if planned == nil && len(c.all("group")) == 1 {
		planned = r.file[""]
	}
	commits, err := c.committed(ctx, name)
	if err != nil {
		return nil, err
	}
	set, err := c.scope(ctx, commits, planned)
	if err != nil || len(set) == 0 {
		return nil, err
	}
	list := func(at int64) map[string]map[int32]int64 {
		offsets, failed := ask.Offsets(ctx, c.client, set, at, false)
		err = cmp.Or(err, failed)
		return offsets
	}
	starts, ends, timed := list(earliest), list(latest), map[string]map[int32]int64(nil)
	if c.has("to-datetime", "by-duration") {
		timed = list(r.n)
	}
	set.Each(func(t string, p int32) {
		start, end := starts[t][p], ends[t][p]
		commit, hasCommit := commits[record.TopicPartition{Topic: t, Partition: p}]
		to := end
		switch {
		case r.how == "to-earliest":
			to = start
		case r.how == "to-current" && hasCommit:
			to = commit.At
		case r.how == "to-offset":
			to = min(max(r.n, start), end)
		case r.how == "from-file":
			to = min(max(planned[t][p].At, start), end)
		case r.how == "shift-by" && !hasCommit:
			err = cmp.Or(err, fmt.Errorf("Cannot shift offset for partition %s-%d since there is no current committed offset", t, p))
		case r.how == "shift-by":
			to = commit.At + min(max(r.n, start-commit.At), end-commit.At)
		case timed != nil && timed[t][p] >= 0:
			to = timed[t][p]
		case timed != nil:
			c.printf("\nWarn: Partition %d from topic %s is empty. Falling back to latest known offset.\n", p, t)
		}
		plan.AddOffset(t, p, to, -1)
	})
	return plan, err
}
