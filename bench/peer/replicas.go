package peer

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateTopic makes a topic with a replica on every broker, and waits until all know of it.
func (c *Cluster) CreateTopic(ctx context.Context, name string, partitions int) error {
	err := c.Brokers[0].admin(ctx, func(ctx context.Context, a *kadm.Client) error {
		_, err := a.CreateTopic(ctx, int32(partitions), Replicas, nil, name)
		return err
	})
	if err != nil {
		return fmt.Errorf("create topic %s: %w", name, err)
	}
	return c.await(ctx, balanced, name)
}

// Balanced fails unless all replicas of a topic are in sync now, and the preferred ones lead.
func (c *Cluster) Balanced(ctx context.Context, topic string) error {
	return c.check(ctx, balanced, topic)
}

// AwaitInSync waits until all replicas of a topic are in sync.
func (c *Cluster) AwaitInSync(ctx context.Context, topic string) error {
	return c.await(ctx, inSync, topic)
}

// Rebalance gives a broker that has come back its partitions to lead.
func (c *Cluster) Rebalance(ctx context.Context, topic string) error {
	if err := c.AwaitInSync(ctx, topic); err != nil {
		return err
	}
	err := c.Brokers[0].admin(ctx, func(ctx context.Context, a *kadm.Client) error {
		_, err := a.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
		return err
	})
	if err != nil {
		return fmt.Errorf("elect leaders: %w", err)
	}
	return c.await(ctx, balanced, topic)
}

func (c *Cluster) joined(ctx context.Context) error { return c.await(ctx, nil) }

type partition = kmsg.MetadataResponseTopicPartition

func inSync(p partition) bool   { return p.Leader >= 0 && len(p.ISR) == Replicas }
func balanced(p partition) bool { return inSync(p) && p.Leader == p.Replicas[0] }

func (c *Cluster) await(ctx context.Context, good func(partition) bool, topics ...string) error {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	return c.Await(ctx, 200*time.Millisecond, func() error { return c.check(ctx, good, topics...) })
}

// check asks every broker, since each learns of a change in its own time.
func (c *Cluster) check(ctx context.Context, good func(partition) bool, topics ...string) error {
	for id, r := range c.Brokers {
		m, err := r.metadata(ctx, topics)
		if err == nil {
			err = amiss(m, good)
		}
		if err != nil {
			return fmt.Errorf("broker %d: %w", id, err)
		}
	}
	return nil
}

// amiss tells of a broker that is missing or a partition that is not good.
func amiss(m *kmsg.MetadataResponse, good func(partition) bool) error {
	if len(m.Brokers) != Replicas {
		return fmt.Errorf("%d of %d brokers are there", len(m.Brokers), Replicas)
	}
	for _, t := range m.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return err
		}
		for _, p := range t.Partitions {
			if !good(p) {
				return fmt.Errorf("partition %d has leader %d, replicas %v, in sync %v", p.Partition, p.Leader, p.Replicas, p.ISR)
			}
		}
	}
	return nil
}

// metadata is what this very broker says.
func (r *Running) metadata(ctx context.Context, topics []string) (*kmsg.MetadataResponse, error) {
	cl, err := kgo.NewClient(kgo.SeedBrokers(r.Addr))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	q := kmsg.NewPtrMetadataRequest()
	q.Topics = []kmsg.MetadataRequestTopic{} // nil would ask for all
	for _, name := range topics {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return q.RequestWith(ctx, cl.SeedBrokers()[0])
}
