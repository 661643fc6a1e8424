package login

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"
)

const annsLine = plainModule + ` required username="x" password="y" user_ann="` + password + `";`

func openAll(t testing.TB, realm *realm) *Listener {
	return must(newWorld().open(t, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI", realm.settings(t), signedBy(t, keySetOf("a")),
		settings{prefix + "plain.sasl.jaas.config": annsLine, "delegation.token.secret.key": "s"}))
}

type talk struct{ mechanism, first, second, want string }

func talks() []talk {
	proof, token := ",p="+strings.Repeat("A", 43)+"=", sign("a", goodClaims)
	return []talk{
		{"PLAIN", "\x00ann\x00hunter2", "", "User:ann"},
		{"PLAIN", "ann\x00ann\x00hunter2", "", "User:ann"},
		{"PLAIN", "bob\x00ann\x00hunter2", "", "authorization id"},
		{"PLAIN", "\x00ann\x00hunter22", "", "wrong password"},
		{"PLAIN", "\x00x\x00y", "", "wrong password"},
		{"PLAIN", "\x00a\nb\xff\x00y", "", `"a\nb\xff"`},
		{"PLAIN", "\x00ann\x00hunter2\x00", "", "three parts"},
		{"SCRAM-SHA-256", "n,a=ann,n=ann,r=x,e=1", "c=biws,r=NONCE" + proof, "wrong password"},
		{"SCRAM-SHA-256", "n,,n=ann,r=x", "c=biws,r=xNONCE" + proof, "librdkafka"},
		{"SCRAM-SHA-256", "n,,n=id,r=x,tokenauth=true", "c=biws,r=NONCE,p=AAAA", "malformed"},
		{"SCRAM-SHA-256", "n,,n=ann,r=x,tokenauth=TRUE", "", "no delegation token"},
		{"SCRAM-SHA-256", "n,,n==2C=3D2C,r=x", "", `",=2C"`},
		{"SCRAM-SHA-256", "n,,n=a=n,r=x", "", "malformed"},
		{"SCRAM-SHA-256", "y,,n=ann,r=x", "", "channel binding"},
		{"SCRAM-SHA-512", "n,,n=ann,r=x", "", "no credential"},
		{"OAUTHBEARER", "n,a=ann,\x01auth=bEARER  " + token + "\x01k=v w\x01\x01", "", "User:ann"},
		{"OAUTHBEARER", "n,a=bob,\x01auth=Bearer " + token + "\x01\x01", "", "authorization id"},
		{"OAUTHBEARER", bearing("x"), "\x01", "not a JWT"},
		{"OAUTHBEARER", bearing("x"), bearing("y"), "not a JWT"},
		{"OAUTHBEARER", bearing("x"), bearing(token), "User:ann"},
		{"OAUTHBEARER", bearing(token + "\x01k1=v"), "", "malformed"},
		{"OAUTHBEARER", "n,,\x01auth=Basic x\x01\x01", "", "scheme"},
		{"GSSAPI", "\x60\x0d" + requestPrefix, "", "malformed"},
	}
}

func TestMessages(t *testing.T) {
	l := openAll(t, newRealm())
	for _, c := range talks() {
		want(t, c, say(t, l, c.mechanism, c.first, c.second), c.want)
		for n := range len(c.first) {
			if got := say(t, l, c.mechanism, c.first[:n]); got == "User:ann" && c.want == got {
				t.Errorf("%q logs in", c.first[:n])
			}
		}
	}
}

func TestCheckPassword(t *testing.T) {
	for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"} {
		l := must(newWorld().open(t, mechanism, settings{prefix + "plain.sasl.jaas.config": annsLine}))
		if l.CheckPassword("ann", password) == (mechanism == "SCRAM-SHA-512") || l.CheckPassword("ann", "") || l.CheckPassword("bob", password) {
			t.Error(mechanism)
		}
	}
}

