package node

import (
	"strconv"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/replica"
	sharegroup "github.com/samsalog/samsa/internal/share"
	sharestate "github.com/samsalog/samsa/internal/share/coordinator"
	"github.com/samsalog/samsa/internal/share/deadletter"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// startShareState makes the coordinator that keeps the state of share partitions.
func (n *Node) startShareState() {
	n.shareState = sharestate.NewService(sharestate.Options{
		Config:      func() sharestate.Settings { return shareStateSettings(n.current()) },
		Topic:       func() (sharestate.Topic, bool) { return shareStateTopic(n.store.Image()) },
		CreateTopic: n.createShareStateTopic,
		Exists: func(topic record.UUID, partition int32) bool {
			t := n.store.Image().Topics.ByID(topic)
			return t != nil && partition >= 0 && int(partition) < len(t.Partitions)
		},
		DeleteRecords:   n.deleteShareRecords,
		CommitTimeout:   n.current().Duration("share.coordinator.write.timeout.ms"),
		LoadBufferBytes: n.current().Int("share.coordinator.load.buffer.size"),
		AppendError:     coordinatorError, Now: n.now, Logger: n.room("share"),
	})
	n.undos = append(n.undos, n.shareState.Close)
}

// persister reaches the share coordinators.
func (n *Node) persister() sharegroup.Persister {
	if n.member != nil {
		return sharestate.Router{Here: n.shareState, Brokers: n.brokers}
	}
	return n.shareState
}

// deleteShareRecords raises the log start of a partition of the state topic.
func (n *Node) deleteShareRecords(partition int32, before record.Offset) error {
	p, err := n.replicas.Partition(sharestate.StateTopic, partition)
	if err != nil {
		return err
	}
	_, err = p.DeleteRecords(before)
	return err
}

func shareStateSettings(l config.Layers) sharestate.Settings {
	return sharestate.Settings{
		UpdatesPerSnapshot: l.Int("share.coordinator.snapshot.update.records.per.snapshot"),
		ColdInterval:       l.Duration("share.coordinator.cold.partition.snapshot.interval.ms"),
		PruneInterval:      l.Duration("share.coordinator.state.topic.prune.interval.ms"),
		Codec:              record.Codec(l.Int("share.coordinator.state.topic.compression.codec")),
	}
}

func shareStateTopic(i *metadata.Image) (sharestate.Topic, bool) {
	t := i.Topics.ByName(sharestate.StateTopic)
	if t == nil {
		return sharestate.Topic{}, false
	}
	return sharestate.Topic{ID: t.ID, Partitions: int32(len(t.Partitions))}, true
}

// createShareStateTopic makes the topic that share groups keep their state in, with the settings that Kafka gives it.
func (n *Node) createShareStateTopic() error {
	l := n.current()
	return n.createTopic(sharestate.StateTopic, int32(l.Int("share.coordinator.state.topic.num.partitions")), int16(l.Int("share.coordinator.state.topic.replication.factor")), map[string]string{
		"cleanup.policy":      "delete",
		"compression.type":    "producer",
		"min.insync.replicas": strconv.Itoa(l.Int("share.coordinator.state.topic.min.isr")),
		"retention.ms":        "-1",
		"segment.bytes":       strconv.Itoa(l.Int("share.coordinator.state.topic.segment.bytes")),
	})
}

// shareObserver tells the share coordinator of topics that are no more.
type shareObserver struct{ n *Node }

// Publish implements metadata.Publisher.
func (o shareObserver) Publish(d *metadata.Delta, _ *metadata.Image) {
	if len(d.DeletedTopics) == 0 {
		return
	}
	ids := make([]record.UUID, len(d.DeletedTopics))
	for i, t := range d.DeletedTopics {
		ids[i] = t.ID
	}
	o.n.shareState.TopicsDeleted(ids)
}

// startShareLeader makes the leader of share partitions, which keeps their state with the share coordinator.
func (n *Node) startShareLeader() {
	n.letters = n.deadLetters()
	n.share = sharegroup.NewManager(sharegroup.Options{
		Persister: n.persister(), DeadLetters: n.letters,
		Settings:    func(id string) sharegroup.Settings { return shareSettings(n.current(), n.store.Image(), id) },
		MaxSessions: n.current().Int("group.share.max.share.sessions"), Now: n.now, Logger: n.room("share"),
	})
	n.undos = append(n.undos, n.share.Close)
}

// shareSettings are what holds for one share group.
func shareSettings(l config.Layers, i *metadata.Image, id string) sharegroup.Settings {
	own := i.Config(metadata.ConfigResource{Type: metadata.GroupResource, Name: id})
	return sharegroup.Settings{
		DeliveryLimit: l.GroupInt("share.delivery.count.limit", own),
		RecordLocks:   l.GroupInt("share.partition.max.record.locks", own),
		LockDuration:  time.Duration(l.GroupInt("share.record.lock.duration.ms", own)) * time.Millisecond,
		Reset:         l.GroupString("share.auto.offset.reset", own),
		Committed:     l.GroupString("share.isolation.level", own) == "read_committed",
		Renew:         l.GroupBool("share.renew.acknowledge.enable", own),
		DeadLetters:   i.Features[metadata.ShareVersionFeature] >= deadLettersVersion && l.GroupString("errors.deadletterqueue.topic.name", own) != "",
	}
}

// deadLettersVersion is the level of share.version from which there are dead-letter queues (KIP-1191).
const deadLettersVersion = 2

// deadLetters makes the writer of dead-letter queues.
func (n *Node) deadLetters() *deadletter.Writer {
	o := deadletter.Options{
		Queue: func(group string) deadletter.Queue {
			l, own := n.current(), n.store.Image().Config(metadata.ConfigResource{Type: metadata.GroupResource, Name: group})
			return deadletter.Queue{
				Topic:  l.GroupString("errors.deadletterqueue.topic.name", own),
				Copy:   l.GroupBool("errors.deadletterqueue.copy.record.enable", own),
				Prefix: l.String("errors.deadletterqueue.topic.name.prefix"),
				Create: l.Bool("errors.deadletterqueue.auto.create.topics.enable"),
			}
		},
		Topic: func(name string) (deadletter.Topic, bool) {
			i := n.store.Image()
			t := i.Topics.ByName(name)
			if t == nil {
				return deadletter.Topic{}, false
			}
			own := i.Config(metadata.ConfigResource{Type: metadata.TopicResource, Name: name})
			return deadletter.Topic{
				Partitions: int32(len(t.Partitions)), Enabled: n.current().TopicBool("errors.deadletterqueue.group.enable", own),
				MaxBatchBytes: n.current().TopicConfig(own).MaxMessageBytes,
			}, true
		},
		Create: func(name string) error {
			return n.createTopic(name, -1, -1, deadletter.CreatedConfigs())
		},
		Partition: func(topic string, partition int32) (*replica.Partition, error) {
			if n.readOnly {
				return nil, controller.ReadOnly()
			}
			return n.replicas.Partition(topic, partition)
		},
		Now: n.now, Logger: n.room("share"),
	}
	if n.member != nil {
		o.Produce = n.brokers.Produce
	}
	return deadletter.NewWriter(o)
}

// clientGone ends what belongs to a connection.
func (n *Node) clientGone(c *wire.Client) { n.share.Disconnected(c) }
