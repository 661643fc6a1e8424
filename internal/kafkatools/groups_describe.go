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

// group is one of either protocol. The epochs of a classic one are -1.
type group struct {
	name, state, assignor string
	epoch, targetEpoch    int32
	members               []member
}

type member struct {
	id, instance, host, client string
	epoch                      int32
	has, target                kadm.TopicsSet
	upgraded                   bool
}

// group returns a GROUP_ID_NOT_FOUND if there is none.
func (c *call) group(ctx context.Context, name string) (group, error) {
	resp, err := (&kmsg.ConsumerGroupDescribeRequest{Groups: []string{name}}).RequestWith(ctx, c.client)
	if err != nil || len(resp.Groups) != 1 { // an older broker
		return c.classicGroup(ctx, name)
	}
	d := resp.Groups[0]
	if err := ask.Answered(d.ErrorCode, d.ErrorMessage); err != nil {
		g, classicErr := c.classicGroup(ctx, name)
		if errors.Is(classicErr, kerr.GroupIDNotFound) && errors.Is(err, kerr.GroupIDNotFound) {
			return g, err
		}
		return g, classicErr
	}
	g := group{name: name, state: d.State, assignor: d.AssignorName, epoch: d.Epoch, targetEpoch: d.AssignmentEpoch}
	setOf := func(a kmsg.Assignment) (set kadm.TopicsSet) {
		for _, t := range a.TopicPartitions {
			set.Add(t.Topic, t.Partitions...)
		}
		return set
	}
	for _, m := range d.Members {
		g.members = append(g.members, member{
			m.MemberID, *cmp.Or(m.InstanceID, new("")), m.ClientHost, m.ClientID, m.MemberEpoch, setOf(m.Assignment), setOf(m.TargetAssignment), m.MemberType != 0,
		})
	}
	return g, nil
}

func (c *call) classicGroup(ctx context.Context, name string) (group, error) {
	all, err := c.admin.DescribeGroups(ctx, name)
	d := all[name]
	if err = cmp.Or(err, d.Err); err == nil && d.ProtocolType != "" && d.ProtocolType != "consumer" {
		err = fmt.Errorf("group %s is not a consumer group (%s)", name, d.ProtocolType)
	}
	g := group{name: name, state: d.State, assignor: d.Protocol, epoch: -1, targetEpoch: -1}
	for _, m := range d.Members {
		var has kadm.TopicsSet
		if a, ok := m.Assigned.AsConsumer(); ok {
			for _, t := range a.Topics {
				has.Add(t.Topic, t.Partitions...)
			}
		}
		g.members = append(g.members, member{id: m.MemberID, instance: *cmp.Or(m.InstanceID, new("")), host: m.ClientHost, client: m.ClientID, epoch: -1, has: has})
	}
	return g, err
}

