package login

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// The callback handlers that ask for signed tokens. Without one, Kafka takes unsigned ones.
const (
	signedHandler         = kafkaSecurity + "oauthbearer.OAuthBearerValidatorCallbackHandler"
	signedHandlerOfKafka3 = kafkaSecurity + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler"
)

// bearer is OAUTHBEARER (RFC 7628).
type bearer struct{ validator }

// validator says whose a token is, and until when. Its errors are fit for the log.
type validator interface {
	validate(ctx context.Context, token string, now time.Time) (user string, expiry time.Time, err error)
}

func newBearer(ctx context.Context, s setup) (b bearer, err error) {
	switch s.Settings.String("sasl.server.callback.handler.class") {
	case signedHandler, signedHandlerOfKafka3:
		b.validator, err = newSigned(ctx, s)
	default:
		b.validator, err = newUnsigned(s)
	}
	return b, err
}

// first also takes the message after a bad token: a client's one byte, or another token. That is the last, for trying
// must cost time.
func (b bearer) first(ctx context.Context, x *Exchange, message []byte) ([]byte, *Refusal) {
	if x.Doubt != nil && string(message) == "\x01" {
		return nil, x.Doubt
	}
	as, token, refusal := parseBearer(string(message))
	if refusal != nil {
		return nil, refusal
	}
	user, expiry, err := b.validate(ctx, token, x.now())
	switch {
	case err != nil && x.Doubt != nil:
		return nil, badToken(err)
	case err != nil:
		x.Doubt = badToken(err)
		return []byte(x.Doubt.Told), nil
	case as != "" && as != user:
		return nil, explain(forAnother)
	}
	return []byte{}, x.admit(userSession(user), expiry)
}

func badToken(err error) *Refusal {
	status := `{"status":"invalid_token"}`
	if lacking, ok := errors.AsType[scopeError](err); ok {
		status = fmt.Sprintf(`{"status":"insufficient_scope", "scope":%q}`, "["+strings.Join(lacking, ", ")+"]")
	}
	return &Refusal{Told: status, Reason: "invalid token: " + err.Error()}
}

func parseBearer(message string) (as, token string, refusal *Refusal) {
	as, pairs, hasHeader := cutHeader(message)
	pairs, begins := strings.CutPrefix(pairs, "\x01")
	pairs, ends := strings.CutSuffix(pairs, "\x01\x01")
	auth, _ := findPair(pairs, "\x01", "auth", func(r rune) bool { return isVisible(r) || strings.ContainsRune(" \t\r\n", r) })
	scheme, token, _ := strings.Cut(auth, " ")
	token = strings.TrimLeft(token, " ")
	legal := madeOf(strings.TrimRight(token, "="), func(r rune) bool { return isInWord(r) || strings.ContainsRune("-~+/.", r) })
	switch {
	case !hasHeader || !begins || !ends || !legal || !madeOf(scheme, isInWord):
		return "", "", explain("the OAUTHBEARER message is malformed")
	case !strings.EqualFold(scheme, "Bearer"):
		return "", "", &Refusal{Reason: "the token's scheme is not Bearer"} // Kafka trips over its own message
	}
	return as, token, nil
}
