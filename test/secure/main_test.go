// Package secure tests TLS, logins, rights and quotas on a whole broker. The keys in testdata are public.
package secure

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/samsatest"
	"github.com/samsalog/samsa/test/internal/rig"
)

func TestMain(m *testing.M) { rig.Main(m) }

// secured are the settings of a broker with one listener, IN, and the PLAIN users admin, alice and bob.
func secured(protocol string, more map[string]string) map[string]string {
	return config.Merge(map[string]string{
		"listeners": "IN://127.0.0.1:0", "listener.security.protocol.map": "IN:" + protocol, "inter.broker.listener.name": "IN",
		"ssl.keystore.type": "PEM", "ssl.keystore.location": "testdata/test-broker.pem",
		"ssl.truststore.type": "PEM", "ssl.truststore.location": "testdata/test-ca.pem",
		"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "connection.failed.authentication.delay.ms": "0",
		"listener.name.in.plain.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required
			user_admin="admin-secret" user_alice="alice-secret" user_bob="bob-secret";`,
	}, more)
}

// start runs such a broker in memory.
func start(t *testing.T, protocol string, more map[string]string, options ...samsatest.Option) *samsatest.Broker {
	t.Helper()
	return samsatest.Start(t, append(options, samsatest.Properties(secured(protocol, more)))...)
}

// as logs a client in by PLAIN.
func as(user string) kgo.Opt {
	return kgo.SASL(plain.Auth{User: user, Pass: user + "-secret"}.AsMechanism())
}

// overTLS has a client speak TLS, and show the certificate of a holder unless that is "".
func overTLS(t *testing.T, holder string) kgo.Opt {
	t.Helper()
	c := &tls.Config{RootCAs: x509.NewCertPool()}
	authority, err := os.ReadFile("testdata/test-ca.pem")
	if err != nil || !c.RootCAs.AppendCertsFromPEM(authority) {
		t.Fatal("no authority:", err)
	}
	if file := "testdata/test-" + holder + ".pem"; holder != "" {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(file, file)
			return &pair, err
		}
	}
	return kgo.DialTLSConfig(c)
}
