package handler

import (
	"cmp"
	"context"
	"crypto/rand"
	"hash/crc32"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// Metrics of clients (KIP-714) go to a Java plugin. A Kafka without one does not list these two APIs, and yet answers them.

const (
	// pushEvery is the default of interval.ms.
	pushEvery = 5 * time.Minute
	// mostInstances are remembered; then all are forgotten, which lets each come early once.
	mostInstances = 16384
)

// instances are the clients that have used these APIs.
type instances struct {
	mu   sync.Mutex
	byID map[record.UUID]instance
}

type instance struct {
	asked, pushed time.Time
	// mustAsk: its last push did not fit the subscription. ended: that was its very last.
	mustAsk, ended bool
}

// update has f answer for an instance, and change it.
func (s *instances) update(id record.UUID, f func(*instance) error) int16 {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.byID[id]
	err := f(&x)
	if s.byID == nil || len(s.byID) >= mostInstances {
		s.byID = map[record.UUID]instance{}
	}
	x.mustAsk = err == kerr.UnknownSubscriptionID || err == kerr.UnsupportedCompressionType
	s.byID[id] = x
	return code(err)
}

func (x *instance) ask(now time.Time) error {
	if !x.mustAsk && min(now.Sub(x.asked), now.Sub(x.pushed)) < pushEvery {
		return kerr.ThrottlingQuotaExceeded
	}
	x.asked = now
	return nil
}

func (x *instance) push(now time.Time, req *kmsg.PushTelemetryRequest, maxBytes int) error {
	switch {
	case x.ended || req.ClientInstanceID == [16]byte{}:
		return kerr.InvalidRequest
	case !req.Terminating && !x.asked.After(x.pushed) && now.Sub(x.pushed) < pushEvery:
		return kerr.ThrottlingQuotaExceeded
	}
	switch x.pushed, x.ended = now, req.Terminating; {
	case req.SubscriptionID != subscriptionOf(req.ClientInstanceID):
		return kerr.UnknownSubscriptionID
	case req.CompressionType < 0 || req.CompressionType > int8(record.Zstd):
		return kerr.UnsupportedCompressionType
	case len(req.Metrics) > maxBytes:
		return kerr.TelemetryTooLarge
	}
	return nil
}

// getTelemetrySubscriptions (71) gives a client its instance id, and asks for no metrics.
func (h *Handler) getTelemetrySubscriptions(_ context.Context, r *wire.Request) wire.Reply {
	resp := kmsg.NewPtrGetTelemetrySubscriptionsResponse()
	id := record.UUID(r.Body.(*kmsg.GetTelemetrySubscriptionsRequest).ClientInstanceID)
	if id.IsZero() {
		var err error
		id, err = record.NewUUID(rand.Reader)
		resp.ErrorCode = code(err)
	}
	resp.ErrorCode = cmp.Or(resp.ErrorCode, h.instances.update(id, func(x *instance) error { return x.ask(h.deps.Now()) }))
	if resp.ErrorCode != 0 {
		return wire.Reply{Body: resp}
	}
	resp.ClientInstanceID, resp.SubscriptionID = id, subscriptionOf(id)
	resp.AcceptedCompressionTypes = []int8{int8(record.Zstd), int8(record.LZ4), int8(record.Gzip), int8(record.Snappy)}
	resp.PushIntervalMillis, resp.DeltaTemporality = int32(pushEvery.Milliseconds()), true
	resp.TelemetryMaxBytes = int32(h.deps.Config().Int("telemetry.max.bytes"))
	return wire.Reply{Body: resp}
}

// subscriptionOf stays the same over a restart.
func subscriptionOf(instance record.UUID) int32 { return int32(crc32.ChecksumIEEE(instance[:])) }

// pushTelemetry (72) checks what is pushed, and drops it unread.
func (h *Handler) pushTelemetry(_ context.Context, r *wire.Request) wire.Reply {
	req, resp := r.Body.(*kmsg.PushTelemetryRequest), kmsg.NewPtrPushTelemetryResponse()
	maxBytes := h.deps.Config().Int("telemetry.max.bytes")
	resp.ErrorCode = h.instances.update(req.ClientInstanceID, func(x *instance) error { return x.push(h.deps.Now(), req, maxBytes) })
	return wire.Reply{Body: resp}
}
