package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
)

// host starts the partitions and the coordinators that live on them.
func (n *Node) host(context.Context) error {
	n.replicas = replica.New(replica.Options{
		NodeID: n.nodeID(), Dirs: n.dirs, Logger: n.room("replica"),
		Config: func(overrides map[string]string) storage.Config { return n.current().TopicConfig(overrides) },
		Assign: n.assign, Cluster: n.replication(),
	})
	n.undos = append(n.undos, n.replicas.Close)
	n.startCoordinators()
	n.startShareLeader()
	n.replicas.Observe(coordinatorObserver{n})
	n.replicas.Observe(n.share)
	n.replicas.Start(n.store.Image())
	n.store.Subscribe(n.replicas)
	n.store.Subscribe(n.groups)
	n.store.Subscribe(shareObserver{n})
	n.dirs.Start()
	n.startScrub()
	return nil
}

// loadLogs opens all partitions that the image knows; others are set aside as strays.
func (n *Node) loadLogs(ctx context.Context) error {
	image, node := n.store.Image(), n.nodeID()
	l := n.layers(image)
	var configs sync.Map // by topic id: a topic has many partitions, and working its settings out takes longer than opening one
	return n.dirs.Load(ctx, func(tp record.TopicPartition, id record.UUID) (storage.Config, bool) {
		if !hosts(node, image.Topics.ByID(id), tp) {
			return storage.Config{}, false
		}
		c, ok := configs.Load(id)
		if !ok {
			c = l.TopicConfig(image.Config(metadata.ConfigResource{Type: metadata.TopicResource, Name: tp.Topic}))
			configs.Store(id, c)
		}
		return c.(storage.Config), true
	})
}

// highWatermark is that of a partition; false if its leader does not tell.
func (n *Node) highWatermark(tp record.TopicPartition) (record.Offset, bool) {
	p, err := n.replicas.Partition(tp.Topic, tp.Partition)
	if err != nil || p.CheckLeads() != nil {
		if n.member != nil {
			return n.brokers.HighWatermark(tp)
		}
		return 0, false
	}
	log := p.Log()
	if log == nil {
		return 0, false
	}
	return log.HighWatermark(), true
}

// assign records in the metadata which directories new replicas were placed in.
func (n *Node) assign(ctx context.Context, placed []replica.Placement) error {
	if n.member != nil {
		return n.member.AssignDirectories(ctx, placed)
	}
	out := make([]controller.Placement, len(placed))
	for i, p := range placed {
		out[i] = controller.Placement(p)
	}
	return n.ctl.AssignDirectories(out)
}

// producerExpiry is how long an idle producer is remembered on a partition.
func (n *Node) producerExpiry() time.Duration {
	return n.current().Duration("producer.id.expiration.ms")
}

// observeLog turns what happens to a log into a line; a warning if somebody should look into it.
func (n *Node) observeLog(e storage.Event) {
	if e.Kind == storage.DamageKept {
		n.damage.LoadOrStore(e.TopicPartition, e.From)
	}
	worrying := []storage.EventKind{storage.DamageKept, storage.SegmentsDropped, storage.RetentionHeld, storage.EpochsRebuilt, storage.TopicIDRestored}
	if slices.Contains(worrying, e.Kind) || e.Unit != 0 {
		n.log.Warn(e.String())
		return
	}
	n.log.Info(e.String())
}

// topicID is the id of the topic that has the partition on this node, zero if none has.
func (n *Node) topicID(tp record.TopicPartition) record.UUID {
	t := n.store.Image().Topics.ByName(tp.Topic)
	if !hosts(n.nodeID(), t, tp) {
		return record.UUID{}
	}
	return t.ID
}

// hosts reports whether tp is a partition of t, which may be nil, with a replica on node.
func hosts(node int32, t *metadata.Topic, tp record.TopicPartition) bool {
	return t != nil && t.Name == tp.Topic && int(tp.Partition) < len(t.Partitions) && slices.Contains(t.Partitions[tp.Partition].Replicas, node)
}

// CreateTopic makes a topic unless it exists.
func (n *Node) CreateTopic(name string, partitions int32, configs map[string]string) error {
	return n.createTopic(name, partitions, 1, configs)
}

func (n *Node) createTopic(name string, partitions int32, replicas int16, configs map[string]string) error {
	if n.member != nil {
		return n.member.CreateTopic(name, partitions, replicas, configs)
	}
	_, err := n.ctl.CreateTopic(name, partitions, replicas, configs)
	return err
}

// Expire does now what is otherwise done every few minutes, for a clock that has jumped: transactions time out, and committed
// offsets, transactional ids, records and delegation tokens reach the end of their retention.
func (n *Node) Expire(ctx context.Context) error {
	if n.stopping.Load() {
		return nil
	}
	err := errors.Join(n.txns.Expire(ctx), n.groups.Expire(), n.dirs.Retain())
	if n.ctl != nil {
		err = errors.Join(err, n.ctl.RemoveExpiredTokens())
	}
	return err
}
