package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/login"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/secured"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a secured directory that is being served, and the settings of one of its clients.
type site struct {
	shell
	dir, http, file string
}

func serveSecured(t *testing.T, dir string) site {
	t.Helper()
	b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: "127.0.0.1:0", Properties: map[string]string{
		"samsa.http.listen": "127.0.0.1:0", "samsa.http.profiles": "true", "connection.failed.authentication.delay.ms": "0",
	}})
	noError(t, err)
	t.Cleanup(func() { noError(t, b.Shutdown(context.Background())) })
	return site{shell{t, b.Addr()}, dir, b.HTTPAddr(), filepath.Join(dir, "samsa-client-admin.properties")}
}

func newSite(t *testing.T) site {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	wants(t, adoptCLI("secure", dir, "--user", "admin"), exitOK, "librdkafka", "franz-go", "kafkajs")
	return serveSecured(t, dir)
}

// does runs a command line, and returns its standard output.
func (s site) does(line string, status int, texts ...string) string {
	s.t.Helper()
	r := s.run("pä\"ss\\ word\r\n", append(strings.Fields(line), "--command-config", s.file)...)
	wants(s.t, r, status, texts...)
	return r.stdout
}

func (s site) settings() peer.Settings {
	settings, err := readClientSettings(s.file)
	noError(s.t, err)
	return settings
}

// but is the client with one setting changed.
func (s site) but(key, value string) site {
	text := secured.Properties(config.Merge(s.settings(), map[string]string{key: value}))
	s.file = filepath.Join(s.t.TempDir(), "client.properties")
	noError(s.t, os.WriteFile(s.file, text, 0o600))
	return s
}

func TestUsersAndTheirRights(t *testing.T) {
	t.Parallel()
	admin := newSite(t)
	shop := admin
	shop.file = filepath.Join(t.TempDir(), "shop.properties")
	admin.equal(admin.does("users add shop --password-file - --save "+shop.file, exitOK), "")
	admin.does("users add shop", exitFailure, "exists already")
	admin.equal(admin.does("users add shop --if-not-exists", exitOK), "")
	admin.does("users password shop --save "+shop.file, exitFailure, "--save")
	admin.does("users list", exitOK, "shop   SCRAM-SHA-256")
	shop.does("produce orders", exitFailure, "lacks a right")
	shop.does("groups describe g", exitFailure, "lacks a right on the group")
	shop.does("users list", exitFailure, "lacks a right")

	admin.does("acls add shop --producer --topic ord --prefix", exitOK)
	shop.does("produce orders", exitOK)
	admin.does("topics create ord2 --config retention.ms=77777", exitOK)
	admin.does("acls add shop -o describe-configs -t ord2", exitOK)
	shop.does("topics describe orders ord2", exitOK, "PARTITION", "DESCRIBE_CONFIGS", "77777")
	admin.does("acls add CN=*.a,O=b -o read -t t", exitOK)
	wants(t, admin.run("word \n", "users", "add", "b", "--password-file", "-", "--command-config", admin.file), exitOK, "blank")
	shop.does("consume orders --count 1", exitFailure, "lacks a right on the topic")
	admin.does("acls add * --deny -o Write -t orders --host ::1 --json", exitOK, `"host": "0:0:0:0:0:0:0:1"`)
	admin.does("acls list shop --topic orders", exitOK, "User:*", "PREFIXED")
	admin.equal(admin.does("acls list shop --topic other --json", exitOK), "[]\n")
	admin.does("acls check shop --producer -t orders", exitOK, "WRITE on TOPIC ord (PREFIXED)")
	admin.does("acls check admin -o all -t orders --host ::1", exitFindings, "DENY User:*")
	admin.does("acls check shop -o alter --cluster -c "+admin.but("super.users", "User:shop").file, exitOK, "SuperUser")
	admin.does("acls remove shop --producer --topic ord", exitFailure, "no such ACL")
	admin.does("acls remove shop -o create --topic ord --prefix", exitOK, "CREATE")
	admin.does("acls remove User:shop --all", exitOK, "WRITE", "DESCRIBE")

	password := strings.TrimSpace(admin.does("users password shop", exitOK))
	shop.does("topics list", exitFailure, "refused the login", "password")
	shop = shop.but("sasl.jaas.config", secured.JAAS("shop", password))
	shop.does("topics list", exitOK)
	admin.does("users remove shop shpo", exitFailure, "removed user shop", "no user shpo")
	shop.does("topics list", exitFailure, "refused the login")

	for _, line := range []string{"add a -t t", "add a -o read", "add a -t t -o raed", "add a -t t* -o read", "add a -g g -o write",
		"add a -t t -o read --host localhost", "add user:a -t t -o read", "remove a --all -t t",
		"add sh* --deny -t t -o read", "add a,b --deny -t t -o read", "add a -t t -o read --host="} {
		admin.does("acls "+line, exitUsage)
	}
}

func TestWhyAClientIsNotLetIn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	stranger, err := os.ReadFile("../keys/testdata/stores/ca.pem")
	noError(t, err)
	for _, c := range [][3]string{
		{"security.protocol", "PLAINTEXT", "wants TLS"},
		{"security.protocol", "SSL", "SASL_SSL"},
		{"security.protocol", "TLS", "not PLAINTEXT"},
		{"ssl.truststore.certificates", string(stranger), "unknown authority"},
		{"sasl.mechanism", "PLAIN", "does not have sasl.mechanism=PLAIN"},
		{"sasl.mechanism", "GSSAPI", "logs in by PLAIN"},
		{"sasl.jaas.config", `M required password="x;`, "closing quote"},
		{"sasl.jaas.config", "", `username="NAME"`},
	} {
		s.but(c[0], c[1]).does("topics list", exitFailure, c[2])
	}
	s.fails(exitFailure, []string{"topics", "list"}, "--command-config")
	s.addr = startBroker(t)
	s.does("topics list", exitFailure, "Does that port speak TLS?")
	s.but("security.protocol", "SASL_PLAINTEXT").does("topics list", exitFailure, "security.protocol=PLAINTEXT")
}

