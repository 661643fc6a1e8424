package handler

import (
	"context"
	"crypto/rand"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// Metrics of clients (KIP-714) go to a Java plugin. A Kafka without one does not list these two APIs, and yet answers them.

// pushEveryMs is the default of interval.ms.
const pushEveryMs = 300_000

// getTelemetrySubscriptions (71) gives a client its instance id, and asks for no metrics.
func (h *Handler) getTelemetrySubscriptions(_ context.Context, r *wire.Request) wire.Reply {
	resp := kmsg.NewPtrGetTelemetrySubscriptionsResponse()
	id := record.UUID(r.Body.(*kmsg.GetTelemetrySubscriptionsRequest).ClientInstanceID)
	if id.IsZero() {
		var err error
		id, err = record.NewUUID(rand.Reader)
		resp.ErrorCode = code(err)
	}
	resp.ClientInstanceID, resp.SubscriptionID = id, subscriptionOf(id)
	resp.AcceptedCompressionTypes = []int8{int8(record.Zstd), int8(record.LZ4), int8(record.Gzip), int8(record.Snappy)}
	resp.PushIntervalMillis, resp.DeltaTemporality = pushEveryMs, true
	resp.TelemetryMaxBytes = int32(h.deps.Config().Int("telemetry.max.bytes"))
	return wire.Reply{Body: resp}
}

// subscriptionOf needs no memory of clients.
func subscriptionOf(instance record.UUID) int32 { return int32(crc32.ChecksumIEEE(instance[:])) }

// pushTelemetry (72) checks what is pushed, and drops it unread.
func (h *Handler) pushTelemetry(_ context.Context, r *wire.Request) wire.Reply {
	req, resp := r.Body.(*kmsg.PushTelemetryRequest), kmsg.NewPtrPushTelemetryResponse()
	switch id := record.UUID(req.ClientInstanceID); {
	case id.IsZero():
		resp.ErrorCode = kerr.InvalidRequest.Code
	case req.SubscriptionID != subscriptionOf(id):
		resp.ErrorCode = kerr.UnknownSubscriptionID.Code
	case req.CompressionType < 0 || req.CompressionType > int8(record.Zstd):
		resp.ErrorCode = kerr.UnsupportedCompressionType.Code
	case len(req.Metrics) > h.deps.Config().Int("telemetry.max.bytes"):
		resp.ErrorCode = kerr.TelemetryTooLarge.Code
	}
	return wire.Reply{Body: resp}
}
