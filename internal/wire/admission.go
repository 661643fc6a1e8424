package wire

import (
	"net/netip"
	"time"

	"github.com/samsalog/samsa/internal/quota"
)

// Admission says how many connections are let in, and how fast. It can change while the server runs.
type Admission struct {
	// Open (max.connections) and PerSecond (max.connection.creation.rate) are by the name of a listener, and under AllListeners
	// for all together. Beyond them accepting waits. What is not there has no limit.
	Open, PerSecond map[string]int
	// Protected names a listener to which the limits of AllListeners do not apply: connections of the others make room for its.
	Protected string
	// OpenFrom (max.connections.per.ip) and PerSecondFrom (connection_creation_rate) are by address, and under the zero
	// address for each of the others. Beyond them connections are closed.
	OpenFrom, PerSecondFrom map[netip.Addr]int
	// Window is what rates are measured over.
	Window quota.Window
}

// AllListeners stands for the whole server in an Admission.
const AllListeners = ""

// SetAdmission replaces the limits. Connections that are open stay.
func (s *Server) SetAdmission(a Admission) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.admission = a
	s.room.Broadcast()
}

// scopes are the keys of Open and PerSecond that apply to a listener.
func (a *Admission) scopes(l *Listener) []string {
	if l.Name == a.Protected {
		return []string{l.Name}
	}
	return []string{l.Name, AllListeners}
}

func limitFrom(limits map[netip.Addr]int, ip netip.Addr) (limit int, ok bool) {
	if limit, ok = limits[ip]; !ok {
		limit, ok = limits[netip.Addr{}]
	}
	return limit, ok
}

// admit starts to serve a connection when there is room for it, or ends it when its address has too many.
func (s *Server) admit(c *conn) {
	if hold := s.paceAddress(c.client.IP, time.Now()); hold > 0 {
		s.turnAway(c, hold, "too many new connections from one address, connection closed")
		return
	}
	waitFor(s.base, nil, s.paceListener(c.listener, time.Now()))
	switch {
	case s.enter(c):
		s.stats.accepted.Add(1)
		s.stats.connections.Add(1)
		go c.serve()
	case s.base.Err() == nil:
		s.turnAway(c, 0, "too many connections from one address, connection closed")
	default:
		c.drop()
	}
}

// enter counts a connection as open, as soon as it may be; false if its address has too many or the server stops.
func (s *Server) enter(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if limit, full := s.fullLocked(c.listener); full {
		s.mu.Unlock()
		s.peers.about(c.listener.Name, "slots", "as many connections are open as may be, further ones wait", "listener", c.listener.Name, "limit", limit)
		s.mu.Lock()
	}
	for _, full := s.fullLocked(c.listener); full && !s.mu.stopping; _, full = s.fullLocked(c.listener) {
		s.room.Wait()
	}
	if limit, ok := limitFrom(s.mu.admission.OpenFrom, c.client.IP); s.mu.stopping || ok && s.mu.perIP[c.ip] >= limit {
		return false
	}
	if limit, ok := s.mu.admission.Open[AllListeners]; ok && len(s.mu.open) >= limit {
		s.evictLocked()
	}
	s.mu.open[c] = struct{}{}
	s.countLocked(c, 1)
	s.conns.Add(1)
	return true
}

func (s *Server) fullLocked(l *Listener) (limit int, full bool) {
	for _, scope := range s.mu.admission.scopes(l) {
		if limit, ok := s.mu.admission.Open[scope]; ok && s.mu.perListener[scope] >= limit {
			return limit, true
		}
	}
	limit = s.o.Limits.MaxConnections
	return limit, limit > 0 && len(s.mu.open)+s.mu.held >= limit
}

// evictLocked ends the connection, not of the protected listener, whose last request is the oldest.
func (s *Server) evictLocked() {
	var oldest *conn
	for c := range s.mu.open {
		if c.listener.Name != s.mu.admission.Protected && c.ctx.Err() == nil && (oldest == nil || c.used.Load() < oldest.used.Load()) {
			oldest = c
		}
	}
	if oldest != nil {
		oldest.drop()
	}
}

func (s *Server) countLocked(c *conn, n int) {
	s.mu.perListener[AllListeners] += n
	s.mu.perListener[c.listener.Name] += n
	if s.mu.perIP[c.ip] += n; s.mu.perIP[c.ip] == 0 {
		delete(s.mu.perIP, c.ip)
	}
}

// release forgets a connection that has ended.
func (s *Server) release(c *conn) {
	s.mu.Lock()
	delete(s.mu.open, c)
	s.countLocked(c, -1)
	s.room.Broadcast()
	s.mu.Unlock()
	s.stats.connections.Add(-1)
	s.conns.Done()
}

// turnAway closes a connection unread. To hold it first slows a client that connects in a loop; that may take an eighth of the
// descriptors.
func (s *Server) turnAway(c *conn, hold time.Duration, why string) {
	s.stats.refused.Add(1)
	s.peers.about(c.ip, why, why, "client", c.client.Addr, "listener", c.listener.Name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if most := s.o.Limits.MaxConnections; hold == 0 || s.mu.stopping || most > 0 && s.mu.held >= most/8 {
		c.drop()
		return
	}
	s.mu.held++
	s.conns.Go(func() {
		waitFor(s.base, nil, hold)
		c.drop()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.mu.held--
		s.room.Broadcast()
	})
}

// drop ends a connection at once. It is safe anywhere.
func (c *conn) drop() {
	c.cancel()
	c.raw.Close()
}
