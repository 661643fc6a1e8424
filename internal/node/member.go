package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/samsalog/samsa/internal/cluster"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/logdir"
)

// ErrNotJoined is a broker whose directories are empty. They are not formatted unasked: they may be disks that are not mounted.
var ErrNotJoined = errors.New("with process.roles=broker the log directories must be formatted for the cluster first")

// isMember tells whether the controllers are elsewhere. A read-only node never talks to them.
func (n *Node) isMember() bool { return n.layers(nil).BrokerOnly() && !n.readOnly }

// follow returns when the image is the cluster's present one.
func (n *Node) follow(ctx context.Context) error {
	o, err := n.metadataOptions()
	if err != nil {
		return err
	}
	if n.follower, err = metadata.Follow(o); err != nil {
		return err
	}
	n.store = n.follower.Store
	n.undos = append(n.undos, func() { _ = n.store.Close() })
	l := n.current()
	if _, err := toControllers(l); err != nil {
		return err
	}
	n.observer = cluster.Observe(cluster.ObserverOptions{
		Metadata: n.follower, NodeID: l.NodeID, Controllers: l.Controllers(), Dialer: func() (*peer.Dialer, error) { return toControllers(n.current()) },
		Timeout: l.Duration("controller.quorum.fetch.timeout.ms"), MaxBytes: int32(l.Int("controller.quorum.fetch.max.bytes")),
		Failed: n.fail, Logger: n.room("cluster"),
	})
	ctx, cancel := context.WithTimeout(ctx, l.Duration("initial.broker.registration.timeout.ms"))
	defer cancel()
	if err := n.observer.CatchUp(ctx); err != nil {
		return err
	}
	if n.store.Image().MetadataVersion() < metadata.DirectoriesVersion {
		return errors.New("joining a cluster needs metadata.version 3.7-IV2 or later: raise it with kafka-features first")
	}
	_, err = toBrokers(n.current())
	return cmp.Or(err, n.acceptACLs(n.store.Image()))
}

func toControllers(l config.Layers) (*peer.Dialer, error) {
	return dialer(l, listeners(l).ToControllers, "sasl.mechanism.controller.protocol")
}

func toBrokers(l config.Layers) (*peer.Dialer, error) {
	ls := listeners(l)
	at := slices.IndexFunc(ls.Bind, func(e config.Endpoint) bool { return e.Name == ls.InterBroker })
	return dialer(l, ls.Bind[at], "sasl.mechanism.inter.broker.protocol")
}

// listeners are those of the static settings, which were checked when they were loaded.
func listeners(l config.Layers) config.Listeners {
	ls, _ := layers(l.Static, nil).Listeners("localhost")
	return ls
}

func dialer(l config.Layers, e config.Endpoint, mechanismKey string) (*peer.Dialer, error) {
	d, err := peer.BrokerDialer(l, e, l.String(mechanismKey))
	if err != nil && e.HasSASL() {
		err = fmt.Errorf("with %s=%s: %w", mechanismKey, l.String(mechanismKey), err)
	}
	if err != nil {
		return nil, fmt.Errorf("connecting to listener %s of other nodes: %w", e.Name, err)
	}
	return d, nil
}

// checkWays reads the keys and logins for other nodes.
func (n *Node) checkWays(context.Context) error {
	if !n.isMember() {
		return nil
	}
	l := n.layers(n.storedImage())
	_, controllers := toControllers(l)
	_, brokers := toBrokers(l)
	return errors.Join(controllers, brokers)
}

// join registers the broker, which is fenced at first.
func (n *Node) join(ctx context.Context) error {
	self, err := n.registration()
	if err != nil {
		return err
	}
	l := n.current()
	ctx, cancel := context.WithTimeout(ctx, l.Duration("initial.broker.registration.timeout.ms"))
	defer cancel()
	n.member, err = n.observer.Join(ctx, cluster.MemberOptions{
		Self: self, PreviousEpoch: n.dirs.PreviousBrokerEpoch(), Directories: n.directoryStates(),
		HeartbeatInterval: l.Duration("broker.heartbeat.interval.ms"), SessionTimeout: l.Duration("broker.session.timeout.ms"),
		RequestTimeout: l.Duration("request.timeout.ms"), DirFailureTimeout: l.Duration("log.dir.failure.timeout.ms"),
	})
	if err == nil {
		n.epoch.Store(n.member.Epoch())
	}
	return err
}

