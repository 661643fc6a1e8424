package config

import "testing"

func TestOfListener(t *testing.T) {
	s, warnings, err := Load(map[string]string{
		"listeners": "SSL://:1,SASL_SSL://:2", "inter.broker.listener.name": "SSL", "ssl.client.auth": "required",
		"connections.max.reauth.ms": "1", "listener.name.sasl_ssl.connections.max.reauth.ms": "2", "listener.name.sasl_ssl.plain.connections.max.reauth.ms": "3",
		"listener.name.ssl.ssl.keystore.type": "PEM", "listener.name.sasl_ssl.oauthbearer.sasl.oauthbearer.expected.issuer": "i",
		"sasl.jaas.config": "unheeded", "listener.name.SSL.ssl.client.auth": "none", "listener.name.tls.ssl.client.auth": "none",
		"ssl.key.password": "${file:a:b}", "listener.name.sasl_ssl.plian.connections.max.reauth.ms": "4",
	})
	if err != nil || len(warnings) != 5 {
		t.Fatal(warnings, err)
	}
	l := Layers{Static: s, Broker: map[string]string{"listener.name.ssl.ssl.keystore.type": "PKCS12"}}
	for _, c := range []struct{ listener, mechanism, key, want string }{
		{"SSL", "", "ssl.client.auth", "required"}, {"SASL_SSL", "", "ssl.client.auth", ""}, {"SSL", "", "ssl.keystore.type", "PKCS12"},
		{"SASL_SSL", "PLAIN", "connections.max.reauth.ms", "3"}, {"SASL_SSL", "GSSAPI", "connections.max.reauth.ms", "2"},
		{"SASL_SSL", "PLAIN", "sasl.jaas.config", ""}, {"SASL_SSL", "OAUTHBEARER", "sasl.oauthbearer.expected.issuer", "i"},
	} {
		if own, err := l.OfListener(Endpoint{Name: c.listener, Protocol: c.listener}, c.mechanism); err != nil || own.Given(c.key) != c.want {
			t.Errorf("%v: %q, %v", c, own.Given(c.key), err)
		}
	}
}

func TestAnotherAddressKeepsTheProtocol(t *testing.T) {
	props := map[string]string{"listeners": "SASL_SSL://:1"}
	if ListenAt(props, ":2"); props["listeners"] != "SASL_SSL://:2" {
		t.Error(props)
	}
}

func TestJAASFileOfKafkaOpts(t *testing.T) {
	given, _ := FromEnvironment([]string{"KAFKA_OPTS=-Xmx1g  -Djava.security.auth.login.config==/etc/jaas.conf -Dx=y"})
	if len(given) != 1 || given[0].Name != "samsa.jaas.file" || given[0].Value != "/etc/jaas.conf" {
		t.Error(given)
	}
}
