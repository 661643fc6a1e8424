package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/record"
)

// Brokers reaches the brokers of the cluster at their inter-broker listener.
type Brokers struct {
	m        *Member
	listener string
	pool     peer.Pool
	// living is replaced as a whole.
	living atomic.Pointer[map[int32]*tenure]
}

// Brokers must be called while the image is held.
func (m *Member) Brokers(listener string, dialer func() (*peer.Dialer, error)) *Brokers {
	b := &Brokers{m: m, listener: listener, pool: peer.Pool{Dialer: dialer}}
	b.living.Store(&map[int32]*tenure{})
	b.Publish(&metadata.Delta{Brokers: true}, m.o.Metadata.Image())
	m.o.Metadata.Subscribe(b)
	return b
}

// Close ends the connections.
func (b *Brokers) Close() { b.pool.Close() }

// Publish implements metadata.Publisher.
func (b *Brokers) Publish(d *metadata.Delta, i *metadata.Image) {
	if !d.Brokers {
		return
	}
	old, next := *b.living.Load(), map[int32]*tenure{}
	for id, broker := range i.Brokers {
		at := slices.IndexFunc(broker.Endpoints, func(e metadata.Endpoint) bool { return e.Name == b.listener })
		switch t := old[id]; {
		case broker.Fenced || at < 0:
		case t != nil && t.epoch == broker.Epoch:
			next[id] = t
		default:
			next[id] = newTenure(b.m.life, peer.Address(broker.Endpoints[at].Host, broker.Endpoints[at].Port), broker.Epoch)
		}
	}
	b.living.Store(&next)
	for id, t := range old {
		if next[id] != t {
			t.end(b.gone(id))
		}
	}
}

func (b *Brokers) gone(id int32) error {
	return fmt.Errorf("broker %d is fenced, or has no listener %s", id, b.listener)
}

// Leader is the broker that leads a partition, -1 if none does, and whether that is this one.
func (b *Brokers) Leader(tp record.TopicPartition) (id int32, here bool) {
	p := b.m.o.Metadata.Image().Topics.Partition(tp)
	if p == nil {
		return -1, false
	}
	return p.Leader, p.Leader == b.m.o.NodeID
}

// Ask asks a broker once.
func (b *Brokers) Ask(ctx context.Context, id int32, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, b.m.settings.RequestTimeout)
	defer cancel()
	return b.ask(ctx, &b.pool, id, req)
}

func (b *Brokers) ask(ctx context.Context, w way, id int32, req kmsg.Request) (kmsg.Response, error) {
	t := (*b.living.Load())[id]
	if t == nil {
		return nil, b.gone(id)
	}
	return t.ask(ctx, w, req)
}

func (b *Brokers) askLeader(ctx context.Context, tp record.TopicPartition, req kmsg.Request) (kmsg.Response, error) {
	id, _ := b.Leader(tp)
	resp, err := b.Ask(ctx, id, req)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", replica.ErrNotLeader, err)
	}
	return resp, nil
}

// Line returns a connection of its own to a broker.
func (b *Brokers) Line(id int32) replica.Line {
	return &brokerLine{peer.Line{Dialer: b.pool.Dialer}, b, id}
}

type brokerLine struct {
	peer.Line
	brokers *Brokers
	id      int32
}

func (l *brokerLine) Ask(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	return l.brokers.ask(ctx, &l.Line, l.id, req)
}

// HighWatermark asks the leader of a partition; false if it does not tell.
func (b *Brokers) HighWatermark(tp record.TopicPartition) (record.Offset, bool) {
	ctx, cancel := context.WithTimeout(b.m.life, clientPatience)
	defer cancel()
	offset, err := replica.ListedOffset(b.askLeader(ctx, tp, replica.OffsetRequest(tp, replica.LatestTimestamp, -1, record.NoLeaderEpoch)))
	return offset, err == nil
}

// Produce writes a batch with acks=all.
func (b *Brokers) Produce(ctx context.Context, tp record.TopicPartition, batch record.Batch) error {
	t := b.m.o.Metadata.Image().Topics.ByName(tp.Topic)
	if t == nil {
		return replica.ErrUnknownPartition
	}
	answer, err := b.askLeader(ctx, tp, &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: int32(b.m.settings.RequestTimeout.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{
		{Topic: t.Name, TopicID: t.ID, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: tp.Partition, Records: batch}}},
	}})
	if err != nil {
		return err
	}
	topics := answer.(*kmsg.ProduceResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return errShape
	}
	return kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)
}
