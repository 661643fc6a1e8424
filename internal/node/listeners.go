package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/handler"
	"github.com/samsalog/samsa/internal/wire"
)

// bind opens the listeners. Nobody is accepted yet: who connects now waits in the backlog (NODE-1).
func (n *Node) bind(ctx context.Context) error {
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	ls, err := n.layers(n.store.Image()).Listeners(host)
	if err != nil {
		return err
	}
	var lc net.ListenConfig
	before := n.bound
	n.bound, n.listeners = nil, nil
	for i, d := range n.doors {
		e := d.Endpoint
		if before != nil {
			e.Port = int32(before[i].Addr().(*net.TCPAddr).Port)
		}
		l, err := lc.Listen(ctx, "tcp", net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))))
		if err != nil {
			return fmt.Errorf("listener %s: %w", e, err)
		}
		n.undos = append(n.undos, func() { _ = l.Close() })
		n.bound = append(n.bound, l)
		n.listeners = append(n.listeners, advertised(ls, d, l))
	}
	return nil
}

// unbind closes the listeners until the next bind, which takes the same ports. Clients are refused meanwhile, and so turn to
// other brokers at once.
func (n *Node) unbind(context.Context) (err error) {
	for _, l := range n.bound {
		err = errors.Join(err, l.Close())
	}
	return err
}

// advertised is a listener as clients see it; where the system chose the port, that port.
func advertised(ls config.Listeners, bind door, l net.Listener) *wire.Listener {
	at := &wire.Listener{Name: bind.Name, AdvertisedHost: bind.Host, AdvertisedPort: bind.Port, SASL: bind.logins}
	if bind.keys != nil {
		at.Keys = bind.keys
	}
	for _, a := range ls.Advertised {
		if a.Name == bind.Name {
			at.AdvertisedHost, at.AdvertisedPort = a.Host, a.Port
		}
	}
	if tcp, ok := l.Addr().(*net.TCPAddr); ok && at.AdvertisedPort == 0 {
		at.AdvertisedPort = int32(tcp.Port)
	}
	return at
}

// serve accepts clients on all listeners.
func (n *Node) serve(context.Context) error {
	l := n.current()
	n.quotas = newLedger(l)
	deps := handler.Deps{
		Config: n.current, CheckConfig: n.checkKeys, Metadata: n.store, Controller: n.ctl, Replicas: n.replicas, Groups: n.groups, LogDirs: n.dirs,
		Transactions: n.txns, CreateOffsetsTopic: n.createOffsetsTopic, CreateTransactionsTopic: n.createTransactionsTopic,
		Share: n.share, ShareState: n.shareState, CreateShareStateTopic: n.createShareStateTopic, Authorizer: n.authorizer,
		Logger: n.room("handler"), Levels: &n.levels, NodeID: n.nodeID(), ReadOnly: n.readOnly, Quotas: n.quotas,
	}
	if n.member != nil {
		deps.Cluster = n.member
	}
	n.server = wire.NewServer(wire.Options{
		Handler: handler.New(deps), Logger: n.room("wire"), Limits: n.limits(l), Gone: n.clientGone, Observe: n.requestObserver(),
		Send: wire.Send{KernelTLS: l.Bool("samsa.tls.kernel")},
	})
	n.limitConnections()
	n.undos = append(n.undos, n.Disconnect)
	for i, ln := range n.bound {
		at := n.listeners[i]
		n.serving.Go(func() {
			if err := n.server.Serve(ln, at); err != nil {
				n.fail(fmt.Errorf("listener %s: %w", at.Name, err))
			}
		})
		n.log.Info("serving Kafka clients", "listener", at.Name, "address", ln.Addr().String(), "advertised", net.JoinHostPort(at.AdvertisedHost, strconv.Itoa(int(at.AdvertisedPort))))
	}
	return nil
}

func (n *Node) limits(l config.Layers) wire.Limits {
	return wire.Limits{
		MaxRequestBytes: l.Int("socket.request.max.bytes"), IdleTimeout: l.Duration("connections.max.idle.ms"),
		MaxConnections:  n.descriptors().connections,
		QueuedBytes:     l.Int64("queued.max.request.bytes"),
		SendBufferBytes: socketBuffer(l, "socket.send.buffer.bytes"), ReceiveBufferBytes: socketBuffer(l, "socket.receive.buffer.bytes"),
		LoginTimeout: l.Duration("samsa.login.timeout.ms"), FailedLoginDelay: l.Duration("connection.failed.authentication.delay.ms"),
		MaxStrangers: n.maxStrangers(l),
	}
}

// maxStrangers leaves half of all connections to users, but lets a few log in at once.
func (n *Node) maxStrangers(l config.Layers) int {
	const few = 8
	return min(l.Int("samsa.login.max.connections"), max(min(l.Int("max.connections"), n.descriptors().connections)/2, few))
}

// socketBuffer is a socket buffer in bytes, 0 to leave it to the system: a buffer that was set does not grow, and one of
// Kafka's default size holds a tenth of a batch of 1 MiB, which then takes eight reads or writes, each with a wake-up.
func socketBuffer(l config.Layers, name string) int {
	if !l.IsSet(name) {
		return 0
	}
	return l.Int(name)
}
