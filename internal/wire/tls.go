package wire

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
)

// Keys are those of a TLS listener.
type Keys interface {
	// Config is asked for each connection, on its goroutine.
	Config() *tls.Config
	// Principal is who the client of a finished handshake is; after an error, nobody.
	Principal(tls.ConnectionState) (string, error)
}

// handshake puts TLS between the socket and the requests.
func (c *conn) handshake() error {
	under := &socket{Conn: c.raw, stranger: c}
	secured := tls.Server(under, c.listener.Keys.Config())
	if err := secured.Handshake(); err != nil {
		return under.failed(err)
	}
	c.nc, under.stranger = secured, nil
	if c.listener.SASL != nil {
		return nil // a certificate names nobody here
	}
	state := secured.ConnectionState()
	principal, err := c.listener.Keys.Principal(state)
	if err != nil {
		return &denial{reason: err.Error()}
	}
	if c.client.Principal = principal; len(state.PeerCertificates) > 0 {
		c.client.Proof = ByCertificate
	}
	return nil
}

// socket is what TLS reads and writes.
type socket struct {
	net.Conn
	// stranger is charged with what has arrived, which crypto/tls may be holding; nil after the handshake.
	stranger *conn
	arrived  int
}

func (s *socket) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	if c := s.stranger; c != nil {
		s.arrived += n
		c.s.strangers.charge(c, s.arrived)
	}
	return n, err
}

// unexpectedMessage is the fatal alert by which clients such as librdkafka tell their users that a port wants TLS.
const unexpectedMessage = "\x15\x03\x03\x00\x02\x02\x0a"

// failed says what the error of a handshake means.
func (s *socket) failed(err error) error {
	if s.arrived == 0 {
		return err // a health check
	}
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok && header.Conn != nil {
		_, _ = s.Write([]byte(unexpectedMessage)) // it is closed in any case
		return &denial{reason: "the client does not speak TLS; see its security.protocol"}
	}
	return &denial{reason: fmt.Sprintf("TLS handshake failed: %.300q", err)}
}
