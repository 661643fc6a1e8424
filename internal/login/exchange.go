package login

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"time"
)

// Exchange is one attempt to log in.
type Exchange struct {
	// Session is set when the client has shown who it is. Next is not called again then.
	Session *Session
	// Doubt is why the client has been told, in a message of the mechanism, that it is about to be refused.
	Doubt *Refusal

	next       step
	from       netip.Addr
	maxSession time.Duration
	now        func() time.Time
}

// Session is what a login gives.
type Session struct {
	// Principal is such as "User:alice".
	Principal string
	// Delegated marks a login by a delegation token.
	Delegated bool
	// Ends tells whether the session is over after Lifetime, which may be 0.
	Ends     bool
	Lifetime time.Duration
}

// Refusal ends an Exchange.
type Refusal struct {
	// Told is what the client hears; with "" it hears nothing.
	Told string
	// Reason is for the log, and may say more (LOGIN-2).
	Reason string
}

// step takes a client's message and returns the answer. It sets x.next or calls x.admit, unless it refuses.
type step func(ctx context.Context, x *Exchange, message []byte) ([]byte, *Refusal)

type mechanism interface {
	first(ctx context.Context, x *Exchange, message []byte) ([]byte, *Refusal)
}

// Begin returns the exchange of a client at an address, nil if the mechanism is not enabled.
func (l *Listener) Begin(mechanism string, from netip.Addr) *Exchange {
	e, ok := l.enabled[mechanism]
	if !ok {
		return nil
	}
	return &Exchange{next: e.first, from: from, maxSession: e.maxSession, now: l.now}
}

// Next takes a message, which it does not keep. A nil answer is none; an empty one is sent.
func (x *Exchange) Next(ctx context.Context, message []byte) ([]byte, *Refusal) {
	return x.next(ctx, x, message)
}

// admit ends the exchange well. expiry is that of the credential; zero if it has none.
func (x *Exchange) admit(s Session, expiry time.Time) *Refusal {
	if len(s.Principal) > math.MaxInt16 {
		return refuse("the name %s is longer than the protocol can carry", quote(s.Principal))
	}
	if x.maxSession > 0 {
		s.Ends, s.Lifetime = true, x.maxSession
	}
	if left := max(expiry.Sub(x.now()), 0); !expiry.IsZero() && (!s.Ends || left < s.Lifetime) {
		s.Ends, s.Lifetime = true, left
	}
	x.Session = &s
	return nil
}

func userSession(name string) Session { return Session{Principal: "User:" + name} }

// refuse keeps the reason from the client.
func refuse(format string, args ...any) *Refusal {
	return &Refusal{Told: "Authentication failed: invalid credentials", Reason: fmt.Sprintf(format, args...)}
}

// explain refuses for a reason that the client may know.
func explain(reason string) *Refusal {
	return &Refusal{Told: "Authentication failed: " + reason, Reason: reason}
}

const forAnother = "the authorization id is not the user's own name"

// quote makes what a stranger sent fit for a log line.
func quote(s string) string { return fmt.Sprintf("%.160q", s) }
