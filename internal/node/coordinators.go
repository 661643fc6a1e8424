package node

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/replica"
	sharestate "github.com/samsalog/samsa/internal/share/coordinator"
	"github.com/samsalog/samsa/internal/txn"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
)

// coordinatorObserver makes this node the coordinator of the groups, transactional ids and share partitions whose partition it leads.
type coordinatorObserver struct{ n *Node }

// Elected implements replica.Observer.
func (o coordinatorObserver) Elected(p *replica.Partition) {
	switch tp := p.TopicPartition(); tp.Topic {
	case group.OffsetsTopic:
		o.n.groups.Elected(tp.Partition, replica.Term{Partition: p})
	case txn.TransactionsTopic:
		o.n.txns.Elected(tp.Partition, replica.Term{Partition: p})
	case sharestate.StateTopic:
		o.n.shareState.Elected(tp.Partition, replica.Term{Partition: p})
	}
}

// Resigned implements replica.Observer.
func (o coordinatorObserver) Resigned(tp record.TopicPartition) {
	switch tp.Topic {
	case group.OffsetsTopic:
		o.n.groups.Resigned(tp.Partition)
	case txn.TransactionsTopic:
		o.n.txns.Resigned(tp.Partition)
	case sharestate.StateTopic:
		o.n.shareState.Resigned(tp.Partition)
	}
}

// advanced tells a coordinator that followers have taken its records.
func (n *Node) advanced(tp record.TopicPartition) {
	switch tp.Topic {
	case group.OffsetsTopic:
		n.groups.Advanced(tp.Partition)
	case txn.TransactionsTopic:
		n.txns.Advanced(tp.Partition)
	case sharestate.StateTopic:
		n.shareState.Advanced(tp.Partition)
	}
}

// coordinatorError says what an error of a partition means to a coordinator's client (CoordinatorRuntime).
func coordinatorError(err error) error {
	switch {
	case errors.Is(err, replica.ErrNotEnoughReplicas), errors.Is(err, replica.ErrUnknownPartition):
		return coord.ErrNotAvailable
	default:
		return nil
	}
}

func groupSettings(l config.Layers, i *metadata.Image) group.Settings {
	policy := strings.ToUpper(l.String("group.consumer.migration.policy"))
	return group.Settings{
		ConsumerProtocol: i.Features[metadata.GroupVersionFeature] >= 1 &&
			slices.Contains(l.List("group.coordinator.rebalance.protocols"), "consumer"),
		StreamsProtocol: i.Features[metadata.StreamsVersionFeature] >= 1 &&
			slices.Contains(l.List("group.coordinator.rebalance.protocols"), "streams"),
		ShareProtocol:                 i.Features[metadata.ShareVersionFeature] >= 1,
		ShareMaxSize:                  l.Int("group.share.max.size"),
		StreamsMaxSize:                l.Int("group.streams.max.size"),
		ConsumerMaxSize:               l.Int("group.consumer.max.size"),
		ConsumerAssignors:             l.List("group.consumer.assignors"),
		Upgrade:                       policy == "BIDIRECTIONAL" || policy == "UPGRADE",
		Downgrade:                     policy == "BIDIRECTIONAL" || policy == "DOWNGRADE",
		MinSessionTimeout:             l.Duration("group.min.session.timeout.ms"),
		MaxSessionTimeout:             l.Duration("group.max.session.timeout.ms"),
		InitialRebalanceDelay:         l.Duration("group.initial.rebalance.delay.ms"),
		MaxSize:                       l.Int("group.max.size"),
		OffsetsRetention:              l.Minutes("offsets.retention.minutes"),
		OffsetsRetentionCheckInterval: l.Duration("offsets.retention.check.interval.ms"),
		OffsetMetadataMaxBytes:        l.Int("offset.metadata.max.bytes"),
		MetadataVersion:               i.MetadataVersion(),
		Codec:                         record.Codec(l.Int("offsets.topic.compression.codec")),
	}
}

