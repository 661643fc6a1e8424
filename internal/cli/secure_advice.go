package cli

import (
	"os"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/secured"
)

// The password itself is left out: what serve prints ends up in logs.
const (
	adviceWithFile = `
samsa
  export SAMSA_BOOTSTRAP={address} SAMSA_COMMAND_CONFIG={file}

Java and Kafka's tools; the file also holds the PASSWORD for the clients below
  --bootstrap-server {address} --command-config {file}
`
	adviceWithoutFile = `
{user} keeps the PASSWORD from before; "samsa secure --new-password" sets another.

Java, and the file of --command-config
  bootstrap.servers={address}
  security.protocol=SASL_SSL
  sasl.mechanism=SCRAM-SHA-512
  sasl.jaas.config={jaas}
  ssl.truststore.type=PEM
  ssl.truststore.location={ca}
`
	adviceForOthers = `
librdkafka 2.6.1 or later: kcat -F, Python, .NET
  bootstrap.servers={address}
  security.protocol=SASL_SSL
  sasl.mechanism=SCRAM-SHA-512
  sasl.username={user}
  sasl.password=PASSWORD
  ssl.ca.location={ca}

franz-go
  ca, err := os.ReadFile({"ca"})
  roots := x509.NewCertPool()
  roots.AppendCertsFromPEM(ca)
  client, err := kgo.NewClient(kgo.SeedBrokers("{address}"),
    kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
    kgo.SASL(scram.Auth{User: "{user}", Pass: "PASSWORD"}.AsSha512Mechanism()))

kafkajs
  new Kafka({brokers: ["{address}"],
    ssl: {ca: fs.readFileSync({"ca"})},
    sasl: {mechanism: "scram-sha-512", username: "{user}", password: "PASSWORD"}})
`
)

// clientAdvice says how clients of each kind get in as user; nothing without one.
func clientAdvice(dir *secured.Dir, user, address string) string {
	if user == "" {
		return ""
	}
	text, ca := adviceWithFile, dir.File(layout.AuthorityFile)
	if _, err := os.Stat(dir.ClientFile(user)); err != nil {
		text = adviceWithoutFile
	}
	return strings.NewReplacer("{address}", address, "{user}", user, "{jaas}", secured.JAAS(user, "PASSWORD"),
		"{file}", shellWord(dir.ClientFile(user)), "{ca}", ca, `{"ca"}`, strconv.Quote(ca)).Replace(text + adviceForOthers)
}

// shellWord quotes what a shell would take apart.
func shellWord(word string) string {
	if !strings.ContainsAny(word, " \t\n\"'`$&|;<>()[]{}*?!#~\\") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
