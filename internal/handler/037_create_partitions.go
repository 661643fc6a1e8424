package handler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
)

// createPartitions has the controller add partitions to topics.
func (h *Handler) createPartitions(_ context.Context, r *wire.Request) wire.Reply {
	m := h.mutations(r, createPartitionsStrict)
	resp := h.deps.Controller.CreatePartitions(r.Body.(*kmsg.CreatePartitionsRequest), m.pay)
	return wire.Reply{Body: resp, Throttle: m.wait}
}
