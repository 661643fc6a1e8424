package handler

import (
	"context"
	"time"

	"github.com/samsalog/samsa/internal/wire"
)

// replicaWait is how one request waits for followers: all its partitions share its timeout.
type replicaWait struct {
	ctx      context.Context
	r        *wire.Request
	millis   int32
	deadline time.Time // zero until it has had to wait
}

// wait is a replica.Waiter.
func (w *replicaWait) wait(news <-chan struct{}) bool {
	if w.deadline.IsZero() {
		w.deadline = time.Now().Add(time.Duration(w.millis) * time.Millisecond)
	}
	return w.r.Wait(w.ctx, news, time.Until(w.deadline))
}
