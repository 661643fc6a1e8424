package cli

import (
	"bytes"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/secured"
)

func TestSecureSeveralDirectories(t *testing.T) {
	t.Parallel()
	a, b := t.TempDir(), t.TempDir()
	withDirs(t, []string{a, b}, func(shell) {})
	wants(t, adoptCLI("secure", a, "-u", "u"), exitFailure, "last ran with (2)")
	wants(t, adoptCLI("secure", b, "-u", "u"), exitFailure, "no cluster metadata")
	wants(t, adoptCLI("serve", "--tls", "-d", b, "-u", "u", "-l", "127.0.0.1:0"), exitFailure, "no cluster metadata")
	wants(t, adoptCLI("secure", a, b, "-u", "u"), exitOK, "--dir "+shellWord(a)+" --dir "+shellWord(b))
	wants(t, adoptCLI("secure", a+"x", "-u", "u"), exitOK, "a new, empty cluster")
	for _, name := range []string{layout.AuthorityFile, layout.AuthorityKeyFile, layout.BrokerKeyFile} {
		noError(t, os.Remove(filepath.Join(a, name)))
	}
	wants(t, adoptCLI("serve", "-d", a, "-d", b, "--check"), exitFailure, "name no authorizer")
}

func TestSecureKeepsOtherAccountsOut(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("there are no modes")
	}
	dir := t.TempDir()
	for _, want := range []os.FileMode{0o700, 0o755} {
		noError(t, os.Chmod(dir, 0o755))
		r := adoptCLI("secure", dir, "-u", "u")
		info, err := os.Stat(dir)
		if noError(t, err); info.Mode().Perm() != want || strings.Contains(r.stderr, "chmod") != (want == 0o755) {
			t.Errorf("%v, want %v: %s", info.Mode(), want, r.stderr)
		}
	}
}

func TestSettingsOfASecuredDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	wants(t, adoptCLI("secure", dir, "-u", "u"), exitOK)
	check := func(settings string, status int, texts ...string) {
		t.Helper()
		args := []string{"serve", "--check", "-d", dir}
		for setting := range strings.FieldsSeq(settings) {
			args = append(args, "-s", setting)
		}
		wants(t, adoptCLI(args...), status, texts...)
	}
	const own = "listener.name.sasl_ssl."
	check("ssl.client.auth=required", exitOK, "needs the prefix")
	check(own+"max.connections=0", exitFailure, "at least 1")
	check(own+"max.connection.creation.rate=many", exitFailure, "many")
	check("listeners=PLAINTEXT://127.0.0.1:0", exitOK, "without TLS")
	check("advertised.listeners=SASL_SSL://a.example:1", exitOK, "--host a.example")
	check("listeners=EXT://127.0.0.1:0 listener.security.protocol.map=EXT:SASL_SSL samsa.http.listen=127.0.0.1:0", exitOK)
	check("super.users=User:root sasl.oauthbearer.jwks.endpoint.url=https://u:SECRET@a.example", exitOK, "User:root", "https://[hidden]@a.example")
	key, err := os.ReadFile(filepath.Join(dir, layout.BrokerKeyFile))
	noError(t, err)
	private := regexp.MustCompile(`(?s)-----BEGIN PRIVATE.*PRIVATE KEY-----`)
	wants(t, adoptCLI("serve", "--check", "-d", dir, "-s", own+"ssl.keystore.key="+private.FindString(string(key)),
		"-s", own+"ssl.keystore.certificate.chain="+private.ReplaceAllString(string(key), "")), exitOK)
	if got := secured.Defaults(dir, map[string]string{own + "ssl.keystore.location": "a.p12"}, ":0"); got[own+"ssl.keystore.type"] != "JKS" {
		t.Errorf("a listener's own store lacks Kafka's default type: %v", got)
	}
}

func TestWhatClientsLeaveBehind(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	wants(t, adoptCLI("secure", dir, "-u", "admin"), exitOK)
	var log bytes.Buffer
	b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: "127.0.0.1:0",
		Logger: slog.New(slog.NewTextHandler(&log, nil)), Properties: map[string]string{"samsa.http.listen": "127.0.0.1:0"}})
	noError(t, err)
	s := site{shell{t, b.Addr()}, dir, b.HTTPAddr(), filepath.Join(dir, "samsa-client-admin.properties")}
	s.does("acls add \x1b[2J"+strings.Repeat("x", 2000)+" -t t -o read", exitOK)

	trust, err := keys.OpenClient(s.settings().Get)
	noError(t, err)
	web := http.Client{Transport: &http.Transport{TLSClientConfig: trust.Config("127.0.0.1")}}
	resp, err := web.Get("https://admin:SECRET@" + s.http + "/metrics")
	noError(t, err)
	noError(t, resp.Body.Close())

	old, next := filepath.Join(dir, layout.BrokerKeyFile), filepath.Join(t.TempDir(), "next.pem")
	noError(t, os.Link(old, next))
	dialer, err := s.settings().Dialer(clientID, time.Minute)
	noError(t, err)
	adm, err := kadm.NewOptClient(append(clientOptions(dialer), kgo.SeedBrokers(s.addr))...)
	noError(t, err)
	answers, err := adm.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{
		{Name: "listener.name.sasl_ssl.ssl.keystore.location", Value: &next}, {Name: "listener.name.other.ssl.key.password", Value: new("SECRET")},
	}, 1)
	adm.Close()
	noError(t, err)
	noError(t, answers[0].Err)
	noError(t, b.Shutdown(t.Context()))

	report := adoptCLI("adopt", dir, "-v").stdout
	all := report + adoptCLI("adopt", dir, "--json").stdout + log.String()
	contains(t, all, "ssl.key.password=[hidden]", "wrong user or password", "xx…")
	if strings.Contains(all, "SECRET") || strings.Contains(all, "\x1b") {
		t.Errorf("%q", all)
	}
	noError(t, os.Remove(old))
	serveSecured(t, dir).does("topics list", exitOK)
}

func TestACLsAreLostWithTheMetadata(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	with(t, dir, func(s shell) { s.ok("a\n", "produce", "t") })
	noError(t, os.RemoveAll(filepath.Join(dir, layout.MetadataDir)))
	wants(t, adoptCLI("adopt", dir, "--from-logs"), exitOK, "is lost: ACLs")
	wants(t, adoptCLI("serve", "--read-only", dir, "-l", "127.0.0.1:0", "-s", "authorizer.class.name="+config.StandardAuthorizer,
		"-s", "allow.everyone.if.no.acl.found=true"), exitFailure, "ACLs are lost")
}
