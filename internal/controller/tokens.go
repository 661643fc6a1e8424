package controller

import (
	"crypto/hmac"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// Token is a delegation token (KIP-48). Its principals are such as "User:alice".
type Token = stored.DelegationTokenRecord

// CreateToken makes a token that lives for lifetimeMs at most; 0 or less is as long as allowed.
func (c *Controller) CreateToken(owner, requester string, renewers []string, lifetimeMs int64) (*Token, *Error) {
	if _, refusal := c.tokenSecret(); refusal != nil {
		return nil, refusal
	}
	id, err := record.NewUUID(c.o.Rand)
	if err != nil {
		return nil, asError(err)
	}
	t := &Token{TokenID: id.String(), Owner: owner, Requester: requester, Renewers: renewers, IssueTimestamp: c.o.Now().UnixMilli()}
	t.MaxTimestamp = later(t.IssueTimestamp, atMost(lifetimeMs, c.o.Config.Layers().Int64("delegation.token.max.lifetime.ms")))
	t.ExpirationTimestamp = min(t.MaxTimestamp, later(t.IssueTimestamp, c.tokenPeriodMs()))
	if _, err := c.update(func(*metadata.Image, record.Offset) ([]stored.Message, error) { return []stored.Message{t}, nil }); err != nil {
		return nil, asError(err)
	}
	return t, nil
}

// RenewToken lets a token hold for periodMs from now, which is cut to the usual period, and returns its expiry.
func (c *Controller) RenewToken(mac []byte, by string, periodMs int64) (int64, *Error) {
	if t := c.tokenWith(mac); t != nil && expired(t, c.o.Now().UnixMilli()) {
		return 0, &Error{Code: kerr.DelegationTokenExpired} // whoever asks
	}
	return c.ExpireToken(mac, by, atMost(periodMs, c.tokenPeriodMs()))
}

// ExpireToken lets a token hold for periodMs from now and returns its expiry. A negative period removes it.
func (c *Controller) ExpireToken(mac []byte, by string, periodMs int64) (int64, *Error) {
	if _, refusal := c.tokenSecret(); refusal != nil {
		return 0, refusal
	}
	t, now := c.tokenWith(mac), c.o.Now().UnixMilli()
	expiry := now
	_, err := c.update(func(i *metadata.Image, _ record.Offset) ([]stored.Message, error) {
		if t != nil {
			t = i.DelegationToken(t.TokenID)
		}
		switch {
		case t == nil:
			return nil, kerr.DelegationTokenNotFound
		case t.Owner != by && !slices.Contains(t.Renewers, by):
			return nil, kerr.DelegationTokenOwnerMismatch
		case periodMs < 0:
			return []stored.Message{&stored.RemoveDelegationTokenRecord{TokenID: t.TokenID}}, nil
		case expired(t, now):
			return nil, kerr.DelegationTokenExpired
		}
		next := *t
		expiry = min(t.MaxTimestamp, later(now, periodMs))
		next.ExpirationTimestamp = expiry
		return []stored.Message{&next}, nil
	})
	if err != nil {
		return 0, asError(err)
	}
	return expiry, nil
}

// RemoveExpiredTokens removes the tokens whose time is up.
func (c *Controller) RemoveExpiredTokens() (err error) {
	now := c.o.Now().UnixMilli()
	for more := !c.o.ReadOnly; more && err == nil; {
		_, err = c.update(func(i *metadata.Image, _ record.Offset) (out []stored.Message, _ error) {
			for t := range i.DelegationTokens() {
				if expired(t, now) && len(out) < maxRecordsPerOperation {
					out = append(out, &stored.RemoveDelegationTokenRecord{TokenID: t.TokenID})
				}
			}
			more = len(out) == maxRecordsPerOperation
			return out, nil
		})
	}
	return err
}

func (c *Controller) tokenSecret() (string, *Error) {
	secret := c.o.Config.Layers().String("delegation.token.secret.key")
	if secret == "" {
		return "", &Error{Code: kerr.DelegationTokenAuthDisabled}
	}
	if _, known := stored.WrittenVersion(&Token{}, c.o.Store.Image().MetadataVersion()); !known {
		return "", &Error{Code: kerr.UnsupportedVersion}
	}
	return secret, nil
}

// tokenWith tries every token, for no record holds an HMAC; so it is not called within an update.
func (c *Controller) tokenWith(mac []byte) *Token {
	secret, refusal := c.tokenSecret()
	for t := range c.o.Store.Image().DelegationTokens() {
		if refusal == nil && hmac.Equal(mac, metadata.TokenHMAC(secret, t.TokenID)) {
			return t
		}
	}
	return nil
}

func (c *Controller) tokenPeriodMs() int64 {
	return c.o.Config.Layers().Int64("delegation.token.expiry.time.ms")
}

func expired(t *Token, nowMs int64) bool { return min(t.ExpirationTimestamp, t.MaxTimestamp) < nowMs }

// later adds without overflow.
func later(nowMs, byMs int64) int64 { return nowMs + min(byMs, math.MaxInt64-nowMs) }

// atMost takes 0 and less for the limit.
func atMost(asked, limit int64) int64 {
	if asked <= 0 {
		return limit
	}
	return min(asked, limit)
}
