package secure

import (
	"encoding/base64"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/samsalog/samsa/test/internal/rig"
)

func TestLifeOfAToken(t *testing.T) {
	t.Parallel()
	b := start(t, "SASL_PLAINTEXT", map[string]string{
		"delegation.token.secret.key": "s", "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin",
	})
	ask := func(who kgo.Opt, req kmsg.Request) kmsg.Response { return rig.Ask(t, rig.ClientOf(t, b, who), req) }
	create := func(who kgo.Opt, owner string, want int16) *kmsg.CreateDelegationTokenResponse {
		resp := ask(who, &kmsg.CreateDelegationTokenRequest{Version: 3, OwnerPrincipalType: new("User"), OwnerPrincipalName: &owner}).(*kmsg.CreateDelegationTokenResponse)
		if resp.ErrorCode != want {
			t.Fatalf("a token for %.20s: code %d, want %d", owner, resp.ErrorCode, want)
		}
		return resp
	}
	seenBy := func(user string) int {
		return len(ask(as(user), &kmsg.DescribeDelegationTokenRequest{Version: 3}).(*kmsg.DescribeDelegationTokenResponse).TokenDetails)
	}
	create(as("bob"), "alice", kerr.DelegationTokenAuthorizationFailed.Code)
	create(as("admin"), strings.Repeat("a", math.MaxInt16), kerr.UnknownServerError.Code)
	token := create(as("admin"), "alice", 0)
	b.PowerCut()
	holder := kgo.SASL(scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(token.HMAC), IsToken: true}.AsSha256Mechanism())
	countsAs(t, b, "alice", holder)
	create(holder, "alice", kerr.DelegationTokenRequestNotAllowed.Code)
	if resp := ask(as("admin"), &kmsg.RenewDelegationTokenRequest{Version: 2, HMAC: token.HMAC}).(*kmsg.RenewDelegationTokenResponse); resp.ErrorCode != kerr.DelegationTokenOwnerMismatch.Code {
		t.Error("renewed by its requester:", resp)
	}
	forever := &kmsg.ExpireDelegationTokenRequest{Version: 2, HMAC: token.HMAC, ExpiryPeriodMillis: math.MaxInt64}
	if resp := ask(as("alice"), forever).(*kmsg.ExpireDelegationTokenResponse); resp.ExpiryTimestamp != token.MaxTimestamp {
		t.Error("not its longest life:", resp)
	}
	if b.Advance(6 * 24 * time.Hour); seenBy("alice") != 1 || seenBy("bob") != 0 {
		t.Error("alice must see it, and bob not")
	}
	if b.Advance(2 * 24 * time.Hour); seenBy("alice") != 0 {
		t.Error("it outlives its time")
	}
	countsAs(t, b, "", holder)
}

func TestExpiredTokensAreRemoved(t *testing.T) {
	t.Parallel()
	b := start(t, "SASL_PLAINTEXT", map[string]string{"delegation.token.secret.key": "s", "delegation.token.expiry.check.interval.ms": "5"})
	cl := rig.ClientOf(t, b, as("alice"))
	if resp := rig.Ask(t, cl, &kmsg.CreateDelegationTokenRequest{Version: 3, MaxLifetimeMillis: 1}).(*kmsg.CreateDelegationTokenResponse); resp.ErrorCode != 0 {
		t.Fatal(resp)
	}
	rig.Eventually(t, "the token is gone", func() bool {
		return len(rig.Ask(t, cl, &kmsg.DescribeDelegationTokenRequest{Version: 3}).(*kmsg.DescribeDelegationTokenResponse).TokenDetails) == 0
	})
}