func TestTokenForAClientsSecret(t *testing.T) {
	t.Parallel()
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, secret, _ := r.BasicAuth(); secret != "right" {
			w.WriteHeader(http.StatusUnauthorized)
		} else if _, err := io.WriteString(w, `{"access_token":"a.b.c"}`); err != nil {
			t.Error(err)
		}
	}))
	defer issuer.Close()
	for secret, want := range map[string]error{"right": nil, "wrong": peer.ErrNoToken} {
		m, err := peer.Settings{"sasl.mechanism": "OAUTHBEARER", "security.protocol": "SASL_PLAINTEXT", "sasl.oauthbearer.token.endpoint.url": issuer.URL, "sasl.jaas.config": "M required clientId=c clientSecret=" + secret + ";"}.Dialer(clientID, 0)
		noError(t, err)
		if _, first, err := m.Login.Authenticate(t.Context(), ""); !errors.Is(err, want) || err == nil && !bytes.Contains(first, []byte("Bearer a.b.c")) {
			t.Errorf("with the %s secret: %q, %v", secret, first, err)
		}
	}
}

// CON-4
func TestHTTPHasTheSameKeysAndUsers(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	trust, err := keys.OpenClient(s.settings().Get)
	noError(t, err)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: trust.Config("127.0.0.1")}}
	get := func(before, page string, want int) string {
		t.Helper()
		resp, err := client.Get(before + s.http + page)
		noError(t, err)
		body, err := io.ReadAll(resp.Body)
		if noError(t, errors.Join(err, resp.Body.Close())); resp.StatusCode != want {
			t.Errorf("%s%s: %d %s, want %d", before, page, resp.StatusCode, body, want)
		}
		return string(body)
	}
	user := "watch:" + strings.TrimSpace(s.does("users add watch", exitOK)) + "@"
	get("https://"+user, "/metrics", http.StatusForbidden)
	s.does("acls add watch --cluster -o describe", exitOK)
	get("https://"+user, "/metrics", http.StatusOK)
	get("https://"+user, "/debug/pprof/heap", http.StatusForbidden)
	get("https://"+user, "/%64ebug/pprof/heap", http.StatusForbidden)
	get("http://"+user, "/metrics", http.StatusForbidden)
	get("https://watch:guess@", "/metrics", http.StatusUnauthorized)
	get("https://", "/refusals", http.StatusUnauthorized)
	get("https://", "/livez", http.StatusOK)
	if strings.Contains(get("http://", "/readyz", http.StatusOK), "log_dirs") || !strings.Contains(get("https://"+user, "/readyz", http.StatusOK), "log_dirs") {
		t.Error("the directories are for users to see, and only for them")
	}
}

func TestSecureADirectoryWithData(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	secure := func(flags string) result {
		return adoptCLI(append([]string{"secure", dir}, strings.Fields(flags)...)...)
	}
	with(t, dir, func(s shell) {
		s.ok("kept\n", "produce", "t")
		wants(t, secure("--user admin"), exitFailure, "Stop the broker")
	})
	for _, flags := range []string{"", "--user ../x", "--user *", "--user a --host a:9092", "--user a --host 0.0.0.0"} {
		wants(t, secure(flags), exitUsage)
	}
	wants(t, adoptCLI("serve", "--dir", dir, "--tls", "--user", "a", "--set", "listeners=PLAINTEXT://127.0.0.1:0"), exitFailure, "none is SASL_SSL")
	printed := ""
	for _, c := range []struct {
		flags string
		files int
	}{{"", 4}, {"", 0}, {"--host a.example", 1}, {"--host b.example", 1}, {"--host A.example", 0}, {"--new-password", 1}} {
		r := secure("--user admin " + c.flags)
		if printed += r.stdout + r.stderr; r.status != exitOK || strings.Count(r.stderr, "wrote") != c.files {
			t.Fatalf("%q: want %d files written:\n%s", c.flags, c.files, r.stderr)
		}
	}
	for _, name := range []string{layout.AuthorityKeyFile, layout.BrokerKeyFile, "samsa-client-admin.properties"} { // SEC-2
		info, err := os.Stat(filepath.Join(dir, name))
		if noError(t, err); info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
	}
	noError(t, os.Remove(filepath.Join(dir, layout.BrokerKeyFile))) // SEC-1
	wants(t, adoptCLI("serve", "--dir", dir, "--check"), exitFailure, layout.BrokerKeyFile)
	wants(t, secure(""), exitOK)
	noError(t, os.Remove(filepath.Join(dir, layout.AuthorityKeyFile))) // SEC-3
	wants(t, secure("--host c.example"), exitFailure, "put it back")
	wants(t, adoptCLI("adopt", dir), exitOK, "is secured")
	wants(t, adoptCLI("verify", dir), exitOK)

	noError(t, os.Rename(dir, dir+"-moved"))
	s := serveSecured(t, dir+"-moved")
	s.equal(s.does("consume t --to end", exitOK), "kept\n")
	options, err := login.ClientOptions(s.settings().Get("sasl.jaas.config"))
	if noError(t, err); strings.Contains(printed, options["password"]) {
		t.Error("the password was printed")
	}
}
