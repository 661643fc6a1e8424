package wire

import (
	"maps"
	"net/netip"
	"time"

	"github.com/samsalog/samsa/internal/quota"
)

// arrivals are the rates of new connections, by listener or by address.
type arrivals[K comparable] struct {
	rates map[K]quota.Rate
	swept time.Time
}

// add counts n connections, and returns how long their source has to wait: as in Kafka, one sample at most.
func (a *arrivals[K]) add(w quota.Window, now time.Time, from K, n float64, limit int) time.Duration {
	if a.rates == nil {
		a.rates = map[K]quota.Rate{}
	}
	if now.Sub(a.swept) > time.Minute {
		a.swept = now
		maps.DeleteFunc(a.rates, func(_ K, r quota.Rate) bool { return r.Idle(w, now) })
	}
	r := a.rates[from]
	wait := r.Add(w, now, n, float64(limit))
	a.rates[from] = r
	return min(wait, w.Size)
}

// paceListener counts a new connection, and returns how long accepting has to pause.
func (s *Server) paceListener(l *Listener, now time.Time) (wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := &s.mu.admission
	for _, scope := range a.scopes(l) {
		if limit, ok := a.PerSecond[scope]; ok {
			wait = max(wait, s.mu.atListener.add(a.Window, now, scope, 1, limit))
		}
	}
	return wait
}

// paceAddress counts a new connection, unless it is one too many: then it returns how long it is held before it is closed.
func (s *Server) paceAddress(ip netip.Addr, now time.Time) (hold time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := &s.mu.admission
	if limit, ok := limitFrom(a.PerSecondFrom, ip); ok {
		if hold = s.mu.fromAddress.add(a.Window, now, ip, 1, limit); hold > 0 {
			s.mu.fromAddress.add(a.Window, now, ip, -1, limit)
		}
	}
	return hold
}

// throttle notes that no request is to be taken for a while, and the next one by itself.
func (c *conn) throttle(d time.Duration) {
	if d > 0 {
		c.slow.Store(0)
		c.silentUntil.Store(new(time.Now().Add(d)))
	}
}

// keepSilence waits out a throttle after its reply was sent (KIP-219), for clients that would not do so themselves. It returns
// false if the connection was idle for too long by that.
func (c *conn) keepSilence() bool {
	if c.silentUntil.Load() == nil {
		return true
	}
	c.drain(0)
	left, idle := time.Until(*c.silentUntil.Swap(nil)), c.s.o.Limits.IdleTimeout
	lasts := idle <= 0 || left < idle
	if !lasts {
		left = idle
	}
	if c.in.r == c.in.w {
		c.in.makeRoom(sizeBytes) // to learn when the client goes
	}
	end := time.Now().Add(left)
	(&Request{conn: c}).Wait(c.ctx, nil, left)
	if c.in.pipelined() { // to shut its side does not let a client off
		waitFor(c.s.base, nil, time.Until(end))
	}
	return lasts
}