// consumerConfig is what holds for one group of the consumer protocol.
func consumerConfig(l config.Layers, i *metadata.Image, id string) group.ConsumerConfig {
	own := i.Config(metadata.ConfigResource{Type: metadata.GroupResource, Name: id})
	return group.ConsumerConfig{
		SessionTimeout: l.GroupDuration("consumer.session.timeout.ms", own), HeartbeatInterval: l.GroupDuration("consumer.heartbeat.interval.ms", own),
		AssignmentInterval: l.GroupDuration("consumer.assignment.interval.ms", own),
	}
}

// streamsConfig is what holds for one group of the streams protocol.
func streamsConfig(l config.Layers, i *metadata.Image, id string) group.StreamsConfig {
	own := i.Config(metadata.ConfigResource{Type: metadata.GroupResource, Name: id})
	return group.StreamsConfig{
		SessionTimeout: l.GroupDuration("streams.session.timeout.ms", own), HeartbeatInterval: l.GroupDuration("streams.heartbeat.interval.ms", own),
		TaskOffsetInterval: l.GroupDuration("streams.task.offset.interval.ms", own), AssignmentInterval: l.GroupDuration("streams.assignment.interval.ms", own),
		InitialDelay: l.GroupDuration("streams.initial.rebalance.delay.ms", own), AcceptableRecoveryLag: l.GroupLong("streams.acceptable.recovery.lag", own),
		Standbys: l.GroupInt("streams.num.standby.replicas", own), RackTags: l.GroupList("streams.rack.aware.assignment.tags", own),
	}
}

// shareConfig is what holds for the members of one share group.
func shareConfig(l config.Layers, i *metadata.Image, id string) group.ShareConfig {
	own := i.Config(metadata.ConfigResource{Type: metadata.GroupResource, Name: id})
	return group.ShareConfig{
		SessionTimeout: l.GroupDuration("share.session.timeout.ms", own), HeartbeatInterval: l.GroupDuration("share.heartbeat.interval.ms", own),
		AssignmentInterval: l.GroupDuration("share.assignment.interval.ms", own),
	}
}

// createInternalTopic makes a topic that a streams application needs.
func (n *Node) createInternalTopic(name string, partitions int32, rf int16, configs map[string]string) error {
	if rf == 0 {
		rf = int16(n.current().Int("default.replication.factor"))
	}
	return n.createTopic(name, partitions, rf, configs)
}

// createOffsetsTopic makes the topic that groups keep their state in, with the settings that Kafka gives it.
func (n *Node) createOffsetsTopic() error {
	l := n.current()
	return n.createTopic(group.OffsetsTopic, int32(l.Int("offsets.topic.num.partitions")), int16(l.Int("offsets.topic.replication.factor")), map[string]string{
		"cleanup.policy":   "compact",
		"compression.type": "producer",
		"segment.bytes":    strconv.Itoa(l.Int("offsets.topic.segment.bytes")),
	})
}

