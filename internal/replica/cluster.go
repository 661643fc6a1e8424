package replica

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/quota"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/logdir"
)

// Cluster is what replicas need where there are other brokers.
type Cluster struct {
	// BrokerEpoch is that of this node's registration.
	BrokerEpoch int64
	Image       func() *metadata.Image
	// Settings is asked at the start, and whenever a broker's settings change.
	Settings func() Settings
	// Line returns a new connection to a broker.
	Line func(broker int32) Line
	// AlterPartition asks the controller; an error is one of the whole request.
	AlterPartition func(context.Context, []kmsg.AlterPartitionRequestTopic) (*kmsg.AlterPartitionResponse, error)
	// TakeDamage returns, once, the first offset of a log that the start could not read.
	TakeDamage func(record.TopicPartition) (record.Offset, bool)
	// Advanced hears that the high watermark of a partition that is led here has moved. It must not block.
	Advanced func(record.TopicPartition)
}

// Line is a connection that is made when it is needed, also after Close. The bytes of a response are lent until the next call.
type Line interface {
	Ask(ctx context.Context, req kmsg.Request) (kmsg.Response, error)
	Close()
}

// Settings are the broker's for replication.
type Settings struct {
	// MaxLag is how long a follower may be behind and stay in sync.
	MaxLag time.Duration
	// Fetchers is the number of connections to each leader.
	Fetchers                              int
	FetchWait, FetchBackoff, FetchTimeout time.Duration
	MinBytes, PartitionBytes, MaxBytes    int32
	// LeaderRate and FollowerRate bound throttled replicas, in bytes a second over RateWindow.
	LeaderRate, FollowerRate float64
	RateWindow               quota.Window
	// RackAware points consumers to a replica in their rack.
	RackAware bool
}

// replication is what the partitions of a member of a cluster share.
type replication struct {
	Cluster
	node     int32
	dirs     *logdir.Manager
	logger   *slog.Logger
	settings atomic.Pointer[Settings]
	// spawn runs a goroutine until the Manager is closed.
	spawn func(func(context.Context))

	proposals        proposals
	sending, copying throttle
	shrinks, expands atomic.Int64
	// fetchers is guarded by Manager.hosting.
	fetchers map[fetcherID]*fetcher
}

func (m *Manager) replicate(ctx context.Context) {
	c := &replication{
		Cluster: *m.o.Cluster, node: m.o.NodeID, dirs: m.o.Dirs, logger: m.o.Logger, fetchers: map[fetcherID]*fetcher{},
		spawn: func(f func(context.Context)) { m.stopped.Go(func() { f(ctx) }) },
	}
	c.settings.Store(new(c.Settings()))
	c.proposals.added = make(chan struct{}, 1)
	m.cluster = c
	c.spawn(c.sendProposals)
	c.spawn(func(ctx context.Context) {
		for sleep.For(ctx, min(max(c.settings.Load().MaxLag/2, shortestPause), time.Second)) {
			now := time.Now()
			m.All(func(p *Partition) { p.review(now) })
		}
	})
}

// notify leaves a notice in a channel with room for one.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// partitionID names a partition as brokers do among themselves.
type partitionID struct {
	topic  record.UUID
	number int32
}

func (p *Partition) id() partitionID { return partitionID{p.topicID, p.tp.Partition} }
