package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/samsalog/samsa/internal/keys"
)

// Dialer is what it takes to be let in.
type Dialer struct {
	ClientID string
	// Timeout bounds the making of a connection; 0: nothing does.
	Timeout time.Duration
	// Login is nil without SASL, keys without TLS.
	Login    sasl.Mechanism
	keys     *keys.Client
	protocol string
}

// HandshakeError is a TLS handshake that failed on an open connection.
type HandshakeError struct{ error }

func (e HandshakeError) Unwrap() error { return e.error }

// Dial makes a connection, up to but without the login.
func (d *Dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	plain := &net.Dialer{Timeout: d.Timeout}
	if d.keys == nil {
		return plain.DialContext(ctx, network, address)
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn, err := (&tls.Dialer{NetDialer: plain, Config: d.keys.Config(host)}).DialContext(ctx, network, address)
	if op, ok := errors.AsType[*net.OpError](err); err == nil || ok && op.Op == "dial" {
		return conn, err
	}
	return nil, HandshakeError{err}
}

// doubt adds to the failure of a first contact what may be its cause.
func (d *Dialer) doubt(err error) error {
	return fmt.Errorf("%w (if the node runs: is %s its listener's security protocol, and are the keys right?)", err, d.protocol)
}

// Address joins a host and a port.
func Address[P uint16 | int32](host string, port P) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}
