package wire

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math"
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
	under, config := &socket{Conn: c.raw, pools: &c.s.pools, stranger: c}, c.listener.Keys.Config()
	var handOver func(suite uint16) bool
	if c.s.o.Send.KernelTLS && c.out.useSendfile(math.MaxInt) {
		config, handOver = c.offerToKernel(config)
	}
	over := tls.Server(under, config)
	if err := over.Handshake(); err != nil {
		return under.failed(err)
	}
	state := over.ConnectionState()
	c.nc, under.stranger = secured{over, under}, nil
	under.inKernel = handOver != nil && handOver(state.CipherSuite)
	if c.listener.SASL != nil {
		return nil // a certificate names nobody here
	}
	principal, err := c.listener.Keys.Principal(state)
	if err != nil {
		return &denial{reason: err.Error()}
	}
	if c.client.Principal = principal; len(state.PeerCertificates) > 0 {
		c.client.Proof = ByCertificate
	}
	return nil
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
