package peer

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// mostLines bounds the requests of one errand that are under way.
	mostLines = 32
	// longestIdle is well below connections.max.idle.ms, after which the other side hangs up.
	longestIdle = time.Minute
)

// Pool keeps connections for whoever asks next.
type Pool struct {
	Dialer func() (*Dialer, error)

	mu     sync.Mutex
	slots  map[errand]chan struct{}
	idle   []idleLine // the oldest first
	closed bool
}

// errand is an API at an address. Those that are slow do not hold up the others.
type errand struct {
	address string
	key     int16
}

type idleLine struct {
	*Line
	since time.Time
}

// Ask is Line.Ask, but the response is the caller's own.
func (p *Pool) Ask(ctx context.Context, address string, req kmsg.Request) (kmsg.Response, error) {
	slots := p.slotsOf(errand{address, req.Key()})
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	l := p.take(address)
	resp, err := l.Ask(ctx, address, req)
	l.buf = nil
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		p.idle = append(p.idle, idleLine{l, time.Now()})
	}
	// After a failure the other lines to that address are likely to be dead too.
	p.dropLocked(func(l idleLine) bool { return p.closed || err != nil && l.address == address })
	return resp, err
}

func (p *Pool) slotsOf(e errand) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slots == nil {
		p.slots = map[errand]chan struct{}{}
	}
	if p.slots[e] == nil {
		p.slots[e] = make(chan struct{}, mostLines)
	}
	return p.slots[e]
}

func (p *Pool) take(address string) *Line {
	p.mu.Lock()
	defer p.mu.Unlock()
	oldest := time.Now().Add(-longestIdle)
	p.dropLocked(func(l idleLine) bool { return l.since.Before(oldest) })
	for i, l := range slices.Backward(p.idle) {
		if l.address == address {
			p.idle = slices.Delete(p.idle, i, i+1)
			return l.Line
		}
	}
	return &Line{Dialer: p.Dialer}
}

func (p *Pool) dropLocked(which func(idleLine) bool) {
	p.idle = slices.DeleteFunc(p.idle, func(l idleLine) bool {
		if which(l) {
			l.Close()
		}
		return l.conn == nil
	})
}

// Close ends the idle connections now, and the others when their requests end.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.dropLocked(func(idleLine) bool { return true })
}
