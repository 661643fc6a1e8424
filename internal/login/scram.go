package login

import (
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"strings"
	"time"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
)

// minIterations is the least that a credential may have, and what that of a delegation token has.
const minIterations = 4096

// scram is one of the two mechanisms of RFC 5802, with Kafka's extension for delegation tokens (KIP-48).
type scram struct {
	id          int8 // in records
	hash        func() hash.Hash
	credentials func() Credentials
	tokenSecret string
}

func scramNamed(name string) *scram {
	if name == "SCRAM-SHA-512" {
		return &scram{id: 2, hash: sha512.New}
	}
	return &scram{id: 1, hash: sha256.New}
}

func newScram(s setup) *scram {
	m := scramNamed(s.name)
	m.credentials, m.tokenSecret = s.Credentials, s.Settings.String("delegation.token.secret.key")
	return m
}

// NewCredential is the record with which a user logs in by SCRAM-SHA-256 or SCRAM-SHA-512.
func NewCredential(mechanism, user, password string, iterations int32) (*stored.UserScramCredentialRecord, error) {
	const mostIterations = 16384
	if mechanism != "SCRAM-SHA-256" && mechanism != "SCRAM-SHA-512" || user == "" || iterations < minIterations || iterations > mostIterations {
		return nil, fmt.Errorf("a credential is of SCRAM-SHA-256 or SCRAM-SHA-512, has a name, and from %d to %d iterations", minIterations, mostIterations)
	}
	m := scramNamed(mechanism)
	r, err := m.derive(password, []byte(rand.Text()), iterations)
	if err == nil {
		r.Name, r.Mechanism = user, m.id
	}
	return r, err
}

// scramLogin is an exchange between its two messages.
type scramLogin struct {
	*scram
	user, nonce string
	// said is what both sides sign of the messages so far.
	said       string
	credential *stored.UserScramCredentialRecord
	session    Session
	expiry     time.Time
}

func (m *scram) first(_ context.Context, x *Exchange, message []byte) ([]byte, *Refusal) {
	as, bare, hasHeader := cutHeader(string(message))
	if reserved, rest, ok := cutField(bare, "m="); ok && madeOf(reserved, isASCII) {
		bare = rest
	}
	name, rest, hasName := cutField(bare, "n=")
	user, legalName := unescapeName(name)
	nonce, rest, hasNonce := cutField(rest, "r=")
	byToken, legalRest := findPair(rest, ",", "tokenauth", isASCII)
	if !hasHeader || !hasName || !legalName || !hasNonce || !madeOf(nonce, isVisible) || !legalRest || strings.HasSuffix(bare, ",") {
		return nil, explain("the first SCRAM message is malformed, not ASCII, or asks for channel binding")
	}
	if as != "" && as != user {
		return nil, explain(forAnother)
	}
	l := &scramLogin{scram: m, user: user, nonce: nonce + rand.Text()}
	find := l.findUser
	if strings.EqualFold(byToken, "true") {
		find = l.findToken
	}
	if refusal := find(); refusal != nil {
		return nil, refusal
	}
	answer := fmt.Sprintf("r=%s,s=%s,i=%d", l.nonce, base64.StdEncoding.EncodeToString(l.credential.Salt), l.credential.Iterations)
	l.said, x.next = bare+","+answer, l.last
	return []byte(answer), nil
}

func (l *scramLogin) findUser() *Refusal {
	l.credential, l.session = l.credentials().ScramCredential(l.user, l.id), userSession(l.user)
	switch {
	case l.credential == nil:
		return refuse("the user %s has no credential of this mechanism", quote(l.user))
	case l.credential.Iterations < minIterations:
		return refuse("the credential of %s has fewer than %d iterations", quote(l.user), minIterations)
	}
	return nil
}

func (l *scramLogin) findToken() *Refusal {
	token := l.credentials().DelegationToken(l.user)
	if token == nil || l.tokenSecret == "" {
		return refuse("there is no delegation token %s", quote(l.user))
	}
	l.session, l.expiry = Session{Principal: token.Owner, Delegated: true}, time.UnixMilli(token.ExpirationTimestamp)
	password := base64.StdEncoding.EncodeToString(metadata.TokenHMAC(l.tokenSecret, token.TokenID))
	var err error
	if l.credential, err = l.derive(password, []byte(rand.Text()), minIterations); err != nil {
		return refuse("%v", err)
	}
	return nil
}

// last checks the proof. As in Kafka, it covers the channel binding, whatever that says, and no extensions of this message.
func (l *scramLogin) last(_ context.Context, x *Exchange, message []byte) ([]byte, *Refusal) {
	rest, encoded, hasProof := strings.Cut(string(message), ",p=")
	binding, rest, hasBinding := cutField(rest, "c=")
	nonce, rest, hasNonce := cutField(rest, "r=")
	_, legalRest := findPair(rest, ",", "", isASCII)
	_, legalBinding := fromBase64(binding)
	proof, legalProof := fromBase64(encoded)
	if !hasProof || !hasBinding || !hasNonce || !legalRest || !legalBinding || !legalProof || len(proof) != l.hash().Size() {
		return nil, explain("the last SCRAM message is malformed")
	}
	if nonce != l.nonce {
		return nil, explain("the SCRAM nonce is not the server's, as with librdkafka before 2.6.1")
	}
	said := l.said + ",c=" + binding + ",r=" + nonce
	clientKey := l.sign(l.credential.StoredKey, said)
	subtle.XORBytes(clientKey, clientKey, proof)
	if !hmac.Equal(l.sum(clientKey), l.credential.StoredKey) {
		return nil, refuse("wrong password for %s", quote(l.user))
	}
	return base64.StdEncoding.AppendEncode([]byte("v="), l.sign(l.credential.ServerKey, said)), x.admit(l.session, l.expiry)
}

func fromBase64(s string) ([]byte, bool) {
	b, err := base64.StdEncoding.DecodeString(s)
	return b, err == nil && !strings.ContainsAny(s, "\r\n")
}

func (m *scram) knows(user, password string) bool {
	want := m.credentials().ScramCredential(user, m.id)
	if want == nil || want.Iterations < minIterations {
		return false
	}
	got, err := m.derive(password, want.Salt, want.Iterations)
	return err == nil && hmac.Equal(got.StoredKey, want.StoredKey)
}

func (m *scram) derive(password string, salt []byte, iterations int32) (*stored.UserScramCredentialRecord, error) {
	salted, err := pbkdf2.Key(m.hash, password, salt, int(iterations), m.hash().Size())
	if err != nil {
		return nil, err
	}
	return &stored.UserScramCredentialRecord{
		Salt: salt, Iterations: iterations, StoredKey: m.sum(m.sign(salted, "Client Key")), ServerKey: m.sign(salted, "Server Key"),
	}, nil
}

func (m *scram) sign(key []byte, text string) []byte {
	h := hmac.New(m.hash, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

func (m *scram) sum(b []byte) []byte {
	h := m.hash()
	h.Write(b)
	return h.Sum(nil)
}
