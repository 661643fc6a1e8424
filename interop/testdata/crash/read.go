package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// read gives every record of a topic between from and to, and fails when the broker does.
func (l *load) read(ctx context.Context, t *topic, from, to []int64, iso kgo.IsolationLevel, f func(*kgo.Record)) error {
	parts := map[int32]kgo.Offset{}
	for p := range to {
		if from[p] < to[p] {
			parts[int32(p)] = kgo.NewOffset().At(from[p])
		}
	}
	if len(parts) == 0 {
		return nil
	}
	cl := l.client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{t.name: parts}), kgo.FetchIsolationLevel(iso), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	defer cl.Close()
	next := map[int32]int64{}
	for len(parts) > 0 {
		pc, cancel := context.WithTimeout(ctx, l.cfg.patience)
		fs := cl.PollFetches(pc)
		cancel()
		for _, e := range fs.Errors() {
			if errors.Is(e.Err, context.DeadlineExceeded) {
				return fmt.Errorf("no record for a while: at %v of %v", next, to)
			}
			return fmt.Errorf("partition %d: %w", e.Partition, e.Err)
		}
		fs.EachRecord(func(r *kgo.Record) {
			f(r)
			if next[r.Partition] = r.Offset + 1; r.Offset+1 >= to[r.Partition] {
				delete(parts, r.Partition)
			}
		})
	}
	return nil
}

// ends lists a topic's log ends (last stable offsets if stable), with retries; nil when the broker does not answer.
func (l *load) ends(ctx context.Context, t *topic, stable bool) []int64 {
	list := l.adm.ListEndOffsets
	if stable {
		list = l.adm.ListCommittedOffsets
	}
	for t0 := time.Now(); time.Since(t0) < l.cfg.patience; {
		os, err := list(ctx, t.name)
		if err == nil && os.Error() == nil && len(os[t.name]) == t.parts {
			e := make([]int64, t.parts)
			os.Each(func(o kadm.ListedOffset) { e[o.Partition] = o.Offset })
			return e
		}
		if ctx.Err() != nil {
			break
		}
		time.Sleep(500 * time.Millisecond)
	}
	l.v.bad(stuck, t.name, "end offsets cannot be listed")
	return nil
}

// audit reads all topics from the given offsets to their ends and returns the ends. Nothing may be in flight.
func (l *load) audit(ctx context.Context, from map[*topic][]int64) map[*topic][]int64 {
	at := map[*topic][]int64{}
	for _, t := range l.b.topics() {
		start := from[t]
		if start == nil || t.compact {
			start = make([]int64, t.parts)
		}
		end := l.ends(ctx, t, false)
		if end == nil {
			return from
		}
		at[t] = end
		l.reading(ctx, t, start, end, false)
		if t == l.b.money && l.stable(ctx, t, end) {
			l.reading(ctx, t, start, end, true)
		}
	}
	return at
}

func (l *load) reading(ctx context.Context, t *topic, from, to []int64, readCommitted bool) {
	x := l.b.tally(l.v, t, from, to, readCommitted)
	iso := kgo.ReadUncommitted()
	if readCommitted {
		iso = kgo.ReadCommitted()
	}
	if err := l.read(ctx, t, from, to, iso, x.take); err != nil {
		if ctx.Err() != nil {
			return
		}
		l.v.bad(corrupt, t.name, "cannot be read to its end: %v", err)
	}
	x.finish()
	if readCommitted {
		l.sums += boundaries(l.v, x.moves)
	}
	if t.compact {
		l.kept = 0
		for _, ok := range x.got[0] {
			if ok {
				l.kept++
			}
		}
	}
}

// stable waits until the last stable offset reaches the end: no transaction is open.
func (l *load) stable(ctx context.Context, t *topic, end []int64) bool {
	var e []int64
	for t0 := time.Now(); time.Since(t0) < l.cfg.patience; {
		if e = l.ends(ctx, t, true); e == nil {
			return false
		}
		if fmt.Sprint(e) == fmt.Sprint(end) {
			return true
		}
		if now := l.ends(ctx, t, false); now != nil { // markers may come late
			copy(end, now)
		}
		time.Sleep(250 * time.Millisecond)
	}
	l.v.bad(stuck, t.name, "last stable offsets %v stay below the ends %v with no transaction open", e, end)
	return false
}
