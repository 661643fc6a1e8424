package login

import (
	"crypto/ed25519"
	"crypto/elliptic"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const (
	keySetURL  = "sasl.oauthbearer.jwks.endpoint.url"
	goodClaims = `{"sub":"ann","iss":"idp","aud":"kafka","iat":900,"exp":90000,"scope":["a","b"]}`
)

func encode[T ~string | ~[]byte](s T) string { return base64.RawURLEncoding.EncodeToString([]byte(s)) }

func keyOf(id string) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32s", id)) }

func publicOf(id string) string {
	return fmt.Sprintf(`{"kty":"OKP","crv":"Ed25519","kid":%q,"x":%q}`, id, encode(keyOf(id)[32:]))
}

func keySetOf(id string) string { return `{"keys":[{"kty":"new"},` + publicOf(id) + `]}` }

func signWith(id, header, claims string) string {
	text := encode(header) + "." + encode(claims)
	return text + "." + encode(ed25519.Sign(keyOf(id), []byte(text)))
}

func sign(id, claims string) string { return signWith(id, `{"alg":"EdDSA","kid":"`+id+`"}`, claims) }

func unsignedToken(claims string) string {
	return encode(`{"alg":"none"}`) + "." + encode(claims) + "."
}

func bearing(token string) string { return "n,,\x01auth=Bearer " + token + "\x01\x01" }

func show(t testing.TB, l *Listener, token string) string {
	return say(t, l, "OAUTHBEARER", bearing(token), "\x01")
}

func signedBy(t testing.TB, keySet string) settings {
	return settings{
		prefix + "oauthbearer.sasl.server.callback.handler.class": signedHandler, keySetURL: "file:" + save(t, keySet),
		"sasl.oauthbearer.expected.issuer": "idp", "sasl.oauthbearer.expected.audience": "kafka,samsa",
	}
}

func TestSignedTokens(t *testing.T) {
	l := must(newWorld().open(t, "OAUTHBEARER", signedBy(t, keySetOf("a"))))
	for _, c := range []struct{ from, to, want string }{
		{`"kafka"`, `["x","samsa"]`, "User:ann"}, {`"kafka"`, `"x"`, "audience"}, {`"idp"`, `"x"`, "issuer"},
		{`90000`, `971`, "User:ann"}, {`90000`, `970`, "expired"}, {`90000`, `1e300`, "not a time"}, {`"exp"`, `"EXP"`, "no exp"},
		{`"iat"`, `"x"`, "no iat"}, {`{`, `{"nbf":1030,`, "User:ann"}, {`{`, `{"nbf":1031,`, "does not hold"},
		{`"ann"`, `" "`, "no sub"}, {`"ann"`, `7`, "not a text"}, {`{`, `{"sub":"admin",`, "each name once"},
		{`ann`, strings.Repeat("n", 1<<15), "longer"}, {`"b"`, `"a"`, "twice"}, {`90000`, `1.8e12`, "centuries"}, {`{`, `{"jti":7,`, "jti"},
	} {
		want(t, c, show(t, l, sign("a", strings.Replace(goodClaims, c.from, c.to, 1))), c.want)
	}
	want(t, "no id", show(t, l, signWith("a", `{"alg":"EdDSA"}`, goodClaims)), "User:ann")
	want(t, "empty id", show(t, l, signWith("a", `{"alg":"EdDSA","kid":""}`, goodClaims)), "kid is empty")
	want(t, "its own key", show(t, l, signWith("b", `{"alg":"EdDSA","jwk":`+publicOf("b")+`}`, goodClaims)), "signature")
	want(t, "unsigned", show(t, l, unsignedToken(goodClaims)), "not a JWT")
}

func openUnsigned(t testing.TB) *Listener {
	return must(newWorld().open(t, "OAUTHBEARER", settings{prefix + "oauthbearer.sasl.jaas.config": bearerModule + ` required unsecuredValidatorRequiredScope="b";`}))
}

func TestUnsignedTokens(t *testing.T) {
	l := openUnsigned(t)
	want(t, "good", show(t, l, unsignedToken(goodClaims)), "User:ann")
	want(t, "signed", show(t, l, sign("a", goodClaims)), "not an unsigned")
	want(t, "scope", show(t, l, unsignedToken(`{"sub":"ann","exp":1000.5}`)), "scopes b")
	want(t, "old", show(t, l, unsignedToken(`{"sub":"ann","exp":999.5}`)), "expired")
}

func TestKeySetFollowsItsServer(t *testing.T) {
	var body atomic.Value
	var asked atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		_, _ = fmt.Fprint(w, body.Load()) // too much is cut off
	}))
	defer server.Close()
	body.Store(keySetOf("a"))
	w, trust := newWorld(), save(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	l := must(w.open(t, "OAUTHBEARER", signedBy(t, ""), settings{
		keySetURL: server.URL, prefix + "oauthbearer.sasl.jaas.config": bearerModule + ` required ssl.truststore.type=PEM ssl.truststore.location="` + trust + `";`,
	}))
	for _, c := range []struct {
		after           time.Duration
		body, key, want string
		asked           int32
	}{
		{0, keySetOf("b"), "a", "User:ann", 1},
		{0, keySetOf("b"), "b", "User:ann", 2},
		{0, keySetOf("b"), "a", "no key", 2},
		{time.Hour, keySetOf("c") + strings.Repeat(" ", maxKeySetBytes), "b", "User:ann", 3},
		{0, keySetOf("c"), "b", "User:ann", 3},
		{time.Second, keySetOf("c"), "b", "no key", 4},
	} {
		body.Store(c.body)
		w.now = w.now.Add(c.after)
		if got := show(t, l, sign(c.key, goodClaims)); !strings.Contains(got, c.want) || asked.Load() != c.asked {
			t.Fatalf("%s after %d requests, want %s after %d", got, asked.Load(), c.want, c.asked)
		}
	}
}

