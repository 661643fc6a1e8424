package handler

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/wire"
)

// dealsInTokens tells whether a client has shown who it is, and not by a token: that one would never end (KIP-48).
func dealsInTokens(c *wire.Client) bool {
	return c.Proof == wire.ByLogin || c.Proof == wire.ByCertificate && c.Principal != wire.Anonymous
}

func (h *Handler) tokenSecret() string { return h.deps.Config().String("delegation.token.secret.key") }

// createDelegationToken (38) makes a token for the client, or for whom it names (KIP-373).
func (h *Handler) createDelegationToken(ctx context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.CreateDelegationTokenRequest)
	resp := &kmsg.CreateDelegationTokenResponse{IssueTimestamp: -1, ExpiryTimestamp: -1, MaxTimestamp: -1}
	requester, named := r.Client.Principal, req.OwnerPrincipalName != nil && *req.OwnerPrincipalName != ""
	typeless := named && req.OwnerPrincipalType == nil // Kafka trips over it, and forgets who asked
	if typeless {
		requester = wire.Anonymous
	}
	resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName, _ = strings.Cut(requester, ":")
	resp.PrincipalType, resp.PrincipalName, _ = strings.Cut(requester, ":")
	if named && !typeless {
		resp.PrincipalType, resp.PrincipalName = *req.OwnerPrincipalType, *req.OwnerPrincipalName
	}
	owner := resp.PrincipalType + ":" + resp.PrincipalName
	renewers, areUsers := renewersOf(req)
	switch {
	case typeless:
		resp.ErrorCode = kerr.UnknownServerError.Code
	case !dealsInTokens(r.Client):
		resp.ErrorCode = kerr.DelegationTokenRequestNotAllowed.Code
	case owner != requester && !h.may(r, acl.CreateTokens, acl.User, owner):
		resp.ErrorCode = kerr.DelegationTokenAuthorizationFailed.Code
	case !areUsers:
		resp.ErrorCode = kerr.InvalidPrincipalType.Code
	case h.deps.Cluster != nil:
		return h.forward(ctx, r)
	default:
		t, err := h.deps.Controller.CreateToken(owner, requester, renewers, req.MaxLifetimeMillis)
		if resp.ErrorCode, _ = err.Wire(); err != nil {
			t = &controller.Token{} // the controller's refusals have 0 for times
		} else {
			resp.TokenID, resp.HMAC = t.TokenID, metadata.TokenHMAC(h.tokenSecret(), t.TokenID)
		}
		resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = t.IssueTimestamp, t.ExpirationTimestamp, t.MaxTimestamp
	}
	return wire.Reply{Body: resp}
}

func renewersOf(req *kmsg.CreateDelegationTokenRequest) (renewers []string, areUsers bool) {
	for _, p := range req.Renewers {
		if p.PrincipalType != "User" {
			return nil, false
		}
		renewers = append(renewers, "User:"+p.PrincipalName)
	}
	return renewers, true
}

// renewDelegationToken (39) is for a token's owner and renewers.
func (h *Handler) renewDelegationToken(ctx context.Context, r *wire.Request) wire.Reply {
	if h.deps.Cluster != nil && dealsInTokens(r.Client) {
		return h.forward(ctx, r)
	}
	req := r.Body.(*kmsg.RenewDelegationTokenRequest)
	code, expiry := moveExpiry(r.Client, h.deps.Controller.RenewToken, req.HMAC, req.RenewTimeMillis)
	return wire.Reply{Body: &kmsg.RenewDelegationTokenResponse{ErrorCode: code, ExpiryTimestamp: expiry}}
}

// expireDelegationToken (40) is for the same.
func (h *Handler) expireDelegationToken(ctx context.Context, r *wire.Request) wire.Reply {
	if h.deps.Cluster != nil && dealsInTokens(r.Client) {
		return h.forward(ctx, r)
	}
	req := r.Body.(*kmsg.ExpireDelegationTokenRequest)
	code, expiry := moveExpiry(r.Client, h.deps.Controller.ExpireToken, req.HMAC, req.ExpiryPeriodMillis)
	return wire.Reply{Body: &kmsg.ExpireDelegationTokenResponse{ErrorCode: code, ExpiryTimestamp: expiry}}
}

func moveExpiry(c *wire.Client, move func([]byte, string, int64) (int64, *controller.Error), mac []byte, periodMs int64) (code int16, expiry int64) {
	if !dealsInTokens(c) {
		return kerr.DelegationTokenRequestNotAllowed.Code, -1
	}
	expiry, err := move(mac, c.Principal, periodMs)
	code, _ = err.Wire()
	return code, expiry
}

// describeDelegationToken (41) tells the tokens that the client has a part in or a right to, with their secrets.
func (h *Handler) describeDelegationToken(_ context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.DescribeDelegationTokenRequest)
	resp, secret := &kmsg.DescribeDelegationTokenResponse{}, h.tokenSecret()
	switch {
	case !dealsInTokens(r.Client):
		resp.ErrorCode = kerr.DelegationTokenRequestNotAllowed.Code
		return wire.Reply{Body: resp}
	case secret == "":
		resp.ErrorCode = kerr.DelegationTokenAuthDisabled.Code
		return wire.Reply{Body: resp}
	}
	asked := map[string]bool{}
	for _, p := range req.Owners {
		asked[p.PrincipalType+":"+p.PrincipalName] = true
	}
	for t := range h.deps.Metadata.Image().DelegationTokens() {
		parties := append([]string{t.Owner, t.Requester}, t.Renewers...)
		if req.Owners != nil && !slices.ContainsFunc(parties, func(p string) bool { return asked[p] }) {
			continue
		}
		if slices.Contains(parties, r.Client.Principal) || h.could(r, acl.Describe, acl.DelegationToken, t.TokenID) || h.could(r, acl.DescribeTokens, acl.User, t.Owner) {
			resp.TokenDetails = append(resp.TokenDetails, tokenDetail(t, secret))
		}
	}
	return wire.Reply{Body: resp}
}

func tokenDetail(t *controller.Token, secret string) kmsg.DescribeDelegationTokenResponseTokenDetail {
	d := kmsg.DescribeDelegationTokenResponseTokenDetail{
		TokenID: t.TokenID, HMAC: metadata.TokenHMAC(secret, t.TokenID),
		IssueTimestamp: t.IssueTimestamp, ExpiryTimestamp: t.ExpirationTimestamp, MaxTimestamp: t.MaxTimestamp,
	}
	d.PrincipalType, d.PrincipalName, _ = strings.Cut(t.Owner, ":")
	d.TokenRequesterPrincipalType, d.TokenRequesterPrincipalName, _ = strings.Cut(t.Requester, ":")
	for _, p := range t.Renewers {
		kind, name, _ := strings.Cut(p, ":")
		d.Renewers = append(d.Renewers, kmsg.DescribeDelegationTokenResponseTokenDetailRenewer{PrincipalType: kind, PrincipalName: name})
	}
	return d
}
