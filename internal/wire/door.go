package wire

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// Logins counts how the clients of a listener with TLS or SASL fared.
type Logins struct {
	Passed, Failed, Renewed, NotRenewed atomic.Uint64
	// Expired counts connections that were closed for a request after their session's end.
	Expired atomic.Uint64
}

// denial is why a client is not let in.
type denial struct {
	// reason is fit for the log.
	reason string
	// reply answers the last request, if it has a Body.
	reply Reply
}

func (d *denial) Error() string { return d.reason }

// greet sees a new connection through TLS and SASL, as far as its listener has them; false ends it.
func (c *conn) greet() bool {
	l := c.listener
	if l.Keys == nil && l.SASL == nil {
		return true
	}
	return c.vet(&l.Logins.Passed, &l.Logins.Failed, func() (err error) {
		if l.Keys != nil {
			err = c.handshake()
		}
		if l.SASL != nil && err == nil {
			err = c.logIn(nil)
		}
		return err
	})
}

// vet runs a check within the limits for strangers (WIRE-9), and sends away who fails it.
func (c *conn) vet(passed, failed *atomic.Uint64, check func() error) bool {
	limits := c.s.o.Limits
	defer context.AfterFunc(c.ctx, func() { _ = c.raw.Close() })()
	if limits.LoginTimeout > 0 {
		defer time.AfterFunc(limits.LoginTimeout, func() { c.dismiss("the client took too long") }).Stop()
	}
	c.s.strangers.add(c, limits.MaxStrangers)
	defer c.s.strangers.remove(c)
	err := check()
	if d := c.dismissed.Load(); d != nil {
		err = d
	}
	switch d, denied := errors.AsType[*denial](err); {
	case err == nil:
		passed.Add(1)
	case denied && c.s.base.Err() == nil:
		failed.Add(1)
		c.deny(d)
	default:
		c.ended(err)
	}
	return err == nil
}

// dismiss ends a connection that is being vetted. It is safe anywhere and does not block.
func (c *conn) dismiss(reason string) {
	c.dismissed.Store(&denial{reason: reason})
	c.cancel()
}

// deny holds the answer back, so that guessing costs time.
func (c *conn) deny(d *denial) {
	c.s.peers.about(c.ip, "login "+c.listener.Name+c.session.mechanism, "login failed, connection closed",
		"client", c.client.Addr, "listener", c.listener.Name, "client_id", clip(c.clientID), "mechanism", c.session.mechanism, "reason", d.reason)
	if c.flush() == nil && waitFor(c.ctx, nil, c.s.o.Limits.FailedLoginDelay) == expired {
		// It is closed whether or not this arrives.
		_, _ = c.out.reply(&c.request, d.reply)
		_ = c.flush()
	}
}
