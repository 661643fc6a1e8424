package login

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

// unsigned believes what tokens say. It is Kafka's default, meant for development (KIP-255).
type unsigned struct {
	userClaim, scopeClaim string
	scopes                []string
	skew                  time.Duration
}

// scopeError holds the scopes that a token must have.
type scopeError []string

func (e scopeError) Error() string { return "it lacks one of the scopes " + strings.Join(e, " ") }

func newUnsigned(s setup) (*unsigned, error) {
	options, err := s.optionsOf(bearerModule)
	if err != nil {
		return nil, err
	}
	option := func(name, otherwise string) string {
		return cmp.Or(trim(options["unsecuredValidator"+name]), otherwise)
	}
	skew, err := strconv.ParseUint(option("AllowableClockSkewMs", "0"), 10, 31)
	if err != nil {
		return nil, errors.New("unsecuredValidatorAllowableClockSkewMs is not a number of milliseconds")
	}
	s.Log.Warn("OAUTHBEARER takes unsigned tokens: anybody can log in as anybody",
		"hint", "for signed ones set "+s.prefixed("sasl.server.callback.handler.class")+"="+signedHandler)
	return &unsigned{
		userClaim: option("PrincipalClaimName", "sub"), scopeClaim: option("ScopeClaimName", "scope"),
		scopes: strings.Fields(option("RequiredScope", "")), skew: time.Duration(skew) * time.Millisecond,
	}, nil
}

func (v *unsigned) validate(_ context.Context, token string, now time.Time) (string, time.Time, error) {
	parts := strings.SplitN(token, ".", 3)
	if len(parts) != 3 || parts[2] != "" || decodeClaims(parts[0]).text("alg") != "none" {
		return "", time.Time{}, errors.New("it is not an unsigned JWT")
	}
	c := decodeClaims(parts[1])
	user, expiry := c.text(v.userClaim), c.expiry(now.Add(-v.skew))
	c.require(trim(user) != "", "it has no %s", v.userClaim)
	c.require(!c.time("iat").After(now.Add(v.skew)), "its iat is in the future")
	for _, scope := range v.scopes {
		has := slices.ContainsFunc(c.texts(v.scopeClaim), func(s string) bool { return trim(s) == scope })
		c.require(has, "%w", scopeError(v.scopes))
	}
	return user, expiry, c.err
}

func decodeClaims(part string) *claims {
	payload, err := base64.RawURLEncoding.DecodeString(part)
	if err != nil {
		return &claims{err: err}
	}
	return parseClaims(payload)
}
