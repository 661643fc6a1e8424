package wire

import "time"

// renewEvery is the least time between two renewals of a session.
const renewEvery = time.Second

// session is a connection's SASL login (KIP-368).
type session struct {
	mechanism string
	// ends is zero for a session that lasts, and renewed before its first renewal.
	ends, renewed time.Time
}

// inSession is one for connections whose session may end.
func (c *conn) inSession(frame []byte, now time.Time) bool {
	if c.session.ends.IsZero() {
		return c.one(frame, now)
	}
	logins := &c.listener.Logins
	if h, err := parseFixed(frame); err == nil && h.key == saslHandshakeKey && now.Sub(c.session.renewed) >= renewEvery {
		c.drain(0)
		c.session.renewed = now
		return c.vet(&logins.Renewed, &logins.NotRenewed, func() error { return c.logIn(frame) })
	}
	if !now.Before(c.session.ends) {
		logins.Expired.Add(1)
		c.s.peers.about(c.ip, "session", "a session has ended and was not renewed, connection closed",
			"client", c.client.Addr, "listener", c.listener.Name, "client_id", clip(c.clientID), "principal", clip(c.client.Principal))
		return false
	}
	return c.one(frame, now)
}
