package node

import (
	"context"
	"time"
)

// sweepTokens removes expired delegation tokens now and then, for as long as clients are served.
func (n *Node) sweepTokens(context.Context) error {
	l := n.current()
	if l.String("delegation.token.secret.key") == "" {
		return nil
	}
	n.serving.Go(func() {
		for tick := time.Tick(l.Duration("delegation.token.expiry.check.interval.ms")); ; {
			select {
			case <-n.server.Stopping():
				return
			case <-tick:
			}
			if err := n.ctl.RemoveExpiredTokens(); err != nil {
				n.log.Warn("expired delegation tokens cannot be removed", "error", err)
			}
		}
	})
	return nil
}
