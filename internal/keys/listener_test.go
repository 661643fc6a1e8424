package keys

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// site is an authority, and the files of a listener that trusts it.
type site struct {
	t   *testing.T
	ca  Pair
	dir string
	now time.Time
	log bytes.Buffer
}

func newSite(t *testing.T) *site {
	s := &site{t: t, ca: must(NewAuthority(time.Now())), dir: t.TempDir(), now: time.Now()}
	s.write("key", s.issue("broker", "localhost"))
	s.write("trust", s.ca.TrustStore())
	return s
}

func (s *site) issue(name string, hosts ...string) []byte {
	return must(must(s.ca.Issue(name, hosts, s.now)).KeyStore())
}

func (s *site) write(name string, data []byte) string {
	path := filepath.Join(s.dir, name)
	wantError(s.t, os.WriteFile(path, data, 0o600), "")
	s.now = s.now.Add(lookEvery)
	return path
}

func (s *site) settings(more ...string) Settings {
	return settings(slices.Concat([]string{"keystore.type=PEM", "truststore.type=PEM",
		"keystore.location=" + filepath.Join(s.dir, "key"), "truststore.location=" + filepath.Join(s.dir, "trust")}, more)...)
}

func (s *site) open(more ...string) (*Listener, error) {
	return Open(s.settings(more...), Options{Now: func() time.Time { return s.now }, Log: slog.New(slog.NewTextHandler(&s.log, nil))})
}

func (s *site) client(key []byte) *Client {
	return must(OpenClient(s.settings("keystore.location=", "keystore.key="+string(key))))
}

// shake returns the listener's side of a handshake, and the errors of both.
func shake(l *Listener, client *tls.Config) (tls.ConnectionState, error) {
	socket := must(net.Listen("tcp", "127.0.0.1:0"))
	dialled, accepted := must(net.Dial("tcp", socket.Addr().String())), must(socket.Accept())
	read := make(chan error)
	go func() {
		_, err := io.ReadAll(tls.Client(dialled, client))
		read <- errors.Join(err, dialled.Close())
	}()
	server := tls.Server(accepted, l.Config())
	err := errors.Join(server.Handshake(), server.Close(), <-read, socket.Close())
	return server.ConnectionState(), err
}

func TestWhoAClientIs(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		auth       string
		key        []byte
		who, fault string
	}{
		{"none", s.issue("Alice"), Anonymous, ""},
		{"requested", nil, Anonymous, ""},
		{"requested", s.issue("Alice"), "User:alice", ""},
		{"required", nil, "", "certificate"},
		{"required", newSite(t).issue("Alice"), "", "certificate"},
		{"required", must(s.ca.KeyStore()), "", "key usage"},
		{"required", s.issue("Bob"), "", `fits "CN=Bob"`},
	} {
		l := must(s.open("client.auth="+c.auth, "principal.mapping.rules=RULE:CN=(A.*)/$1/L"))
		who := ""
		state, err := shake(l, s.client(c.key).Config("localhost"))
		if err == nil {
			who, err = l.Principal(state)
		}
		if wantError(t, err, c.fault); who != c.who {
			t.Errorf("%s: %q, want %q", c.auth, who, c.who)
		}
	}
}

func TestClientChecksTheBroker(t *testing.T) {
	s := newSite(t)
	l := must(s.open("allow.san.changes=true"))
	try := func(c *Client, host, fault string) {
		t.Helper()
		_, err := shake(l, c.Config(host))
		wantError(t, err, fault)
	}
	strict, lax, stranger := s.client(nil), s.client(nil), newSite(t).client(nil)
	lax.AnyHost, stranger.AnyHost = true, true
	try(strict, "broker", "valid for localhost")
	try(lax, "broker", "")
	try(stranger, "localhost", "unknown authority")
	s.write("key", s.issue("broker"))
	try(strict, "broker", "")
}

