package peer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/login"
)

// Settings are the properties of Kafka's Java client, of which those for getting in count.
type Settings map[string]string

// Get returns a value without the space around it.
func (s Settings) Get(key string) string { return strings.TrimSpace(s[key]) }

// Protocol is security.protocol.
func (s Settings) Protocol() string {
	return strings.ToUpper(cmp.Or(s.Get("security.protocol"), "PLAINTEXT"))
}

// HasTLS tells whether the protocol is SSL or SASL_SSL.
func (s Settings) HasTLS() bool { return strings.HasSuffix(s.Protocol(), "SSL") }

// HasSASL tells whether the protocol has a login.
func (s Settings) HasSASL() bool { return strings.HasPrefix(s.Protocol(), "SASL") }

// IsProtocol tells whether name is one of Kafka's security protocols.
func IsProtocol(name string) bool {
	return slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, name)
}

// Dialer reads the keys and secrets that the settings name.
func (s Settings) Dialer(clientID string, timeout time.Duration) (*Dialer, error) {
	if !IsProtocol(s.Protocol()) {
		return nil, fmt.Errorf("security.protocol is %.40q, not PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", s.Protocol())
	}
	for _, key := range []string{"sasl.username", "ssl.ca.location", "ssl.certificate.location"} {
		if s[key] != "" {
			return nil, fmt.Errorf("%s is librdkafka's; here the Java client's sasl.jaas.config, ssl.truststore.* and ssl.keystore.* count", key)
		}
	}
	jaas, err := login.ClientOptions(s.Get("sasl.jaas.config"))
	if err != nil && s.HasSASL() && s.Get("sasl.jaas.config") != "" {
		return nil, fmt.Errorf("sasl.jaas.config: %w", err)
	}
	return s.dialer(cmp.Or(s.Get("client.id"), clientID), timeout, jaas)
}

// BrokerDialer is how a broker gets into a listener of other nodes: with the keys and the login that it has for that listener.
func BrokerDialer(l config.Layers, e config.Endpoint, mechanism string) (*Dialer, error) {
	own, err := l.OfListener(e, mechanism)
	if err != nil {
		return nil, err
	}
	s := Settings(own.Static.Properties())
	s["security.protocol"], s["sasl.mechanism"] = e.Protocol, mechanism
	var jaas map[string]string
	if e.HasSASL() {
		if jaas, err = login.OwnOptions(own, e, mechanism); err != nil {
			return nil, err
		}
	}
	return s.dialer(fmt.Sprint("samsa-broker-", l.NodeID), l.Duration("socket.connection.setup.timeout.ms"), jaas)
}

func (s Settings) dialer(clientID string, timeout time.Duration, jaas Settings) (d *Dialer, err error) {
	d = &Dialer{ClientID: clientID, Timeout: timeout, protocol: s.Protocol()}
	if s.HasTLS() {
		if d.keys, err = keys.OpenClient(s.Get); err != nil {
			return nil, err
		}
		algorithm, set := s["ssl.endpoint.identification.algorithm"]
		d.keys.AnyHost = set && strings.TrimSpace(algorithm) == ""
	}
	if s.HasSASL() {
		d.Login, err = s.mechanism(jaas)
	}
	return d, err
}

func (s Settings) mechanism(options Settings) (sasl.Mechanism, error) {
	name := s.Get("sasl.mechanism")
	if !slices.Contains([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}, name) {
		return nil, fmt.Errorf("sasl.mechanism is %.40q; Samsa logs in by PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER", name)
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