// startCoordinators makes the coordinators of groups, transactions and share state. Groups and transactions need each
// other: commits of offsets ask about their transaction, ends of transactions go to the groups' partitions.
func (n *Node) startCoordinators() {
	n.startShareState()
	n.groups = group.NewService(group.Options{
		Config:         func() group.Settings { return groupSettings(n.current(), n.store.Image()) },
		ConsumerConfig: func(id string) group.ConsumerConfig { return consumerConfig(n.current(), n.store.Image(), id) },
		StreamsConfig:  func(id string) group.StreamsConfig { return streamsConfig(n.current(), n.store.Image(), id) },
		ShareConfig:    func(id string) group.ShareConfig { return shareConfig(n.current(), n.store.Image(), id) },
		Persister:      n.persister(), HighWatermark: n.highWatermark,
		Metadata: n.store.Image, CreateInternalTopic: n.createInternalTopic, Guarded: n.authorizer != nil,
		CreateOffsetsTopic: n.createOffsetsTopic, AppendError: coordinatorError, Now: n.now, Logger: n.room("group"),
		CommitTimeout: n.current().Duration("offsets.commit.timeout.ms"), LoadBufferBytes: n.current().Int("offsets.load.buffer.size"),
		VerifyTxn: func(ctx context.Context, v group.TxnVerification) int16 {
			return n.txns.Verify(ctx, txn.Verification{
				TransactionalID: v.TransactionalID, ProducerID: v.ProducerID, ProducerEpoch: v.ProducerEpoch,
				Partitions: []record.TopicPartition{v.Partition}, Add: v.Add,
			})[0]
		},
	})
	n.undos = append(n.undos, n.groups.Close)
	allocate, brokers := n.ctl.AllocateProducerIDs, coord.Brokers(nil)
	if n.member != nil {
		allocate, brokers = n.member.AllocateProducerIDs, n.brokers
	}
	n.txns = txn.NewService(txn.Options{
		Config: func() txn.Settings { return txnSettings(n.current(), n.store.Image()) },
		Topic:  func() (txn.Topic, bool) { return transactionsTopic(n.store.Image()) }, CreateTopic: n.createTransactionsTopic,
		Exists: func(tp record.TopicPartition) bool { return n.store.Image().Topics.Partition(tp) != nil }, Append: n.appendMarker,
		OffsetsTopic: group.OffsetsTopic, AppendToGroups: n.groups.WriteMarker, OffsetsPartition: n.offsetsPartition,
		NextProducerID: txn.NewProducerIDs(allocate).Next, Brokers: brokers,
		LoadBufferBytes: n.current().Int("transaction.state.log.load.buffer.size"), AppendError: coordinatorError, Now: n.now, Logger: n.room("txn"),
	})
	n.undos = append(n.undos, n.txns.Close)
}

// appendMarker ends a transaction on a partition that this node leads.
func (n *Node) appendMarker(tp record.TopicPartition, marker []byte, o storage.AppendOptions) error {
	p, err := n.replicas.Partition(tp.Topic, tp.Partition)
	if err != nil {
		return err
	}
	began := time.Now()
	return p.AppendMarker(marker, o, func(news <-chan struct{}) bool {
		select {
		case <-news:
			return true
		case <-n.member.Done():
		case <-time.After(n.current().Duration("request.timeout.ms") - time.Since(began)):
		}
		return false
	})
}

func (n *Node) offsetsPartition(ctx context.Context, id string) (record.TopicPartition, error) {
	p, err := n.groups.Locate(ctx, id)
	return record.TopicPartition{Topic: group.OffsetsTopic, Partition: p}, err
}

func transactionsTopic(i *metadata.Image) (txn.Topic, bool) {
	t := i.Topics.ByName(txn.TransactionsTopic)
	if t == nil {
		return txn.Topic{}, false
	}
	return txn.Topic{ID: t.ID, Partitions: int32(len(t.Partitions))}, true
}

func txnSettings(l config.Layers, i *metadata.Image) txn.Settings {
	return txn.Settings{
		MaxTimeout:       l.Duration("transaction.max.timeout.ms"),
		AbortInterval:    l.Duration("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
		IDExpiration:     l.Duration("transactional.id.expiration.ms"),
		ExpiryInterval:   l.Duration("transaction.remove.expired.transaction.cleanup.interval.ms"),
		VerifyPartitions: l.Bool("transaction.partition.verification.enable"),
		AddRetryMax:      l.Duration("add.partitions.to.txn.retry.backoff.max.ms"),
		TxnVersion:       i.Features[metadata.TxnVersionFeature],
		MetadataVersion:  i.MetadataVersion(),
	}
}

// createTransactionsTopic makes the topic that transactions keep their state in, with the settings that Kafka gives it.
func (n *Node) createTransactionsTopic() error {
	l := n.current()
	return n.createTopic(txn.TransactionsTopic, int32(l.Int("transaction.state.log.num.partitions")), int16(l.Int("transaction.state.log.replication.factor")), map[string]string{
		"cleanup.policy":                 "compact",
		"compression.type":               "uncompressed",
		"min.insync.replicas":            strconv.Itoa(l.Int("transaction.state.log.min.isr")),
		"segment.bytes":                  strconv.Itoa(l.Int("transaction.state.log.segment.bytes")),
		"unclean.leader.election.enable": "false",
	})
}
