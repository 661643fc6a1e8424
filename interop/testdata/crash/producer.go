package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type producer struct {
	*load
	a     *actor
	rate  int // records a second
	lives bool
	codec kgo.CompressionCodec
	mu    sync.Mutex
	cl    *kgo.Client
	due   time.Time
}

func newProducer(l *load, name string, t *topic, rate int, c kgo.CompressionCodec, lives bool) *producer {
	p := &producer{load: l, a: l.b.actor(name, t), rate: rate, codec: c, lives: lives}
	p.a.tick = time.Second / time.Duration(rate)
	return p
}

const maxRecords = 2_000_000 // of one producer

func raise(a *atomic.Int64, to int64) {
	for old := a.Load(); old < to && !a.CompareAndSwap(old, to); old = a.Load() {
	}
}

func (p *producer) client() *kgo.Client {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cl == nil {
		opts := []kgo.Opt{kgo.ProducerBatchCompression(p.codec), kgo.ProducerLinger(2 * time.Millisecond), kgo.ProducerOnDataLossDetected(func(t string, n int32) {
			p.v.bad(forgotten, fmt.Sprintf("%s on %s/%d", p.a.name, t, n), "the broker refused the next sequence number")
		})}
		if p.cfg.calm {
			opts = append(opts, kgo.ManualFlushing(), kgo.MaxBufferedRecords(100_000))
		}
		if p.cfg.leaderAcks {
			opts = append(opts, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(1))
		}
		p.cl = p.load.client(opts...)
	}
	return p.cl
}

func (p *producer) send(ctx context.Context, cl *kgo.Client) {
	n, r := p.b.next(p.a)
	sent := time.Now()
	cl.Produce(ctx, r, func(r *kgo.Record, err error) {
		if p.ctx.Err() != nil {
			return
		}
		p.b.answer(p.a, n, r, err)
		if err == nil {
			raise(&p.waited, time.Since(sent).Milliseconds())
		}
		if err != nil && !errors.Is(err, kgo.ErrClientClosed) {
			p.v.bad(forgotten, fmt.Sprintf("%s %d", p.a.name, n), "refused: %v", err)
		}
	})
}

func (p *producer) step(ctx context.Context) {
	now := time.Now()
	if p.due.IsZero() || now.Sub(p.due) > time.Second { // no catching up after a pause
		p.due = now
	}
	cl := p.client()
	for ; p.due.Before(now) && len(p.a.recs) < maxRecords; p.due = p.due.Add(p.a.tick) {
		p.send(ctx, cl)
	}
	if p.cfg.calm { // one batch at a time
		_ = cl.Flush(ctx) // fails only when the run ends
	}
}

func (p *producer) settle(ctx context.Context) error {
	cl := p.client()
	for p.a.topic.compact && (len(p.a.recs) == 0 || tombstone(len(p.a.recs)-1)) { // the log's last record must stay
		p.send(ctx, cl)
	}
	if err := cl.Flush(ctx); err != nil {
		return fmt.Errorf("%s: %d records neither acknowledged nor refused: %w", p.a.name, cl.BufferedProduceRecords(), err)
	}
	if p.cfg.leaderAcks { // then it has no id
		return nil
	}
	id, _, err := cl.ProducerID(ctx)
	if err != nil {
		return fmt.Errorf("%s: producer id: %w", p.a.name, err)
	}
	if other, old := p.pids.LoadOrStore(id, cl); old && other != cl {
		p.v.bad(reused, fmt.Sprintf("producer id %d", id), "given to %s, was in use by another producer", p.a.name)
	}
	return nil
}

func (p *producer) down() {
	if !p.lives {
		p.close()
	}
}

func (p *producer) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cl != nil {
		p.cl.Close()
		p.cl = nil
	}
}
