package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// member is the only one of its group; commits by hand and remembers what it committed.
type member struct {
	*load
	cl    *kgo.Client
	pos   [6]int64 // wanted next
	last  time.Time
	mu    sync.Mutex
	acked [6]int64
	tried [6][]int64 // since the last acknowledged one: may have been written
	floor [6]int64   // acknowledged when the broker was stopped: nothing below it comes again
}

func (l *load) groupName() string { return "crash-" + l.b.run }

func newMember(l *load) *member {
	opts := []kgo.Opt{kgo.ConsumerGroup(l.groupName()), kgo.ConsumeTopics(l.b.seq.name), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.ConsumeStartOffset(kgo.NewOffset().AtStart())}
	if l.cfg.next {
		opts = append(opts, kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()))
	}
	return &member{load: l, cl: l.client(opts...)}
}

func (g *member) step(ctx context.Context) {
	pc, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	fs := g.cl.PollRecords(pc, 2000)
	cancel()
	g.faults("group", fs)
	g.mu.Lock()
	floor := g.floor
	g.mu.Unlock()
	fs.EachRecord(func(r *kgo.Record) {
		p := r.Partition
		if r.Offset > g.pos[p] {
			g.v.bad(rewound, fmt.Sprintf("group on %s/%d", r.Topic, p), "skipped from %d to %d", g.pos[p], r.Offset)
		} else if r.Offset < floor[p] {
			g.v.bad(rewound, fmt.Sprintf("group on %s/%d", r.Topic, p), "got offset %d again, %d had been committed before the restart", r.Offset, floor[p])
		}
		g.pos[p] = r.Offset + 1
		if !g.b.see(g.b.seq, r) {
			g.v.bad(reused, spot(r), "a reader saw another record here before; now %q", identity(r))
		}
	})
	if time.Since(g.last) > max(200*time.Millisecond, 4*time.Second/time.Duration(g.cfg.rate)) {
		g.commit(ctx)
		g.last = time.Now()
	}
}

func (g *member) commit(ctx context.Context) {
	offs := map[int32]kgo.EpochOffset{}
	g.mu.Lock()
	for p, o := range g.pos {
		if o > g.acked[p] {
			offs[int32(p)] = kgo.EpochOffset{Epoch: -1, Offset: o}
			g.tried[p] = append(g.tried[p], o)
		}
	}
	g.mu.Unlock()
	if len(offs) == 0 {
		return
	}
	g.cl.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{g.b.seq.name: offs}, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
		if err != nil || resp == nil {
			g.note("group commit", err)
			return
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					g.acked[p.Partition], g.tried[p.Partition] = offs[p.Partition].Offset, nil
					g.commits++
				}
			}
		}
	})
}

// committed compares the broker's word with what was acknowledged.
func (g *member) committed(p int32, at int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	ok := at == g.acked[p] || at == -1 && g.acked[p] == 0
	for _, o := range g.tried[p] {
		ok = ok || o == at
	}
	if !ok {
		g.v.bad(rewound, fmt.Sprintf("committed offset of %s/%d", g.b.seq.name, p), "is %d, acknowledged was %d, since tried %v", at, g.acked[p], g.tried[p])
	} else if at > g.acked[p] {
		g.acked[p], g.tried[p] = at, nil
	}
}

func (g *member) settle(context.Context) error { return nil }

func (g *member) down() {
	g.mu.Lock()
	g.floor = g.acked
	g.mu.Unlock()
}

func (g *member) close() { g.cl.Close() }

// watcher lives through all restarts, reads everything as it comes and keeps what it saw.
type watcher struct {
	*load
	iso     kgo.IsolationLevel
	cl      *kgo.Client
	next    map[string]int64
	balance int64
	half    map[string]bool
}

func newWatcher(l *load, iso kgo.IsolationLevel, topics ...*topic) *watcher {
	parts := map[string]map[int32]kgo.Offset{}
	for _, t := range topics {
		parts[t.name] = map[int32]kgo.Offset{}
		for p := range t.parts {
			parts[t.name][int32(p)] = kgo.NewOffset().At(0)
		}
	}
	cl := l.client(kgo.ConsumePartitions(parts), kgo.FetchIsolationLevel(iso), kgo.KeepControlRecords(), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	return &watcher{load: l, iso: iso, cl: cl, next: map[string]int64{}, half: map[string]bool{}}
}

func (w *watcher) step(ctx context.Context) {
	pc, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	fs := w.cl.PollRecords(pc, 5000)
	w.faults("reader", fs)
	fs.EachRecord(w.take)
}

func (w *watcher) take(r *kgo.Record) {
	t := w.b.topic(r.Topic)
	at := fmt.Sprintf("%s/%d", r.Topic, r.Partition)
	if n := w.next[at]; r.Offset < n || r.Offset > n && t == w.b.seq {
		w.v.bad(rewound, "reader of "+at, "wanted offset %d, got %d", n, r.Offset)
	}
	w.next[at] = r.Offset + 1
	if !w.b.see(t, r) {
		w.v.bad(reused, spot(r), "a reader saw another record here before; now %q", identity(r))
	}
	if w.iso == kgo.ReadUncommitted() || r.Attrs.IsControl() {
		return
	}
	w.b.mu.Lock()
	defer w.b.mu.Unlock()
	a, n := w.b.whose(r)
	if a == nil || n/2 >= len(a.txns) {
		return // the audit will tell
	}
	if o := a.txns[n/2]; o == open || o == aborted {
		w.v.bad(dirty, spot(r), "%s %d: read_committed shows a transaction that was not committed", a.name, n)
	}
	var account int
	var amount int64
	if _, err := fmt.Sscan(string(r.Value), &account, &amount); err != nil {
		w.v.bad(corrupt, spot(r), "%v", err)
	}
	w.balance += amount
	if k := string(r.Key); w.half[k] {
		delete(w.half, k)
	} else {
		w.half[k] = true
	}
	if len(w.half) == 0 {
		if w.sums++; w.balance != 0 {
			w.v.bad(torn, "sum", "a live reader's accounts add up to %d at a transaction boundary", w.balance)
		}
	}
}

func (w *watcher) settle(context.Context) error { return nil }
func (w *watcher) down()                        {}
func (w *watcher) close()                       { w.cl.Close() }

func isOutOfRange(err error) bool { return errors.Is(err, kerr.OffsetOutOfRange) }

// faults sorts the errors of a poll: loss which the client noticed is a violation, an absent broker is not.
func (l *load) faults(who string, fs kgo.Fetches) {
	for _, e := range fs.Errors() {
		if _, ok := errors.AsType[*kgo.ErrDataLoss](e.Err); ok || isOutOfRange(e.Err) {
			l.v.bad(rewound, fmt.Sprintf("%s of %s/%d", who, e.Topic, e.Partition), "%v", e.Err)
		} else if !errors.Is(e.Err, context.DeadlineExceeded) && !errors.Is(e.Err, context.Canceled) {
			l.note(who, e.Err)
		}
	}
}
