package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sort"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var errStop = errors.New("stop") // a violation which ends the run early

// run does all rounds and the final count. Violations are in the result; an error means that there was nothing to judge.
func run(ctx context.Context, cfg *config) (res *result, err error) {
	for _, a := range cfg.seeds() {
		if listening(a) {
			return nil, fmt.Errorf("something listens on %s already", a)
		}
	}
	limit := time.Duration(2+len(cfg.plan)) * (cfg.patience + time.Minute)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	at := newCluster(cfg)
	l := newLoad(ctx, at)
	res = &result{}
	defer at.close()
	if err := at.start(ctx); err != nil {
		return nil, err
	}
	defer l.close()
	if err := l.prepare(); err != nil {
		return nil, fmt.Errorf("before the first round: %w", err)
	}
	var done map[*topic][]int64 // verified up to here
	for n := 1; n <= len(cfg.plan) && ctx.Err() == nil && !l.v.any(); n++ {
		l.v.enter(n)
		res.Rounds = n
		if err = l.round(n); err != nil {
			break
		}
		if ends := l.audit(ctx, done); !l.v.any() {
			done = ends
		}
		l.gate.Unlock()
	}
	if ctx.Err() != nil {
		if context.Cause(ctx) == context.DeadlineExceeded {
			l.v.bad(stuck, "run", "not finished within %s", limit)
		} else {
			return nil, errors.New("interrupted")
		}
	}
	if err != nil && err != errStop {
		return nil, err
	}
	if err == nil {
		l.final(ctx)
	}
	l.fill(res)
	return res, nil
}

func newLoad(ctx context.Context, c *cluster) *load {
	cfg := c.cfg
	ctx, stop := context.WithCancel(ctx)
	l := &load{cfg: cfg, cluster: c, b: newBook(fmt.Sprintf("%06x", rand.Uint32N(1<<24))), v: newVerdict(), ctx: ctx, stop: stop, idlePids: map[int64]bool{}}
	l.adm = kadm.NewClient(l.client(kgo.RetryTimeout(5 * time.Second)))
	living := cfg.plan[0].command != "" // a roll restarts no client
	for i, c := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.Lz4Compression(), kgo.SnappyCompression(), kgo.ZstdCompression()} {
		l.workers = append(l.workers, newProducer(l, fmt.Sprint("p", i), l.b.seq, cfg.rate, c, living || i < 2))
	}
	l.workers = append(l.workers, newProducer(l, "k0", l.b.keys, max(1, cfg.rate/10), kgo.NoCompression(), true))
	l.idle = newProducer(l, "idle", l.b.seq, 100, kgo.NoCompression(), true)
	for i := range 5 {
		l.tellers = append(l.tellers, &teller{load: l, a: l.b.actor(fmt.Sprint("t", i), l.b.money), lives: living || i != 1})
	}
	l.span = l.tellers[2]
	l.workers = append(l.workers, l.tellers[0], l.tellers[1])
	return l
}

func (l *load) create(ctx context.Context, t *topic) error {
	s := kadm.StringPtr
	c := map[string]*string{"retention.ms": s("-1")}
	if t.compact { // tombstones stay, since a follower that is away for longer than they do never hears of a deletion
		c = map[string]*string{"cleanup.policy": s("compact"), "segment.ms": s("2000"), "segment.bytes": s("1048576"), "min.cleanable.dirty.ratio": s("0.01"),
			"delete.retention.ms": s("3600000"), "max.compaction.lag.ms": s("5000")}
	}
	c["min.insync.replicas"] = s("2")
	return l.cluster.until(ctx, func() error {
		if _, err := l.adm.CreateTopic(ctx, int32(t.parts), 3, c, t.name); err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
			return fmt.Errorf("create %s: %w", t.name, err)
		}
		return nil
	})
}

