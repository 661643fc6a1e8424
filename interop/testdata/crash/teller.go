package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

type teller struct {
	*load
	a     *actor
	lives bool
	mu    sync.Mutex
	cl    *kgo.Client
}

func (t *teller) client() *kgo.Client {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cl == nil {
		t.cl = t.load.client(kgo.TransactionalID(t.txnID()), kgo.TransactionTimeout(min(2*t.cfg.patience+time.Minute, 15*time.Minute)), kgo.ProducerLinger(0))
	}
	return t.cl
}

func (t *teller) txnID() string { return "crash-" + t.b.run + "-" + t.a.name }

// half writes the next record of transaction n.
func (t *teller) half(ctx context.Context, cl *kgo.Client) error {
	n, r := t.b.next(t.a)
	err := cl.ProduceSync(ctx, r).FirstErr()
	t.b.answer(t.a, n, r, err)
	return err
}

func (t *teller) begin(ctx context.Context, cl *kgo.Client) (int, error) {
	n := t.b.begin(t.a)
	err := cl.BeginTransaction()
	if err == nil {
		err = t.half(ctx, cl)
	} else {
		t.b.next(t.a)
	}
	if err != nil {
		t.b.next(t.a)
	}
	return n, t.failed(n, err)
}

func (t *teller) end(ctx context.Context, cl *kgo.Client, n int, commit bool) error {
	err := t.half(ctx, cl)
	if err == nil {
		if commit {
			t.b.set(t.a, n, unknown) // from here on it may be seen
		}
		if err = cl.EndTransaction(ctx, kgo.TransactionEndTry(commit)); err == nil && commit {
			t.b.set(t.a, n, committed)
		}
	}
	if err == nil && !commit {
		t.b.set(t.a, n, aborted)
	}
	return t.failed(n, err)
}

// failed gives up a transaction. A client that lives aborts it itself once the broker is back; else it is closed, and the
// next one with the same id fences it, which aborts what is open.
func (t *teller) failed(n int, err error) error {
	if err == nil || t.ctx.Err() != nil {
		return err
	}
	t.b.mu.Lock()
	if t.a.txns[n] == open {
		t.a.txns[n] = aborted
	}
	t.b.mu.Unlock()
	t.note("transaction of "+t.a.name+" not finished", err)
	if errors.Is(err, kerr.ProducerFenced) { // for good: only a new client goes on
		t.close()
		return err
	}
	for limit := time.Now().Add(t.cfg.patience / 10); t.lives && time.Now().Before(limit) && t.ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		if t.client().EndTransaction(t.ctx, kgo.TryAbort) == nil {
			return err
		}
	}
	t.close()
	return err
}

func (t *teller) step(ctx context.Context) {
	t.calm.RLock()
	_ = t.transfer(ctx, func(n int) bool { return n%5 != 4 }) // a failure is in the book
	t.calm.RUnlock()
	time.Sleep(2 * time.Second / time.Duration(t.cfg.rate))
}

// transfer is one whole transaction, whose number decides whether it is committed.
func (t *teller) transfer(ctx context.Context, commit func(n int) bool) error {
	cl := t.client()
	n, err := t.begin(ctx, cl)
	if err != nil {
		return err
	}
	return t.end(ctx, cl, n, commit(n))
}

func (t *teller) settle(ctx context.Context) error {
	_, _, err := t.client().ProducerID(ctx)
	if err != nil { // of the client that failed, perhaps; a new one must do
		t.close()
		_, _, err = t.client().ProducerID(ctx)
	}
	if err != nil {
		return fmt.Errorf("%s: transactional producer id: %w", t.a.name, err)
	}
	return nil
}

func (t *teller) down() {
	if !t.lives {
		t.close()
	}
}

func (t *teller) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cl != nil {
		t.cl.Close()
		t.cl = nil
	}
}
