package login

import (
	"crypto/sha256"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode"

	"go.uber.org/goleak"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/stored"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	prefix   = "listener.name.in."
	password = "hunter2"
)

type settings = map[string]string

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func save(t testing.TB, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.ToSlash(path)
}

// world has a clock, and the user ann with a credential of SCRAM-SHA-256 and the delegation token "id".
type world struct {
	now time.Time
	ann *stored.UserScramCredentialRecord
}

func newWorld() *world {
	return &world{time.Unix(1000, 0), must((&scram{hash: sha256.New}).derive(password, []byte("salt"), minIterations))}
}

func (w *world) ScramCredential(user string, mechanism int8) *stored.UserScramCredentialRecord {
	if user != "ann" || mechanism != 1 {
		return nil
	}
	return w.ann
}

func (w *world) DelegationToken(id string) *stored.DelegationTokenRecord {
	if id != "id" {
		return nil
	}
	return &stored.DelegationTokenRecord{TokenID: id, Owner: "User:ann", ExpirationTimestamp: 2000_000}
}

func (w *world) open(t testing.TB, mechanisms string, more ...settings) (*Listener, error) {
	static, _, err := config.Load(config.Merge(append(more, settings{"sasl.enabled.mechanisms": mechanisms})...))
	if err != nil {
		t.Fatal(err)
	}
	return Open(t.Context(), Options{
		Endpoint: config.Endpoint{Name: "IN", Protocol: "SASL_PLAINTEXT"}, Settings: config.Layers{Static: static},
		Credentials: func() Credentials { return w }, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return w.now },
	})
}

// say sends messages until the exchange ends, and returns the principal or the reason of the refusal. NONCE in a message
// is the one that the server has just sent.
func say(t testing.TB, l *Listener, mechanism string, messages ...string) string {
	t.Helper()
	x, nonce := l.Begin(mechanism, netip.Addr{}), ""
	for _, m := range messages {
		answer, refusal := x.Next(t.Context(), []byte(strings.Replace(m, "NONCE", nonce, 1)))
		if refusal != nil {
			if len(refusal.Reason) > 5000 || strings.ContainsFunc(refusal.Reason, unicode.IsControl) || x.Session != nil {
				t.Errorf("LOGIN-2: %q, %v", refusal.Reason, x.Session)
			}
			return refusal.Reason
		}
		if x.Session != nil {
			return x.Session.Principal
		}
		nonce, _, _ = cutField(string(answer), "r=")
	}
	return "unfinished"
}

func want(t testing.TB, what any, got, part string) {
	t.Helper()
	if !strings.Contains(got, part) || strings.Contains(got, password) {
		t.Errorf("%.200q: got %q, want %q", what, got, part)
	}
}