// prepare creates the topics, lets the idle actors do their part and starts the load.
func (l *load) prepare() error {
	ctx, cancel := context.WithTimeout(l.ctx, l.cfg.patience)
	defer cancel()
	for _, t := range l.b.topics() {
		if err := l.create(ctx, t); err != nil {
			return err
		}
	}
	if err := l.serving(ctx); err != nil {
		return err
	}
	for range 20 {
		l.idle.send(ctx, l.idle.client())
	}
	if err := l.idle.settle(ctx); err != nil {
		return err
	}
	idle := []*kgo.Client{l.idle.client()}
	for i, t := range l.tellers[2:] { // t3 ends with a commit, t4 with an abort, span begins with one
		err := l.cluster.until(ctx, func() error { return t.transfer(ctx, func(int) bool { return i != 2 }) })
		if err != nil {
			return err
		}
		idle = append(idle, t.client())
	}
	for _, cl := range idle {
		id, _, err := cl.ProducerID(ctx)
		if err != nil {
			return err
		}
		l.idlePids[id] = true
	}
	l.work()
	return nil
}

func (l *load) work() {
	l.group = newMember(l)
	l.workers = append(l.workers, l.group, newWatcher(l, kgo.ReadUncommitted(), l.b.topics()...), newWatcher(l, kgo.ReadCommitted(), l.b.money))
	for _, w := range l.workers {
		l.wg.Go(func() {
			for l.ctx.Err() == nil {
				l.gate.RLock()
				if l.ctx.Err() == nil {
					w.step(l.ctx)
				}
				l.gate.RUnlock()
				time.Sleep(max(5*time.Millisecond, time.Second/time.Duration(l.cfg.rate)))
			}
		})
	}
}

// close ends all clients; twice, since closing is what ends a call that waits, and a worker may then open another one.
func (l *load) close() {
	l.stop()
	for range 2 {
		for _, w := range l.workers {
			w.close()
		}
		for _, t := range l.tellers {
			t.close()
		}
		l.idle.close()
		l.wg.Wait()
	}
	l.adm.Close()
}

// final reads everything from the beginning once more, after the idle producer has written again and the group has caught up.
func (l *load) final(ctx context.Context) {
	l.pause(ctx)
	for range 20 {
		l.idle.send(ctx, l.idle.client())
	}
	c, cancel := context.WithTimeout(ctx, l.cfg.patience)
	defer cancel()
	if err := l.idle.settle(c); err != nil {
		l.v.bad(stuck, "idle", "%v", err)
	}
	if end := l.ends(ctx, l.b.seq, false); end != nil && !l.v.any() {
		for l.group.pos != [6]int64(end) && c.Err() == nil {
			l.group.step(c)
		}
		if l.group.pos != [6]int64(end) && ctx.Err() == nil {
			l.v.bad(stuck, "group", "consumed up to %v of %v", l.group.pos, end)
		}
	}
	l.offsets(ctx)
	l.audit(ctx, nil)
	l.cluster.agree(ctx, l)
	l.stop() // the nodes are gone
	l.gate.Unlock()
}

func (l *load) fill(r *result) {
	l.b.mu.Lock()
	defer l.b.mu.Unlock()
	for _, a := range l.b.actors {
		for _, e := range a.recs {
			switch {
			case e.acked:
				r.Acknowledged++
			case e.at >= 0:
				r.Found++
				fallthrough
			default:
				r.Unanswered++
			}
		}
		for _, o := range a.txns {
			if o == committed {
				r.Committed++
			} else {
				r.Aborted++
			}
		}
	}
	r.Strikes, r.Compared, r.Batches = l.strikes, l.compared, l.batches
	r.Unplaced, r.Boundaries, r.GroupCommits, r.KeysWritten, r.KeysKept = l.b.unplaced, l.sums, l.commits, len(l.b.actors["k0"].recs), l.kept
	l.v.mu.Lock()
	defer l.v.mu.Unlock()
	r.Violations, r.Facts = l.v.count, l.v.first
	l.notes.Range(func(k, n any) bool {
		r.Notes = append(r.Notes, fmt.Sprintf("%s (%d times)", trim(k.(string), 200), n.(*atomic.Int64).Load()))
		return true
	})
	sort.Strings(r.Notes)
}
