package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/login"
)

const commandConfigEnv = "SAMSA_COMMAND_CONFIG"

// clientSettings are the file of --command-config: the properties of Kafka's Java client, of which those for getting in count.
type clientSettings map[string]string

func readClientSettings(file string) (clientSettings, error) {
	if file == "" {
		return nil, nil
	}
	props, err := readProperties(file)
	if err != nil {
		return nil, err
	}
	return config.Provided(props)
}

func (s clientSettings) get(key string) string { return strings.TrimSpace(s[key]) }

func (s clientSettings) protocol() string {
	return strings.ToUpper(cmp.Or(s.get("security.protocol"), "PLAINTEXT"))
}

func (s clientSettings) hasTLS() bool  { return strings.HasSuffix(s.protocol(), "SSL") }
func (s clientSettings) hasSASL() bool { return strings.HasPrefix(s.protocol(), "SASL") }

func isProtocol(name string) bool {
	return slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, name)
}

func (s clientSettings) options(timeout time.Duration) ([]kgo.Opt, error) {
	if !isProtocol(s.protocol()) {
		return nil, fmt.Errorf("security.protocol is %.40q, not PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", s.protocol())
	}
	for _, key := range []string{"sasl.username", "ssl.ca.location", "ssl.certificate.location"} {
		if s[key] != "" {
			return nil, fmt.Errorf("%s is librdkafka's; here the Java client's sasl.jaas.config, ssl.truststore.* and ssl.keystore.* count", key)
		}
	}
	opts := []kgo.Opt{kgo.ClientID(cmp.Or(s.get("client.id"), clientID))}
	if s.hasTLS() {
		dialer, err := s.dialer(timeout)
		if err != nil {
			return nil, err
		}
		opts = append(opts, dialer)
	}
	if s.hasSASL() {
		mechanism, err := s.mechanism()
		if err != nil {
			return nil, err
		}
		opts = append(opts, kgo.SASL(mechanism))
	}
	return opts, nil
}

func (s clientSettings) dialer(timeout time.Duration) (kgo.Opt, error) {
	client, err := keys.OpenClient(s.get)
	if err != nil {
		return nil, err
	}
	algorithm, set := s["ssl.endpoint.identification.algorithm"]
	client.AnyHost = set && strings.TrimSpace(algorithm) == ""
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		d := tls.Dialer{NetDialer: &net.Dialer{Timeout: timeout}, Config: client.Config(host)}
		conn, err := d.DialContext(ctx, network, address)
		if op, ok := errors.AsType[*net.OpError](err); err == nil || ok && op.Op == "dial" {
			return conn, err
		}
		return nil, handshakeError{err}
	}), nil
}

func (s clientSettings) mechanism() (sasl.Mechanism, error) {
	name := s.get("sasl.mechanism")
	if !slices.Contains([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}, name) {
		return nil, fmt.Errorf("sasl.mechanism is %.40q; these commands log in by PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER", name)
	}
	options, err := login.ClientOptions(s.get("sasl.jaas.config"))
	if err != nil && s.get("sasl.jaas.config") != "" {
		return nil, fmt.Errorf("sasl.jaas.config: %w", err)
	}
	who := scram.Auth{User: options["username"], Pass: options["password"], IsToken: strings.EqualFold(options["tokenauth"], "true")}
	switch {
	case name == "OAUTHBEARER":
		return s.bearer(options)
	case who.User == "" || who.Pass == "":
		return nil, fmt.Errorf(`%s needs sasl.jaas.config=MODULE required username="NAME" password="PASSWORD";`, name)
	case name == "PLAIN":
		return plain.Auth{User: who.User, Pass: who.Pass}.AsMechanism(), nil
	case name == "SCRAM-SHA-256":
		return who.AsSha256Mechanism(), nil
	}
	return who.AsSha512Mechanism(), nil
}
