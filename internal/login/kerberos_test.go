package login

import (
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// realm gives out tickets for kafka/host@HOME.
type realm struct{ *keytab.Keytab }

func newRealm() *realm {
	r := &realm{keytab.New()}
	return must(r, r.AddEntry("kafka/host", "HOME", "secret", time.Now(), 1, etypeID.AES128_CTS_HMAC_SHA1_96))
}

func kerberosLine(keytab string) string {
	return kerberosModule + ` required useKeyTab=true keyTab="` + keytab + `" principal="kafka/host";`
}

func (r *realm) settings(t testing.TB) settings {
	return settings{
		prefix + "gssapi.sasl.jaas.config": kerberosLine(save(t, string(must(r.Marshal())))),
		"samsa.krb5.file":                  save(t, "[libdefaults]\n# default_realm = AWAY\n default_realm = HOME\n"),
	}
}

// ticket is the first message of ann, who claims to be of HOME wherever she is from.
func (r *realm) ticket(t testing.TB, from string, left time.Duration, mutual bool) (string, types.EncryptionKey) {
	ann, now := types.NewPrincipalName(1, "ann"), time.Now().UTC()
	ticket, key, err := messages.NewTicket(ann, from, types.NewPrincipalName(1, "kafka/host"), "HOME", types.NewKrbFlags(), r.Keytab,
		etypeID.AES128_CTS_HMAC_SHA1_96, 1, now, now, now.Add(left), now.Add(left))
	if err != nil {
		t.Fatal(err)
	}
	req := must(messages.NewAPReq(ticket, key, must(types.NewAuthenticator("HOME", ann))))
	if mutual {
		types.SetFlag(&req.APOptions, flags.APOptionMutualRequired)
	}
	return string(asn1tools.AddASNAppTag(append([]byte(requestPrefix), must(req.Marshal())...), 0)), key
}

func consent(key types.EncryptionKey) string {
	return string(must(must(gssapi.NewInitiatorWrapToken([]byte("\x01\x00\x00\x00admin"), key)).Marshal()))
}

func TestKerberos(t *testing.T) {
	r := newRealm()
	l := must(newWorld().open(t, "GSSAPI", r.settings(t)))
	ticket, key := r.ticket(t, "HOME", time.Hour, false)
	want(t, "good", say(t, l, "GSSAPI", ticket, consent(key)), "User:ann")
	want(t, "again", say(t, l, "GSSAPI", ticket, consent(key)), "replay")
	ticket, key = r.ticket(t, "HOME", time.Hour, true)
	want(t, "mutual", say(t, l, "GSSAPI", ticket, "", consent(key)), "User:ann")
	ticket, _ = r.ticket(t, "HOME", time.Hour, false)
	want(t, "another key", say(t, l, "GSSAPI", ticket, consent(key)), "wrong checksum")
	ticket, key = r.ticket(t, "HOME", time.Hour, false)
	c := consent(key)
	want(t, "rotated", say(t, l, "GSSAPI", ticket, c[:7]+"\x0c"+c[8:16]+c[len(c)-12:]+c[16:len(c)-12]), "User:ann")
	ticket, _ = r.ticket(t, "HOME", -time.Hour, false)
	want(t, "old", say(t, l, "GSSAPI", ticket), "expired")
	ticket, _ = r.ticket(t, "AWAY", time.Hour, false)
	want(t, "foreign", say(t, l, "GSSAPI", ticket), `fits "ann@AWAY"`)
	r.Entries[0].Key.KeyValue[0]++
	ticket, _ = r.ticket(t, "HOME", time.Hour, false)
	want(t, "forged", say(t, l, "GSSAPI", ticket), "invalid ticket")
}