// LOGIN-1
func TestSettingsThatCannotBeKept(t *testing.T) {
	const line = prefix + "plain.sasl.jaas.config"
	w, good := newWorld(), signedBy(t, keySetOf("a"))
	maps.Copy(good, newRealm().settings(t))
	for _, c := range []struct{ mechanism, key, value, want string }{
		{"", line, annsLine, "is empty"},
		{"plain", line, annsLine, "upper case"},
		{"PLAIN", "sasl.jaas.config", annsLine, "it needs " + line},
		{"PLAIN", line, "com.example.Ldap required;", "com.example.Ldap"},
		{"PLAIN", line, strings.TrimSuffix(annsLine, ";"), "expected ;"},
		{"PLAIN", line, strings.TrimSuffix(annsLine, `";`), "closing quote"},
		{"PLAIN", line, plainModule + " required user_ann=“hunter2”;", "straight quotes"},
		{"PLAIN", line, plainModule + " user_ann=hunter2;", "expected required"},
		{"PLAIN", line, annsLine + annsLine, "nothing after"},
		{"PLAIN", "samsa.jaas.file", save(t, "KafkaServer {\n"+annsLine+"\n}"), "line 3, character 2: expected ;"},
		{"PLAIN", "samsa.jaas.file", save(t, "KafkaServer {"+plainModule+` required user_a="${p}";};`), "property of the JVM"},
		{"SCRAM-SHA-256", prefix + "scram-sha-256.sasl.server.callback.handler.class", "com.example.H", "Java class"},
		{"OAUTHBEARER", prefix + "sasl.oauthbearer.jwt.validator.class", "com.example.V", "Java class"},
		{"OAUTHBEARER", prefix + "oauthbearer.sasl.oauthbearer.expected.issuer", "", "allow.unverified.issuer"},
		{"OAUTHBEARER", "sasl.oauthbearer.expected.audience", "", "allow.unverified.audience"},
		{"OAUTHBEARER", keySetURL, "", "must be a URL"},
		{"OAUTHBEARER", keySetURL, "file:" + save(t, "{}"), "not a key set"},
		{"GSSAPI", "sasl.kerberos.principal.to.local.rules", "RULE:x", "want DEFAULT"},
		{"GSSAPI", prefix + "gssapi.sasl.jaas.config", kerberosLine(save(t, "\x05\x02\x00\x00\x01\x00"+password)), "damaged"},
	} {
		_, err := w.open(t, c.mechanism, good, settings{c.key: c.value})
		want(t, c, fmt.Sprint(err), c.want)
	}
}

const jaasFile = "// users\r\nKafkaServer { " + annsLine + " };\r\nClient { org.example.Other optional; };\r\n/* its\r\nown */ in.KafkaServer {\r\n" +
	scramModule + " required;\r\n" + plainModule + ` REQUIRED user_bob = 'a;"//\\\101\t' "user_c d"=e1 user_jörg="ä";` + "\r\n};"

func TestJAASFile(t *testing.T) {
	l := must(newWorld().open(t, "PLAIN", settings{"samsa.jaas.file": save(t, "\uFEFF"+jaasFile)}))
	if l.CheckPassword("ann", password) || !l.CheckPassword("bob", "a;\"//\\A\t") || !l.CheckPassword("c d", "e1") || !l.CheckPassword("jörg", "ä") {
		t.Error(parseJAASFile(jaasFile))
	}
}

// FuzzSASL gives two messages to every mechanism, and the first to the readers of JAAS text.
func FuzzSASL(f *testing.F) {
	realm := newRealm()
	l := openAll(f, realm)
	for _, c := range talks() {
		f.Add(c.first, c.second)
	}
	ticket, key := realm.ticket(f, "HOME", time.Hour, false)
	f.Add(ticket, consent(key))
	f.Add(annsLine, "")
	f.Add(jaasFile, "")
	f.Fuzz(func(t *testing.T, first, second string) {
		for _, mechanism := range l.Mechanisms {
			got := say(t, l, mechanism, first, second)
			if strings.HasPrefix(got, "User:") && (got != "User:ann" || strings.HasPrefix(mechanism, "SCRAM")) {
				t.Errorf("%s lets %s in", mechanism, got)
			}
		}
		x := &Exchange{now: time.Now} // a ticket passes only once
		if _, refusal := (&gssLogin{key: key}).last(t.Context(), x, []byte(second)); (refusal == nil) == (x.Session == nil) {
			t.Error(refusal, x.Session)
		}
		_, lineErr := parseJAASLine(first)
		_, fileErr := parseJAASFile(first)
		want(t, first, fmt.Sprint(lineErr, fileErr), "expected") // nothing is both
	})
}
