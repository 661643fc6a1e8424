package cluster

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// latest is a value whose changes can be waited for.
type latest[T any] struct {
	mu      sync.Mutex
	value   T
	changed chan struct{}
}

func (l *latest[T]) set(v T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed != nil {
		close(l.changed)
	}
	l.value, l.changed = v, nil
}

func (l *latest[T]) get() (v T, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return l.value, l.changed
}

// await returns the first value that it sees and that is good.
func (l *latest[T]) await(ctx context.Context, good func(T) bool) (T, error) {
	for {
		v, changed := l.get()
		if good(v) {
			return v, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return v, context.Cause(ctx)
		}
	}
}

// tenure is where a node is reached, for as long as it holds its place (CLU-3).
type tenure struct {
	address string
	epoch   int64
	life    context.Context
	end     context.CancelCauseFunc
}

func newTenure(parent context.Context, address string, epoch int64) *tenure {
	t := &tenure{address: address, epoch: epoch}
	t.life, t.end = context.WithCancelCause(parent)
	return t
}

// way is a peer.Line or a peer.Pool.
type way interface {
	Ask(ctx context.Context, address string, req kmsg.Request) (kmsg.Response, error)
}

func (t *tenure) ask(ctx context.Context, w way, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := within(ctx, t.life)
	defer cancel()
	return w.Ask(ctx, t.address, req)
}

// within returns a context that also ends with life.
func within(ctx, life context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(life, func() { cancel(context.Cause(life)) })
	return ctx, func() { stop(); cancel(nil) }
}
