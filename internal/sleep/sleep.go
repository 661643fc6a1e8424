package sleep

import (
	"context"
	"time"
)

// For waits for d; false if ctx has ended first.
func For(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