func TestWhatIsSpoken(t *testing.T) {
	const old = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
	s := newSite(t)
	for setting, version := range map[string]uint16{
		"protocol=TLS": tls.VersionTLS13,
		"enabled.protocols=TLSv1.2, TLSv1.1,TLSv1":                          tls.VersionTLS12,
		"cipher.suites=TLS_AES_256_GCM_SHA384," + old:                       tls.VersionTLS12,
		"cipher.suites=TLS_AES_128_GCM_SHA256,TLS_CHACHA20_POLY1305_SHA256": tls.VersionTLS13,
	} {
		if state, err := shake(must(s.open(setting)), s.client(nil).Config("localhost")); err != nil || state.Version != version {
			t.Errorf("%s: %s, %v", setting, tls.VersionName(state.Version), err)
		}
	}
	for _, setting := range []string{"enabled.protocols=TLSv1.1", "enabled.protocols=TLS1.2", "cipher.suites=TLS_AES_256_GCM_SHA384",
		"client.auth=true", "engine.factory.class=org.example.Own", "keystore.type=PKCS11", "keystore.type=JKS", "keystore.location="} {
		_, err := s.open(setting)
		wantError(t, err, "ssl."+strings.Split(setting, "=")[0])
	}
}

func TestReloadKeepsTheNames(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		key          []byte
		allow, fault string
	}{
		{s.issue("Broker", "more", "localhost"), "", ""},
		{s.issue("other", "localhost"), "san", "ssl.allow.dn.changes"},
		{s.issue("other", "localhost"), "dn", ""},
		{s.issue("broker", "elsewhere"), "dn", "ssl.allow.san.changes"},
		{s.issue("broker", "elsewhere"), "san", ""},
	} {
		l := must(s.open("allow." + c.allow + ".changes=true"))
		before, changed := l.Config(), s.settings("keystore.location="+s.write("next", c.key))
		if wantError(t, l.Check(changed), c.fault); l.Config() != before {
			t.Error("Check changed the keys")
		}
		if wantError(t, l.Reload(changed), c.fault); (l.Config() == before) != (c.fault != "") {
			t.Errorf("the wrong keys are in force after %q", c.fault)
		}
	}
	wantError(t, must(s.open("client.auth=required")).Check(s.settings("truststore.location=")), "every public authority")
}

// KEY-1
func TestChangedFilesAreNoticed(t *testing.T) {
	s := newSite(t)
	l := must(s.open())
	before, next := l.Config(), s.issue("broker", "localhost")
	for range 2 {
		if s.write("key", next[:len(next)/2]); l.Config() != before || strings.Count(s.log.String(), "old keys stay") != 1 {
			t.Fatalf("half a file was taken, or not told once: %s", &s.log)
		}
	}
	link := filepath.Join(s.dir, "link") // as Kubernetes swaps a secret
	if err := os.Symlink(s.write("next", next), link); err != nil {
		t.Skip("no symbolic links here: ", err)
	}
	wantError(t, os.Rename(link, filepath.Join(s.dir, "key")), "")
	if !l.Config().Certificates[0].Leaf.Equal(must(ParsePair(next)).Leaf) {
		t.Errorf("the new key was not taken: %s", &s.log)
	}
}

// KEY-2
func TestSessionsEndWithTheTrust(t *testing.T) {
	for _, version := range []string{"TLSv1.2", "TLSv1.3"} {
		s := newSite(t)
		l := must(s.open("client.auth=required", "enabled.protocols="+version))
		client := s.client(s.issue("a")).Config("localhost")
		client.ClientSessionCache = tls.NewLRUClientSessionCache(1)
		must(shake(l, client))
		if state := must(shake(l, client)); !state.DidResume || must(l.Principal(state)) != "User:CN=a" {
			t.Errorf("%s: not resumed as the same user", version)
		}
		s.write("trust", stored("ca.pem"))
		_, err := shake(l, client)
		wantError(t, err, "certificate")
	}
}
