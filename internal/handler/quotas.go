package handler

import (
	"encoding/binary"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/quota"
	"github.com/samsalog/samsa/internal/wire"
)

// imageQuotas implements quota.Limits.
type imageQuotas struct{ *metadata.Image }

func (i imageQuotas) Of(entity map[string]*string) map[string]float64 { return i.ClientQuota(entity) }

// account is the one that pays for a request; nil if none does.
func (h *Handler) account(r *wire.Request) *quota.Account {
	if h.deps.Quotas == nil || r.BeforeLogin() {
		return nil
	}
	image := h.deps.Metadata.Image()
	if !image.HasClientQuotas() || h.fromBroker(r) {
		return nil
	}
	_, user, _ := strings.Cut(r.Client.Principal, ":")
	return h.deps.Quotas.Account(imageQuotas{image}, user, r.ClientID)
}

// fromBroker reports whether a request is one that brokers send each other, by a client with the right to.
func (h *Handler) fromBroker(r *wire.Request) bool {
	fetch, ok := r.Body.(*kmsg.FetchRequest)
	claimed := ok && fetchingReplica(r.Version, fetch) >= 0 || r.Key == kmsg.WriteTxnMarkers.Int16()
	return claimed && h.could(r, acl.ClusterAction, acl.Cluster, acl.ClusterName)
}

// throttle charges for a request, and has its reply say how long the client must wait.
func (h *Handler) throttle(r *wire.Request, reply *wire.Reply) {
	if r.Key != kmsg.Fetch.Int16() { // see chargeFetch
		reply.Throttle = max(reply.Throttle, charge(h.account(r), r, reply))
	}
	if reply.Throttle == 0 {
		return
	}
	ms := reply.Throttle.Milliseconds()
	if body, ok := reply.Body.(kmsg.SetThrottleResponse); ok {
		body.SetThrottle(int32(ms))
	} else if len(reply.Pieces) > 0 {
		binary.BigEndian.PutUint32(reply.Pieces[0].Bytes, uint32(ms)) // the first field of both kinds of fetch
	}
	r.Complain("throttled", "a client is over a quota and has to wait", "principal", clip(r.Client.Principal), "api", kmsg.NameForKey(r.Key), "wait", reply.Throttle)
}

func charge(a *quota.Account, r *wire.Request, reply *wire.Reply) (wait time.Duration) {
	if a == nil {
		return 0
	}
	now := time.Now()
	switch req := r.Body.(type) {
	case *kmsg.ShareFetchRequest:
		// Its records are sent all the same: they are locked for this member, and count as delivered.
		bytes := 0
		for i := range reply.Pieces {
			bytes += len(reply.Pieces[i].Bytes) + reply.Pieces[i].Region.Length
		}
		wait = a.Charge(quota.Fetched, now, float64(bytes))
	case *kmsg.ProduceRequest:
		if wait = a.Charge(quota.Produced, now, float64(r.Bytes)); req.Acks == 0 {
			return wait
		}
	}
	return max(wait, chargeTime(a, r, now))
}

func chargeTime(a *quota.Account, r *wire.Request, now time.Time) time.Duration {
	return a.Charge(quota.Time, now, 100*r.Busy(now).Seconds())
}

// chargeFetch comes before the answer is made: a client that has to wait gets none of the results, and does not pay for them.
func chargeFetch(a *quota.Account, r *wire.Request, results []*fetchResult) time.Duration {
	if a == nil {
		return 0
	}
	now, bytes := time.Now(), 0.0
	for _, res := range results {
		bytes += float64(res.fetched.Region.Length)
	}
	wait := max(a.Charge(quota.Fetched, now, bytes), chargeTime(a, r, now))
	if wait > 0 && bytes > 0 {
		a.Charge(quota.Fetched, now, -bytes)
	}
	return wait
}

// The versions from which a client is refused for its controller_mutation_rate; older ones are served and wait (KIP-599).
const (
	createTopicsStrict     = 6
	createPartitionsStrict = 3
	deleteTopicsStrict     = 5
)

// mutations pays for the partitions that one request makes or deletes.
type mutations struct {
	account *quota.Account
	strict  bool
	wait    time.Duration
}

func (h *Handler) mutations(r *wire.Request, strictFrom int16) *mutations {
	return &mutations{account: h.account(r), strict: r.Version >= strictFrom}
}

// affords pays for a topic that is made on a client's behalf. One that is in debt is not told to wait: the topic is still missing.
func (h *Handler) affords(r *wire.Request, partitions int) bool {
	return h.mutations(r, 0).pay(partitions)
}

// pay is a controller.Budget. Only a client that is in debt already is refused, so that a topic of any size can be made.
func (m *mutations) pay(partitions int) bool {
	now := time.Now()
	if !m.strict {
		m.wait = m.account.Charge(quota.Mutations, now, float64(partitions))
		return true
	}
	if debt := m.account.Charge(quota.Mutations, now, 0); debt > 0 {
		m.wait = debt
		return false
	}
	m.account.Charge(quota.Mutations, now, float64(partitions))
	return true
}
