package console

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/samsalog/samsa/internal/acl"
)

// Guard has the keys and knows the users of a console that is not open to all (CON-4).
type Guard interface {
	// TLS is asked for each connection that speaks it.
	TLS() *tls.Config
	// Admit returns nil if the visitor may do op to the cluster, else ErrTooEarly, ErrUnknown or ErrNoRight.
	Admit(v Visitor, op acl.Operation) error
}

// Visitor is what a request shows of its sender.
type Visitor struct {
	User, Password string
	TLS            tls.ConnectionState
	IP             netip.Addr
}

// Why a page is not shown.
var (
	ErrTooEarly = errors.New("users are not known until the broker has started")
	ErrUnknown  = errors.New("this page needs the password or the certificate of a user")
	ErrNoRight  = errors.New("this page needs a right on the cluster: DESCRIBE, or for profiles ALTER")
	errNoTLS    = errors.New("this page needs https://")
)

// guessDelay is what a wrong password costs.
const guessDelay = 100 * time.Millisecond

type connKey struct{}

// guard puts g in front of the pages of s, which is then to serve the listener returned.
func guard(s *http.Server, l net.Listener, n Node, g Guard) net.Listener {
	pages := s.Handler
	s.ReadTimeout = headerTimeout // a body that never comes must not keep a probe's place
	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) }
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch err := admit(g, r); {
		case err == nil, r.URL.Path == "/livez":
			pages.ServeHTTP(w, r)
		case r.URL.Path == "/readyz":
			ready(w, stateOnly{n})
		case errors.Is(err, ErrUnknown):
			w.Header().Set("WWW-Authenticate", `Basic realm="samsa", charset="UTF-8"`)
			http.Error(w, err.Error(), http.StatusUnauthorized)
		case errors.Is(err, ErrTooEarly):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default:
			http.Error(w, err.Error(), http.StatusForbidden)
		}
	})
	return eitherListener{l, g}
}

func admit(g Guard, r *http.Request) error {
	secured, ok := r.Context().Value(connKey{}).(*eitherConn).speaks().(*tls.Conn)
	if !ok {
		return errNoTLS
	}
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return err
	}
	op := acl.Describe
	if strings.HasPrefix(r.URL.Path, "/debug/") {
		op = acl.Alter
	}
	user, password, tried := r.BasicAuth()
	delay := time.After(guessDelay)
	err = g.Admit(Visitor{user, password, secured.ConnectionState(), from.Addr()}, op)
	if tried && errors.Is(err, ErrUnknown) {
		<-delay
	}
	return err
}

// stateOnly hides the names of directories and partitions.
type stateOnly struct{ Node }

func (stateOnly) Loading() []Directory { return nil }

// eitherListener takes HTTP and HTTPS on one port, so that probes need no keys.
type eitherListener struct {
	net.Listener
	guard Guard
}

func (l eitherListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &eitherConn{c, sync.OnceValue(func() net.Conn {
		const handshakeRecord = 0x16
		plain := peekedConn{c, bufio.NewReader(c)}
		if first, err := plain.r.Peek(1); err == nil && first[0] == handshakeRecord {
			return tls.Server(plain, l.guard.TLS())
		}
		return plain
	})}, nil
}

// eitherConn decides at its first read, which has the deadline of the headers and a goroutine of its own.
type eitherConn struct {
	net.Conn
	speaks func() net.Conn
}

func (c *eitherConn) Read(b []byte) (int, error)  { return c.speaks().Read(b) }
func (c *eitherConn) Write(b []byte) (int, error) { return c.speaks().Write(b) }

type peekedConn struct {
	net.Conn
	r *bufio.Reader
}

func (c peekedConn) Read(b []byte) (int, error) { return c.r.Read(b) }