func (c *call) describeGroups(ctx context.Context) error {
	if c.has("offsets", "members", "state") {
		c.oneOf("offsets", "members", "state")
	}
	show := c.showOffsets
	if c.has("members") {
		show = c.showMembers
	} else if c.has("state") {
		show = c.showState
	}
	names, err := c.chosenGroups(ctx)
	if err = cmp.Or(c.wrong, err); err != nil {
		return err
	}
	for _, name := range names {
		g, err := c.group(ctx, name)
		switch {
		case err != nil:
			return err
		case g.state == "Dead":
			c.complain("Consumer group '" + name + "' does not exist.")
			continue
		case g.state == "Empty":
			fmt.Fprintf(c.Stderr, "\nConsumer group '%s' has no active members.\n", name)
		case g.state != "Stable":
			fmt.Fprintf(c.Stderr, "\nWarning: Consumer group '%s' is rebalancing.\n", name)
		}
		if err := show(ctx, g); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) committed(ctx context.Context, name string) (map[record.TopicPartition]kadm.Offset, error) {
	fetched, err := c.admin.FetchOffsets(ctx, name)
	if errors.Is(err, kerr.GroupIDNotFound) {
		err = nil
	}
	all := map[record.TopicPartition]kadm.Offset{}
	fetched.Each(func(o kadm.OffsetResponse) {
		if o.Err == nil && o.At >= 0 {
			all[record.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = o.Offset
		}
	})
	return all, err
}

func (c *call) showOffsets(ctx context.Context, g group) error {
	commits, err := c.committed(ctx, g.name)
	if err != nil {
		return err
	}
	owners, set := map[record.TopicPartition]member{}, kadm.TopicsSet{}
	for tp := range commits {
		owners[tp] = member{id: "-", host: "-", client: "-"}
		set.Add(tp.Topic, tp.Partition)
	}
	for _, m := range g.members {
		m.has.Each(func(t string, p int32) { owners[record.TopicPartition{Topic: t, Partition: p}] = m })
		set.Merge(m.has)
	}
	if len(owners) == 0 {
		return nil
	}
	ends, err := ask.Offsets(ctx, c.client, set, latest, false)
	if err != nil {
		fmt.Fprintln(c.Stderr, "WARN", err)
	}
	var rows [][]any
	for _, tp := range sortedPartitions(owners) {
		epoch, at, end, lag := any("-"), any("-"), any("-"), any("-")
		o, hasCommit := commits[tp]
		if hasCommit {
			epoch, at = or(o.LeaderEpoch, "-"), o.At
		}
		if e, ok := ends[tp.Topic][tp.Partition]; ok {
			if end = e; hasCommit {
				lag = e - o.At
			}
		}
		m := owners[tp]
		rows = append(rows, []any{g.name, tp.Topic, tp.Partition, epoch, at, end, lag, m.id, m.host, m.client})
	}
	c.printf("\n")
	printTable(c.Stdout, []column{
		{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"LEADER-EPOCH", widthIf(c.has("verbose"), 15)}, {"CURRENT-OFFSET", 15}, {"LOG-END-OFFSET", 15}, {"LAG", 15},
		{"CONSUMER-ID", 15}, {"HOST", 15}, {"CLIENT-ID", -1},
	}, rows, "")
	return nil
}

func assignmentText(set kadm.TopicsSet) string {
	var topics []string
	for _, t := range set.Sorted() {
		topics = append(topics, t.Topic+":"+join(t.Partitions, ","))
	}
	return cmp.Or(strings.Join(topics, ";"), "-")
}

func (c *call) showMembers(_ context.Context, g group) error {
	var rows [][]any
	for _, m := range g.members {
		count := 0
		m.has.Each(func(string, int32) { count++ })
		rows = append(rows, []any{
			g.name, m.id, m.instance, m.host, m.client, count, or(m.epoch, "-"), assignmentText(m.has), or(g.targetEpoch, "-"), assignmentText(m.target), m.upgraded,
		})
	}
	verbose, end := c.has("verbose"), " "
	if verbose {
		end = ""
	}
	static := slices.ContainsFunc(g.members, func(m member) bool { return m.instance != "" })
	mixed := slices.ContainsFunc(g.members, func(m member) bool { return m.upgraded != g.members[0].upgraded })
	c.printf("\n")
	printTable(c.Stdout, []column{
		{"GROUP", 15}, {"CONSUMER-ID", 15}, {"GROUP-INSTANCE-ID", widthIf(static, 17)}, {"HOST", 15}, {"CLIENT-ID", 15}, {"#PARTITIONS", 15},
		{"CURRENT-EPOCH", widthIf(verbose, 15)}, {"CURRENT-ASSIGNMENT", widthIf(verbose, 20)}, {"TARGET-EPOCH", widthIf(verbose, 15)},
		{"TARGET-ASSIGNMENT", widthIf(verbose, 20)}, {"UPGRADED", widthIf(verbose && mixed, -1)},
	}, rows, end)
	return nil
}

func (c *call) showState(ctx context.Context, g group) error {
	at, verbose := c.admin.FindGroupCoordinators(ctx, g.name)[g.name], c.has("verbose")
	if at.Err != nil {
		return at.Err
	}
	c.printf("\n")
	printTable(c.Stdout, []column{
		{"GROUP", 15}, {"COORDINATOR (ID)", 25}, {"ASSIGNMENT-STRATEGY", 20}, {"STATE", 20},
		{"GROUP-EPOCH", widthIf(verbose, 15)}, {"TARGET-ASSIGNMENT-EPOCH", widthIf(verbose, 25)}, {"#MEMBERS", -1},
	}, [][]any{{
		g.name, fmt.Sprintf("%s:%d  (%d)", at.Host, at.Port, at.NodeID), cmp.Or(g.assignor, "-"), g.state, or(g.epoch, "-"), or(g.targetEpoch, "-"), len(g.members),
	}}, "")
	return nil
}
