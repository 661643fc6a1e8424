package node

import (
	"context"
	"errors"
	"time"
)

// Shutdown stops the broker cleanly: a member of a cluster hands its partitions over, then
// no new connections, requests in hand are answered while ctx lasts, transactions whose
// end is decided get their markers, then logs are closed so that the next start trusts them. It returns what could not
// be written.
func (n *Node) Shutdown(ctx context.Context) error {
	n.stop.Do(func() {
		n.stopping.Store(true)
		n.leave(ctx)
		err := n.server.Shutdown(ctx)
		n.serving.Wait()
		if n.scrub != nil {
			n.scrub.Close()
		}
		n.settle(ctx)
		// The coordinators still append; they end before the logs do. Ends of transactions go through the groups.
		n.txns.Close()
		n.share.Close()
		n.shareState.Close()
		n.groups.Close()
		n.replicas.Close()
		if n.ctl != nil {
			err = errors.Join(err, n.ctl.Shutdown())
		}
		n.stopErr = errors.Join(err, n.dirs.Close(), n.store.Close())
		if n.release != nil {
			n.stopErr = errors.Join(n.stopErr, n.release())
		}
		if n.console != nil {
			n.stopErr = errors.Join(n.stopErr, n.console.Close(ctx))
		}
		close(n.done)
	})
	<-n.done
	return n.stopErr
}

// settleFor is how long a stop waits for partitions that do not take the end of a transaction: one whose directory is
// offline never does.
const settleFor = 2 * time.Second

// settle lets transactions end that are decided.
func (n *Node) settle(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, settleFor)
	defer cancel()
	n.txns.Settle(ctx)
}

// Disconnect ends listeners and connections at once. When it returns, no client hears of anything more.
func (n *Node) Disconnect() {
	over, cancel := context.WithCancel(context.Background())
	cancel()
	_ = n.server.Shutdown(over) // it says that it could not wait
	n.serving.Wait()
}
