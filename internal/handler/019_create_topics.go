package handler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
)

// createTopics has the controller create topics.
func (h *Handler) createTopics(_ context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.CreateTopicsRequest)
	m := h.mutations(r, createTopicsStrict)
	resp := h.deps.Controller.CreateTopics(req, m.pay)
	if !req.ValidateOnly {
		var made []string
		for _, t := range resp.Topics {
			if t.ErrorCode == 0 {
				made = append(made, t.Topic)
			}
		}
		h.tellMade(r, "CreateTopics", made)
	}
	return wire.Reply{Body: resp, Throttle: m.wait}
}