// LOGIN-3
func TestNobodyElseIsAsked(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("asked") }))
	defer other.Close()
	named := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusFound))
	defer named.Close()
	w, good := newWorld(), signedBy(t, keySetOf("a"))
	_, err := w.open(t, "OAUTHBEARER", good, settings{keySetURL: named.URL + "?key=" + password})
	want(t, "redirect", fmt.Sprint(err), "redirects")
	header := fmt.Sprintf(`{"alg":"EdDSA","kid":"b","jku":%q,"x5u":%[1]q}`, other.URL)
	want(t, "jku", show(t, must(w.open(t, "OAUTHBEARER", good)), signWith("b", header, goodClaims)), "no key")
}

// FuzzJWT takes the parts of a token before base64, so that changes reach the JSON.
func FuzzJWT(f *testing.F) {
	w := newWorld()
	strict, lax := must(w.open(f, "OAUTHBEARER", signedBy(f, keySetOf("a")))), openUnsigned(f)
	p256 := elliptic.P256().Params()
	f.Add(`{"alg":"EdDSA","kid":"a","jwk":`+publicOf("b")+`}`, goodClaims, strings.Repeat("s", 64), keySetOf("a"))
	f.Add(`{"alg":"none","x5c":["MAA="],"crit":["b64"],"b64":false}`, `{"sub":"a","exp":1e9,"nbf":1.5,"aud":["kafka"],"scope":"b"}`, "", "{}")
	f.Add(`{"alg":"RS256"}`, goodClaims, strings.Repeat("s", 256), `{"keys":[{"kty":"RSA","use":"sig","e":"AQAB","n":"`+encode(strings.Repeat("\xfd", 256))+`"}]}`)
	f.Add(`{"alg":"ES256"}`, sign("b", goodClaims), strings.Repeat("s", 64),
		fmt.Sprintf(`{"keys":[{"kty":"EC","crv":"P-256","key_ops":["verify"],"x":%q,"y":%q}]}`, encode(p256.Gx.Bytes()), encode(p256.Gy.Bytes())))
	f.Fuzz(func(t *testing.T, header, claims, signature, set string) {
		forged := encode(header) + "." + encode(claims) + "." + encode(signature)
		for _, token := range []string{forged, claims} {
			if got := show(t, strict, token); strings.HasPrefix(got, "User:") {
				t.Errorf("%s is let in", got)
			}
			show(t, lax, token)
		}
		show(t, strict, signWith("a", header, claims))
		if keys, err := parseKeySet(set); err == nil {
			v := signed{keys: &keySet{now: strict.now, asked: w.now, pause: time.Hour}}
			v.keys.current.Store(&reading{keys: keys})
			if payload, err := v.verify(t.Context(), forged); err == nil && string(payload) != claims {
				t.Errorf("%q was signed", payload)
			}
		}
	})
}
