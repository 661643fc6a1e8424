package secure

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/samsatest"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

// countsAs checks who a new client is, "" for nobody. Even a refused request for a token names who asked.
func countsAs(t *testing.T, b rig.Broker, want string, opts ...kgo.Opt) {
	t.Helper()
	cl, got := rig.ClientOf(t, b, opts...), ""
	resp, err := kmsg.NewPtrCreateDelegationTokenRequest().RequestWith(t.Context(), cl.SeedBrokers()[0])
	if err == nil {
		got = resp.PrincipalName
	}
	if got != want {
		t.Errorf("the client is %q (%v), want %q", got, err, want)
	}
}

func TestRecordsThroughTLSAndSASL(t *testing.T) {
	t.Parallel()
	b := start(t, "SASL_SSL", map[string]string{"ssl.client.auth": "required"}, samsatest.Topic("t", 1))
	countsAs(t, b, "bob", overTLS(t, "alice"), as("bob"))
	countsAs(t, b, "", overTLS(t, ""), as("mallory"))
	countsAs(t, b, "", overTLS(t, "alice"))
	countsAs(t, b, "", as("bob"))
	cl := rig.ClientOf(t, b, overTLS(t, ""), as("alice"), kgo.ConsumeTopics("t"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	value := strings.Repeat("more than a stranger may send", 20_000)
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: []byte(value)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if got := cl.PollFetches(t.Context()); got.Err() != nil || string(got.Records()[0].Value) != value {
		t.Error("another record:", got.Err())
	}
}

// The archive is what kafka-storage format --add-scram wrote.
func TestUsersOfKafkaStorage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testarchive.Unpack(t, vfs.NewOS(), "testdata/formatted.tar.gz", dir)
	b := start(t, "SASL_PLAINTEXT", map[string]string{"samsa.http.listen": "127.0.0.1:0"}, samsatest.OnDisk(filepath.Join(dir, "data")))
	countsAs(t, b, "boot", kgo.SASL(scram.Auth{User: "boot", Pass: "boot-secret"}.AsSha256Mechanism()))
	countsAs(t, b, "boot", kgo.SASL(scram.Auth{User: "boot", Pass: "boot-secret"}.AsSha512Mechanism()))
	countsAs(t, b, "", kgo.SASL(scram.Auth{User: "boot", Pass: "wrong"}.AsSha256Mechanism()))
	if _, page := rig.Page(b.HTTPAddr(), "/metrics"); !strings.Contains(page, `samsa_logins_total{listener="IN",result="passed"} 2`) {
		t.Error(page)
	}
}

func TestAnotherTrustStore(t *testing.T) {
	t.Parallel()
	b := start(t, "SSL", map[string]string{"ssl.client.auth": "requested", "ssl.principal.mapping.rules": "RULE:CN=([^,]*),.*/$1/L"})
	countsAs(t, b, "ANONYMOUS", overTLS(t, ""))
	countsAs(t, b, "", overTLS(t, "stranger"))
	adm := kadm.NewClient(rig.ClientOf(t, b, overTLS(t, "alice")))
	trust := func(file string, want error) {
		resp, err := adm.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "listener.name.in.ssl.truststore.location", Value: &file}}, 1)
		if err != nil || !errors.Is(resp[0].Err, want) {
			t.Fatal(file, resp, err)
		}
	}
	trust("testdata/test-stranger-ca.pem", nil)
	trust("testdata/missing.pem", kerr.InvalidRequest) // on a connection that would not be let in again
	countsAs(t, b, "alice", overTLS(t, "stranger"))
	b.Restart()
	countsAs(t, b, "", overTLS(t, "alice"))
}

func TestBadSettingsWriteNothing(t *testing.T) {
	t.Parallel()
	for key, value := range map[string]string{
		"ssl.keystore.location": "missing.pem", "sasl.enabled.mechanisms": "NTLM", "listener.name.in.principal.builder.class": "com.example.B",
	} {
		dir := t.TempDir()
		_, refusal := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Properties: secured("SASL_SSL", map[string]string{key: value})})
		if files, err := os.ReadDir(dir); err != nil || len(files) > 0 || refusal == nil || !strings.Contains(refusal.Error(), value) {
			t.Error(key, refusal, files, err)
		}
	}
}
