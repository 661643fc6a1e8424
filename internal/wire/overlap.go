package wire

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxOverlapping is how many requests of a connection are under way at most: what an idempotent producer sends unanswered.
const maxOverlapping = 5

// overlapping is a Produce that is handled on a goroutine of its own while the connection reads on (WIRE-2).
type overlapping struct {
	request Request
	produce kmsg.ProduceRequest
	// before is the request ahead; nil if there is none, or it has ended.
	before *overlapping
	// passed is closed when the next request may have its turn, ended when the reply is sent.
	passed, ended chan struct{}
	hasPassed     bool
}

// Overlaps reports whether earlier requests of the connection may still be under way. Until AwaitTurn has returned, the Handler
// must do nothing whose order matters.
func (r *Request) Overlaps() bool { return r.overlap != nil }

// AwaitTurn returns when all earlier requests of the connection have passed their turn on.
func (r *Request) AwaitTurn() {
	if o := r.overlap; o != nil && o.before != nil {
		r.await(o.before.passed)
	}
}

// PassTurn lets the next request go on while this one waits, for a disk or for replicas. The end of Handle does so too.
func (r *Request) PassTurn() {
	if o := r.overlap; o != nil && !o.hasPassed {
		r.AwaitTurn()
		o.hasPassed = true
		close(o.passed)
	}
}

func (r *Request) await(c <-chan struct{}) {
	if !isClosed(c) {
		defer r.waitedSince(time.Now())
		<-c
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// awaitWire returns when the replies to all earlier requests are sent (WIRE-1).
func (r *Request) awaitWire() {
	r.PassTurn()
	if o := r.overlap; o != nil && o.before != nil {
		r.await(o.before.ended)
		o.before = nil
	}
}

// mayOverlap decides for the request that has just arrived. Another goroutine pays only where requests are slow and their client
// does not wait for answers, and each holds a buffer.
func (c *conn) mayOverlap(key int16) bool {
	return key == produceKey && c.slow.Load() > 0 && (c.overlaps() || c.in.w > c.in.r) && c.in.reserved == 0 && c.s.pools.lent.Load() < keptBytes
}

// noteSlow remembers a slow reply for as many requests as may have shared its wait.
func (c *conn) noteSlow(slow bool) {
	if slow {
		c.slow.Store(maxOverlapping)
	} else if c.slow.Load() > 0 {
		c.slow.Add(-1)
	}
}

// overlaps reports whether requests are under way on other goroutines. c.out is theirs then.
func (c *conn) overlaps() bool {
	return len(c.underWay) > 0 && !isClosed(c.underWay[len(c.underWay)-1].ended)
}

// drain waits until at most n requests are under way.
func (c *conn) drain(n int) {
	if over := len(c.underWay) - n; over > 0 {
		<-c.underWay[over-1].ended
		c.underWay = c.underWay[:copy(c.underWay, c.underWay[over:])]
	}
}

// overlap hands c.request, with the frame that it refers to, to a goroutine of its own.
func (c *conn) overlap() {
	c.drain(maxOverlapping - 1)
	o := &overlapping{request: c.request, produce: c.produce, passed: make(chan struct{}), ended: make(chan struct{})}
	o.request.Body, o.request.overlap = &o.produce, o
	if len(c.underWay) > 0 {
		o.before = c.underWay[len(c.underWay)-1]
	}
	c.underWay, c.produce.Topics = append(c.underWay, o), nil
	frame := c.in.buf.share()
	go func() {
		ok := false
		defer func() {
			if o.produce.Topics = nil; !ok {
				c.broken.Store(true)
				c.raw.Close()
			}
			c.s.pools.put(frame)
			close(o.ended)
		}()
		defer c.contain(&o.request.ClientID)
		ok = c.answer(&o.request, c.handle)
		ok = c.out.flush() == nil && ok
	}()
}
