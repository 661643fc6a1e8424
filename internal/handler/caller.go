package handler

import (
	"context"
	"time"

	"github.com/samsalog/samsa/internal/group"
	"github.com/samsalog/samsa/internal/wire"
)

// caller is the client of a request as the group coordinator sees it.
func (h *Handler) caller(ctx context.Context, r *wire.Request) group.Caller {
	return group.Caller{
		ClientID:   r.ClientID,
		ClientHost: r.Client.Host,
		Rights:     h.rights(r),
		Affords:    func(partitions int) bool { return h.affords(r, partitions) },
		Wait:       func(done <-chan struct{}, timeout time.Duration) bool { return r.Wait(ctx, done, timeout) },
		Gone:       ctx.Done(),
	}
}
