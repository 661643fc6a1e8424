package cli

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/peer"
)

// notLetIn says why the first contact failed, and which setting to look at.
func notLetIn(s peer.Settings, bootstrap string, err error) error {
	noTLS := fmt.Errorf("no TLS with %s: %w", bootstrap, rootCause(err))
	noLogin := fmt.Errorf("the broker at %s refused the login: %w", bootstrap, err)
	op, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, peer.ErrNoToken):
		return err
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return withHint(noTLS, "Name the authority of the broker's certificate in ssl.truststore.location.")
	case errors.As(err, new(x509.HostnameError)):
		return withHint(noTLS, `Use a name that the broker's certificate has; "samsa secure DIR --host NAME" adds one.`)
	case op != nil && op.Op == "remote error":
		return withHint(noTLS, "The broker wants a certificate that it trusts (ssl.keystore.location), or other TLS versions or suites.")
	case errors.As(err, new(peer.HandshakeError)) && (isNetwork(err) || errors.As(err, new(tls.RecordHeaderError))):
		return withHint(noTLS, "security.protocol is %s. Does that port speak TLS?", s.Protocol())
	case errors.As(err, new(peer.HandshakeError)):
		return noTLS
	case errors.Is(err, kerr.SaslAuthenticationFailed) && s.Get("sasl.mechanism") == "OAUTHBEARER":
		return withHint(noLogin, "The broker's log says what is wrong with the token.")
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return withHint(noLogin, "Check the user and the password in sasl.jaas.config.")
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return withHint(noLogin, "That listener does not have sasl.mechanism=%s.", s.Get("sasl.mechanism"))
	case errors.Is(err, kerr.IllegalSaslState):
		return withHint(noLogin, "That listener has no logins: set security.protocol=%s.", strings.TrimPrefix(s.Protocol(), "SASL_"))
	case s == nil || op != nil && op.Op == "dial":
		return unreachable(bootstrap, err)
	case s.HasTLS() && !s.HasSASL():
		return withHint(unreachable(bootstrap, err), "The listener may want a login (security.protocol=SASL_SSL), or another certificate.")
	}
	return withHint(unreachable(bootstrap, err), "security.protocol is %s. Is that the listener's?", s.Protocol())
}
