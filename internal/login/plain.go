package login

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"strings"
	"time"
)

// plain holds the passwords of PLAIN (RFC 4616) by user, hashed so that comparing them does not tell their length.
type plain map[string][sha256.Size]byte

func newPlain(s setup) (plain, error) {
	options, err := s.optionsOf(plainModule)
	if err != nil {
		return nil, err
	}
	p := plain{}
	for key, password := range options {
		if user, ok := strings.CutPrefix(key, "user_"); ok && user != "" && password != "" {
			p[user] = sha256.Sum256([]byte(password))
		}
	}
	if len(p) == 0 {
		s.Log.Warn(`nobody can log in by PLAIN: its login module has no option user_NAME="PASSWORD"`)
	}
	return p, nil
}

func (p plain) knows(user, password string) bool {
	want, ok := p[user]
	got := sha256.Sum256([]byte(password))
	return subtle.ConstantTimeCompare(want[:], got[:]) == 1 && ok
}

func (p plain) first(_ context.Context, x *Exchange, message []byte) ([]byte, *Refusal) {
	parts := strings.SplitN(string(message), "\x00", 4)
	if len(parts) != 3 {
		return nil, explain("a PLAIN message has three parts")
	}
	as, user, password := parts[0], parts[1], parts[2]
	switch {
	case user == "" || password == "":
		return nil, explain("the user or the password is empty")
	case !p.knows(user, password):
		// Kafka's words, which people and programs search for.
		return nil, &Refusal{Told: "Authentication failed: Invalid username or password", Reason: "wrong password, or no user " + quote(user)}
	case as != "" && as != user:
		return nil, explain(forAnother)
	}
	return []byte{}, x.admit(userSession(user), time.Time{})
}
