package replica

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/record"
)

// proposal asks the controller for other in-sync replicas. What comes of it is learnt from the metadata alone: it counts as
// pending until the partition epoch has risen, or the controller has refused it for certain (REP-5).
type proposal struct {
	kmsg.AlterPartitionRequestTopicPartition
	refused atomic.Bool
}

func (x *proposal) has(id int32) bool { return x != nil && slices.Contains(x.NewISR, id) }

func (p *Partition) pendingLocked(r *role) *proposal {
	if x := p.lead.proposal; x != nil && x.PartitionEpoch == r.partitionEpoch && !x.refused.Load() {
		return x
	}
	return nil
}

func (p *Partition) proposeLocked(r *role, isr []int32) {
	if p.pendingLocked(r) != nil {
		return
	}
	x := &proposal{}
	x.Partition, x.LeaderEpoch, x.PartitionEpoch, x.NewISR = p.tp.Partition, int32(r.epoch), r.partitionEpoch, isr
	for _, id := range isr {
		epoch := p.cluster.BrokerEpoch
		if f := p.followerLocked(id); f != nil {
			epoch = f.brokerEpoch
		}
		x.NewEpochISR = append(x.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: epoch})
	}
	p.lead.proposal = x
	p.cluster.proposals.open.Store(p.id(), x)
	notify(p.cluster.proposals.added)
}

// proposals are those that the controller has not answered.
type proposals struct {
	open  sync.Map // by partitionID
	added chan struct{}
}

// mostProposals keeps a request below the number of records that a controller writes at once.
const mostProposals = 5000

func (c *replication) sendProposals(ctx context.Context) {
	for failing := false; sleep.For(ctx, 2*shortestPause); {
		select {
		case <-c.proposals.added:
		case <-ctx.Done():
			return
		}
		sent, topics := c.proposals.request()
		if len(sent) == 0 {
			continue
		}
		resp, err := c.AlterPartition(ctx, topics)
		if err == nil {
			c.proposals.answered(sent, resp)
		} else if sleep.For(ctx, 10*shortestPause) && !failing {
			c.logger.Warn("the controller does not take changes of in-sync replicas; they are sent again", "err", err)
		}
		failing = err != nil
		notify(c.proposals.added) // for those that are still open
	}
}

func (q *proposals) request() (sent map[partitionID]*proposal, topics []kmsg.AlterPartitionRequestTopic) {
	sent = map[partitionID]*proposal{}
	byTopic := map[record.UUID][]kmsg.AlterPartitionRequestTopicPartition{}
	q.open.Range(func(key, value any) bool {
		id, x := key.(partitionID), value.(*proposal)
		sent[id], byTopic[id.topic] = x, append(byTopic[id.topic], x.AlterPartitionRequestTopicPartition)
		return len(sent) < mostProposals
	})
	for id, partitions := range byTopic {
		topics = append(topics, kmsg.AlterPartitionRequestTopic{TopicID: id, Partitions: partitions})
	}
	return sent, topics
}

func (q *proposals) answered(sent map[partitionID]*proposal, resp *kmsg.AlterPartitionResponse) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			id := partitionID{t.TopidID, p.Partition}
			x := sent[id]
			if x == nil {
				continue
			}
			switch kerr.TypedErrorForCode(p.ErrorCode) {
			case kerr.IneligibleReplica, kerr.OperationNotAttempted:
				x.refused.Store(true)
			case nil, kerr.NewLeaderElected, kerr.FencedLeaderEpoch, kerr.InvalidUpdateVersion, kerr.InvalidRequest, kerr.UnknownTopicID, kerr.UnknownTopicOrPartition:
				// Done, perhaps by an earlier try, or overtaken.
			default:
				continue
			}
			q.open.CompareAndDelete(id, x)
		}
	}
}

// tellISR counts and logs a change under one leader.
func (p *Partition) tellISR(old, now []int32) {
	switch {
	case len(now) < len(old):
		p.cluster.shrinks.Add(1)
	case len(now) > len(old):
		p.cluster.expands.Add(1)
	default:
		return
	}
	p.cluster.logger.Info("the in-sync replicas have changed", "partition", p.tp, "from", old, "to", now)
}
