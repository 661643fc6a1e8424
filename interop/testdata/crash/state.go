package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// state is what a broker says of itself and of our topics, groups, producers and transactions.
type state struct {
	same map[string]string  // equal before and after a restart
	grow map[string][]int64 // compared in order, never back
}

func (l *load) state(ctx context.Context) (*state, error) {
	s := &state{map[string]string{}, map[string][]int64{}}
	var names []string
	set := kadm.TopicsSet{}
	for _, t := range l.b.topics() {
		names = append(names, t.name)
		for p := range t.parts {
			set.Add(t.name, int32(p))
		}
	}
	m, err := l.adm.Metadata(ctx, names...)
	if err != nil {
		return nil, fmt.Errorf("metadata: %w", err)
	}
	s.same["cluster id"] = m.Cluster
	for _, t := range m.Topics {
		if t.Err != nil {
			return nil, fmt.Errorf("metadata of %s: %w", t.Topic, t.Err)
		}
		s.same["topic "+t.Topic] = fmt.Sprintf("id %s, %d partitions", t.ID, len(t.Partitions))
	}
	cs, err := l.adm.DescribeTopicConfigs(ctx, names...)
	for _, c := range cs {
		err = errors.Join(err, c.Err)
		for _, k := range c.Configs {
			if k.Source.String() == "DYNAMIC_TOPIC_CONFIG" {
				s.same["config of "+c.Name+": "+k.Key] = k.MaybeValue()
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("topic configs: %w", err)
	}
	gs, err := l.adm.ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("groups: %w", err)
	}
	for _, g := range gs {
		if strings.HasPrefix(g.Group, l.groupName()) {
			s.same["group "+g.Group] = g.GroupType + " " + g.ProtocolType
			if g.Group == l.idleGroup() {
				s.same["group "+g.Group] += " " + g.State
			}
		}
	}
	os, err := l.adm.FetchOffsets(ctx, l.idleGroup())
	if err = errors.Join(err, os.Error()); err != nil {
		return nil, fmt.Errorf("offsets of the idle group: %w", err)
	}
	os.Each(func(o kadm.OffsetResponse) {
		s.same[fmt.Sprintf("committed offset of %s on %d", l.idleGroup(), o.Partition)] = fmt.Sprintf("%d %q", o.At, o.Metadata)
	})
	if err := l.producers(ctx, s, set); err != nil {
		return nil, fmt.Errorf("producers: %w", err)
	}
	if err := l.transactions(ctx, s); err != nil {
		return nil, fmt.Errorf("transactions: %w", err)
	}
	return s, nil
}

func (l *load) producers(ctx context.Context, s *state, set kadm.TopicsSet) error {
	ps, err := l.adm.DescribeProducers(ctx, set)
	ps.EachPartition(func(p kadm.DescribedProducersPartition) { err = errors.Join(err, p.Err) })
	ps.EachProducer(func(p kadm.DescribedProducer) {
		k := fmt.Sprintf("producer %d on %s/%d", p.ProducerID, p.Topic, p.Partition)
		if l.idlePids[p.ProducerID] {
			s.same[k] = fmt.Sprintf("epoch %d, sequence %d, transaction from %d", p.ProducerEpoch, p.LastSequence, p.CurrentTxnStartOffset)
		} else {
			s.grow[k] = []int64{int64(p.ProducerEpoch), int64(p.LastSequence)}
		}
	})
	return err
}

func (l *load) transactions(ctx context.Context, s *state) error {
	var ids []string
	for _, t := range l.tellers {
		ids = append(ids, t.txnID())
	}
	ts, err := l.adm.DescribeTransactions(ctx, ids...)
	for _, t := range ts {
		err = errors.Join(err, t.Err)
		k := fmt.Sprintf("transactional id %s with producer id %d", t.TxnID, t.ProducerID)
		if l.idlePids[t.ProducerID] {
			if strings.HasPrefix(t.State, "Prepare") {
				err = errors.Join(err, fmt.Errorf("%s is in %s", t.TxnID, t.State))
			}
			var parts []string
			for _, x := range t.Topics.Sorted() {
				for _, p := range x.Partitions {
					parts = append(parts, fmt.Sprintf("%s/%d", x.Topic, p))
				}
			}
			s.same[k] = fmt.Sprintf("%s, epoch %d, timeout %d ms, partitions %v", t.State, t.ProducerEpoch, t.TimeoutMillis, parts)
		} else {
			s.grow[k] = []int64{int64(t.ProducerEpoch)}
		}
	}
	if err != nil {
		return err
	}
	all, err := l.adm.ListTransactions(ctx, nil, nil)
	for _, t := range all {
		if slices.Contains(ids, t.TxnID) {
			s.same["listed transactional id "+t.TxnID] = fmt.Sprint(t.ProducerID)
		}
	}
	return err
}

// settledState asks again while a broker is loading, or has not yet heard of the round's mark.
func (l *load) settledState(ctx context.Context, round int) (s *state) {
	err := l.cluster.until(ctx, func() (err error) {
		c, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if s, err = l.state(c); err != nil {
			return err
		}
		return l.complete(s, round)
	})
	if err != nil {
		l.v.bad(stuck, "state", "cannot be listed: %v", err)
		return nil
	}
	return s
}

// complete finds what is missing without an error: while a coordinator moves, no broker lists what it holds.
func (l *load) complete(s *state, round int) error {
	if got := s.same["config of "+l.b.money.name+": max.compaction.lag.ms"]; got != markOf(round) {
		return fmt.Errorf("max.compaction.lag.ms is %q, and was set to %s", got, markOf(round))
	}
	want := []string{"group " + l.groupName(), "group " + l.idleGroup()}
	for _, t := range l.tellers {
		want = append(want, "listed transactional id "+t.txnID())
	}
	for _, k := range want {
		if s.same[k] == "" {
			return fmt.Errorf("there is no %s", k)
		}
	}
	if !strings.HasSuffix(s.same[want[0]], " consumer") {
		return fmt.Errorf("nobody has joined %s", want[0])
	}
	return nil
}

func markOf(round int) string { return fmt.Sprint(1_000_000_000 + round) }

func (l *load) compare(before, after *state) {
	if before == nil || after == nil {
		return
	}
	for _, k := range sorted(before.same, after.same) {
		w, ok := before.same[k]
		if h, there := after.same[k]; !ok || !there || w != h {
			l.v.bad(changed, k, "%q before the restart, %q after it", w, h)
		}
	}
	for _, k := range sorted(before.grow, nil) {
		if h, ok := after.grow[k]; !ok || slices.Compare(h, before.grow[k]) < 0 {
			l.v.bad(changed, k, "epoch and sequence %v before the restart, %v after it", before.grow[k], h)
		}
	}
}

func sorted[V any](a, b map[string]V) (ks []string) {
	for k := range a {
		ks = append(ks, k)
	}
	for k := range b {
		if _, ok := a[k]; !ok {
			ks = append(ks, k)
		}
	}
	sort.Strings(ks)
	return ks
}

func (l *load) idleGroup() string { return l.groupName() + "-idle" }

// mark changes a topic config and commits an offset; both are acknowledged shortly before the broker is stopped.
func (l *load) mark(ctx context.Context, round int) error {
	v := markOf(round)
	rs, err := l.adm.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "max.compaction.lag.ms", Value: &v}}, l.b.money.name)
	for _, r := range rs {
		err = errors.Join(err, r.Err)
	}
	if err != nil {
		return fmt.Errorf("alter a topic config: %w", err)
	}
	var os kadm.Offsets
	for p := range int32(l.b.seq.parts) {
		os.Add(kadm.Offset{Topic: l.b.seq.name, Partition: p, At: int64(10*round) + int64(p), LeaderEpoch: -1, Metadata: fmt.Sprintf("round %d", round)})
	}
	if err := l.adm.CommitAllOffsets(ctx, l.idleGroup(), os); err != nil {
		return fmt.Errorf("commit to the idle group: %w", err)
	}
	return nil
}
