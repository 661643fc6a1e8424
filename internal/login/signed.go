package login

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// maxHeaderBytes bounds the part of a token that is parsed before its signature is checked.
const maxHeaderBytes = 16 << 10

// algorithms are those with a public key.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// signed validates tokens against a key set (KIP-768).
type signed struct {
	keys *keySet
	// Without audiences or issuer, any will do.
	audiences             []string
	issuer                string
	userClaim, scopeClaim string
	skew                  time.Duration
}

func newSigned(ctx context.Context, s setup) (v *signed, err error) {
	l := s.Settings
	v = &signed{
		audiences: l.List("sasl.oauthbearer.expected.audience"), issuer: l.String("sasl.oauthbearer.expected.issuer"),
		userClaim: l.String("sasl.oauthbearer.sub.claim.name"), scopeClaim: l.String("sasl.oauthbearer.scope.claim.name"),
		skew: time.Duration(l.Int("sasl.oauthbearer.clock.skew.seconds")) * time.Second,
	}
	switch class := l.String("sasl.oauthbearer.jwt.validator.class"); {
	case class != kafkaSecurity+"oauthbearer.DefaultJwtValidator" && class != kafkaSecurity+"oauthbearer.BrokerJwtValidator":
		return nil, fmt.Errorf("sasl.oauthbearer.jwt.validator.class=%s is a Java class, which does not run here", class)
	case len(v.audiences) == 0 && !l.Bool("sasl.oauthbearer.allow.unverified.audience"):
		return nil, errors.New("set sasl.oauthbearer.expected.audience, or sasl.oauthbearer.allow.unverified.audience=true")
	case v.issuer == "" && !l.Bool("sasl.oauthbearer.allow.unverified.issuer"):
		return nil, errors.New("set sasl.oauthbearer.expected.issuer, or sasl.oauthbearer.allow.unverified.issuer=true")
	}
	if v.keys, err = openKeySet(ctx, s); err != nil {
		return nil, fmt.Errorf("sasl.oauthbearer.jwks.endpoint.url: %w", err)
	}
	return v, nil
}

func (v *signed) validate(ctx context.Context, token string, now time.Time) (string, time.Time, error) {
	payload, err := v.verify(ctx, token)
	if err != nil {
		return "", time.Time{}, err
	}
	return v.judge(parseClaims(payload), now)
}

// verify returns what was signed. Keys and addresses in the token's header count for nothing (LOGIN-3).
func (v *signed) verify(ctx context.Context, token string) ([]byte, error) {
	encoded, _, _ := strings.Cut(token, ".")
	if len(encoded) > maxHeaderBytes {
		return nil, fmt.Errorf("its header is longer than %d bytes", maxHeaderBytes)
	}
	jws, err := jose.ParseSignedCompact(strings.TrimRight(token, "="), algorithms)
	if err != nil {
		return nil, errors.New("it is not a JWT that is signed by RSA, ECDSA or EdDSA")
	}
	if h := decodeClaims(encoded); h.all["kid"] == "" || strings.TrimPrefix(strings.ToLower(h.text("cty")), "application/") == "jwt" {
		return nil, errors.New("its kid is empty, or it holds another token")
	}
	header := jws.Signatures[0].Header
	keys := v.keys.find(ctx, header.KeyID)
	if len(keys) == 0 {
		return nil, fmt.Errorf("the key set has no key %s", quote(header.KeyID))
	}
	for _, key := range keys {
		if key.Algorithm != "" && key.Algorithm != header.Algorithm {
			continue
		}
		if payload, err := jws.Verify(key.Key); err == nil {
			return payload, nil
		}
	}
	return nil, errors.New("its signature is wrong")
}

func (v *signed) judge(c *claims, now time.Time) (string, time.Time, error) {
	user, expiry, issuer := trim(c.text(v.userClaim)), c.expiry(now.Add(-v.skew)), c.text("iss")
	c.require(user != "", "it has no %s", v.userClaim)
	c.require(c.time("iat").Unix() >= 0, "it has no iat")
	c.text("jti") // only its type matters
	from := c.time("nbf")
	c.require(!from.After(now.Add(v.skew)) && !from.After(expiry), "it does not hold before %s", from.Format(time.RFC3339))
	c.require(v.issuer == "" || issuer == v.issuer, "its issuer is %s", quote(issuer))
	audiences := c.texts("aud")
	meant := slices.ContainsFunc(audiences, func(a string) bool { return slices.Contains(v.audiences, a) })
	c.require(len(v.audiences) == 0 || meant, "its audience is %s", quote(strings.Join(audiences, ",")))
	seen := map[string]bool{"": true}
	for _, scope := range c.texts(v.scopeClaim) {
		c.require(!seen[trim(scope)], "a scope is empty or stands twice")
		seen[trim(scope)] = true
	}
	return user, expiry, c.err
}
