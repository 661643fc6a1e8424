package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// round loads and strikes once. It returns with the gate locked and nothing in flight, or with an error.
func (l *load) round(n int) error {
	ctx := l.ctx
	if !l.nap(l.cfg.seconds / 2) {
		return errStop
	}
	txn, err := l.arm(n)
	if err != nil {
		l.v.bad(stuck, "before the fault", "%v", err)
		return errStop
	}
	l.pause(ctx) // a leader also tells of writes that are not committed, and those may go
	before := l.settledState(ctx, n)
	l.gate.Unlock()
	if !l.nap(l.cfg.seconds * (1 + rand.Float64()) / 4) {
		return errStop
	}
	if err := l.cluster.strike(l, n); err != nil {
		return err
	}
	l.pause(ctx)
	l.compare(before, l.settledState(ctx, n))
	l.offsets(ctx)
	// Apache Kafka may fence a producer whose coordinator moves during EndTxn.
	if err := l.span.end(ctx, l.span.client(), txn, n%3 != 0); err != nil && ctx.Err() == nil && !l.cluster.moved(ctx) {
		l.v.bad(forgotten, fmt.Sprintf("transaction %s/%d", l.span.a.name, txn), "open across the fault, cannot be ended: %v", err)
	}
	if err := l.span.settle(ctx); err != nil {
		l.v.bad(stuck, "span", "%v", err)
	}
	s := &l.strikes[len(l.strikes)-1]
	s.FailoverMs = l.waited.Swap(0)
	s.report()
	return nil
}

// arm leaves what has to outlive the fault of round n: its marks, and an open transaction.
func (l *load) arm(n int) (txn int, err error) {
	if err := l.cluster.until(l.ctx, func() error { return l.mark(l.ctx, n) }); err != nil {
		return 0, err
	}
	if err := l.cluster.elect(l); err != nil {
		return 0, err
	}
	for {
		if txn, err = l.span.begin(l.ctx, l.span.client()); err == nil || !l.cluster.moved(l.ctx) {
			return txn, err
		}
	}
}

// nap waits; false when a process left by itself meanwhile or the run was ended.
func (l *load) nap(seconds float64) bool {
	for end := time.Now().Add(time.Duration(seconds * float64(time.Second))); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if how := l.cluster.died(); how != "" {
			l.v.bad(stuck, "process", "%s", how)
			return false
		}
		if l.ctx.Err() != nil {
			return false
		}
	}
	return true
}

// serving waits until every partition has a leader which knows its offsets, and wants them right from the first answer.
func (l *load) serving(ctx context.Context) error {
	t0 := time.Now()
	var last error
	for time.Since(t0) < l.cfg.patience && ctx.Err() == nil {
		if how := l.cluster.died(); how != "" {
			return errors.New(how)
		}
		all := true
		for _, t := range l.b.topics() {
			floor := make([]int64, t.parts)
			for p := range floor {
				floor[p] = l.b.floor(t, p)
			}
			c, cancel := context.WithTimeout(ctx, 20*time.Second)
			starts, err1 := l.adm.ListStartOffsets(c, t.name)
			ends, err2 := l.adm.ListEndOffsets(c, t.name)
			cancel()
			if err := errors.Join(err1, err2, starts.Error(), ends.Error()); err != nil {
				last = err
			}
			good := 0
			ends.Each(func(e kadm.ListedOffset) {
				if s, ok := starts.Lookup(t.name, e.Partition); e.Err != nil || !ok || s.Err != nil {
					return
				} else if s.Offset != 0 {
					l.v.bad(lost, fmt.Sprintf("%s/%d", t.name, e.Partition), "log start is %d after the restart", s.Offset)
				}
				if good++; e.Offset < floor[e.Partition] {
					l.v.bad(lost, fmt.Sprintf("%s/%d", t.name, e.Partition), "log end is %d after the restart, records up to %d were acknowledged or seen", e.Offset, floor[e.Partition]-1)
				}
			})
			all = all && good == t.parts
		}
		if all {
			return nil
		}
		time.Sleep(50 * time.Millisecond)
	}
	return fmt.Errorf("not serving %s after the start: %v", l.cfg.patience, last)
}

// pause locks the gate and waits until nothing is in flight.
func (l *load) pause(ctx context.Context) {
	c, cancel := context.WithTimeout(ctx, l.cfg.patience)
	defer cancel()
	var locked atomic.Bool
	go func() {
		<-c.Done()
		if !locked.Load() && ctx.Err() == nil { // a worker hangs in its step: say so, then end everything
			l.v.bad(stuck, "load", "a client call did not return within %s after the restart", l.cfg.patience)
			l.stop()
		}
	}()
	l.gate.Lock()
	locked.Store(true)
	for _, w := range l.workers {
		if err := w.settle(c); err != nil && ctx.Err() == nil {
			l.v.bad(stuck, "load", "%v", err)
		}
	}
}

func (l *load) offsets(ctx context.Context) {
	for t0 := time.Now(); time.Since(t0) < l.cfg.patience && ctx.Err() == nil; {
		os, err := l.adm.FetchOffsets(ctx, l.groupName())
		if err == nil && os.Error() == nil {
			at := [6]int64{-1, -1, -1, -1, -1, -1}
			os.Each(func(o kadm.OffsetResponse) { at[o.Partition] = o.At })
			for p, o := range at {
				l.group.committed(int32(p), o)
			}
			return
		}
		time.Sleep(500 * time.Millisecond)
	}
	l.v.bad(stuck, "group", "its offsets cannot be listed")
}