// directoryStates returns what heartbeats tell of the directories that work now. It touches no disk.
func (n *Node) directoryStates() func() (offline, cordoned []record.UUID) {
	registered := slices.DeleteFunc(n.dirs.Dirs(), func(d logdir.DirInfo) bool { return d.Err != nil })
	return func() (offline, cordoned []record.UUID) {
		online := n.dirs.DirIDs()
		for _, d := range registered {
			if !slices.Contains(online, d.ID) {
				offline = append(offline, d.ID)
			} else if n.cordoned(d.Path) {
				cordoned = append(cordoned, d.ID)
			}
		}
		return offline, cordoned
	}
}

// whileHeld makes one step of several that read the image and then subscribe to its changes, and must miss none in between.
func (n *Node) whileHeld(steps ...step) step {
	return func(ctx context.Context) error {
		n.follower.Hold()
		for _, step := range steps {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return n.follower.Resume()
	}
}

// reach opens the way to the other brokers.
func (n *Node) reach(context.Context) error {
	n.brokers = n.member.Brokers(listeners(n.current()).InterBroker, func() (*peer.Dialer, error) { return toBrokers(n.current()) })
	return nil
}

func (n *Node) unfence(ctx context.Context) error { return n.member.Unfence(ctx) }

// replication is nil on a single node.
func (n *Node) replication() *replica.Cluster {
	if n.member == nil {
		return nil
	}
	return &replica.Cluster{
		BrokerEpoch: n.member.Epoch(), Image: n.store.Image, Settings: func() replica.Settings { return replicaSettings(n.current()) },
		Line: n.brokers.Line, AlterPartition: n.member.AlterPartition, Advanced: n.advanced,
		TakeDamage: func(tp record.TopicPartition) (record.Offset, bool) {
			from, _ := n.damage.LoadAndDelete(tp)
			offset, ok := from.(record.Offset)
			return offset, ok
		},
	}
}

func replicaSettings(l config.Layers) replica.Settings {
	rate := func(key string) float64 {
		if !l.Has(key) {
			return math.Inf(1)
		}
		return float64(l.Int64(key))
	}
	return replica.Settings{
		MaxLag: l.Duration("replica.lag.time.max.ms"), Fetchers: l.Int("num.replica.fetchers"),
		FetchWait: l.Duration("replica.fetch.wait.max.ms"), FetchBackoff: l.Duration("replica.fetch.backoff.ms"), FetchTimeout: l.Duration("replica.socket.timeout.ms"),
		MinBytes: int32(l.Int("replica.fetch.min.bytes")), PartitionBytes: int32(l.Int("replica.fetch.max.bytes")), MaxBytes: int32(l.Int("replica.fetch.response.max.bytes")),
		LeaderRate: rate("leader.replication.throttled.rate"), FollowerRate: rate("follower.replication.throttled.rate"),
		RateWindow: window(l.Int("replication.quota.window.num"), l.Int("replication.quota.window.size.seconds")),
		RackAware:  l.String("replica.selector.class") == config.RackAwareSelector,
	}
}

// leave hands the partitions over, in at most two thirds of the time that the stop has, and lets go of the cluster.
func (n *Node) leave(ctx context.Context) {
	defer n.disown()
	if n.member == nil || !n.current().Bool("controlled.shutdown.enable") {
		return
	}
	patience := 5 * time.Minute // Kafka's
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/3*2)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := n.member.Leave(ctx); err != nil {
		n.log.Warn("the controller has not confirmed the handover; partitions that are still led here get new leaders when the session ends", "err", err)
	}
}

// disown ends all talk with the cluster. No change of the metadata comes after it.
func (n *Node) disown() {
	if n.observer != nil {
		n.observer.Close()
	}
	if n.member != nil {
		n.member.Close()
	}
	if n.brokers != nil {
		n.brokers.Close()
	}
}
