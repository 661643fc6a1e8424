package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sort"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// until tries again until it succeeds, a node has died or patience is over. On a busy machine leaders move at any time,
// so no single error says anything.
func (c *cluster) until(ctx context.Context, try func() error) error {
	for t0 := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		if how := c.died(); how != "" {
			return errors.New(how)
		}
		err := try()
		if err == nil || ctx.Err() != nil {
			return err
		}
		if time.Since(t0) > c.cfg.patience {
			return fmt.Errorf("for %s: %w", c.cfg.patience, err)
		}
	}
}

// whole waits until all brokers tell the same of all partitions, every replica is in sync, and every voter follows.
func (c *cluster) whole(ctx context.Context) error {
	return c.until(ctx, func() error { return c.gaps(ctx) })
}

// moved tells whether a leader has changed since the cluster was last found whole.
func (c *cluster) moved(ctx context.Context) bool {
	before := c.leaders
	return c.whole(ctx) == nil && c.leaders != before
}

func (c *cluster) gaps(ctx context.Context) error {
	first, brokers := "", len(c.cfg.seeds())
	for _, n := range c.nodes {
		if !n.serves() {
			continue
		}
		m, err := n.metadata(ctx)
		if err != nil {
			return fmt.Errorf("node %d: %w", n.ID, err)
		}
		if len(m.Brokers) != brokers {
			return fmt.Errorf("node %d knows %d of %d brokers", n.ID, len(m.Brokers), brokers)
		}
		var all []string
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				s := fmt.Sprintf("%s/%d leader %d epoch %d", *t.Topic, p.Partition, p.Leader, p.LeaderEpoch)
				if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
					return fmt.Errorf("node %d says %s, in sync %v of %v", n.ID, s, p.ISR, p.Replicas)
				}
				all = append(all, s)
			}
		}
		sort.Strings(all)
		if s := strings.Join(all, "\n"); first == "" {
			first, c.topics = s, m.Topics
		} else if s != first {
			return errors.New("brokers do not agree on leaders")
		}
	}
	c.leaders = first
	return c.votersFollow(ctx)
}

func (c *cluster) votersFollow(ctx context.Context) error {
	q, err := c.quorum(ctx)
	if err != nil {
		return fmt.Errorf("quorum: %w", err)
	}
	for _, v := range q.CurrentVoters {
		if v.LogEndOffset+10 <= q.HighWatermark { // an idle quorum writes two records a second
			return fmt.Errorf("controller %d is at offset %d of %d", v.ReplicaID, v.LogEndOffset, q.HighWatermark)
		}
	}
	if c.active = c.node(q.LeaderID); c.active == nil {
		return fmt.Errorf("the active controller is %d, which is no node of ours", q.LeaderID)
	}
	return nil
}

func (n *node) metadata(ctx context.Context) (*kmsg.MetadataResponse, error) {
	c, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	r, err := n.cl.SeedBrokers()[0].Request(c, kmsg.NewPtrMetadataRequest())
	if err != nil {
		return nil, err
	}
	return r.(*kmsg.MetadataResponse), nil
}

// quorum asks the first broker that answers.
func (c *cluster) quorum(ctx context.Context) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	last := errors.New("no answer names the metadata log")
	for _, n := range c.nodes {
		if !n.serves() || n.down {
			continue
		}
		req := kmsg.NewPtrDescribeQuorumRequest()
		req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
		t, cancel := context.WithTimeout(ctx, 10*time.Second)
		r, err := n.cl.SeedBrokers()[0].Request(t, req)
		cancel()
		if err == nil {
			q := r.(*kmsg.DescribeQuorumResponse)
			if err = kerr.ErrorForCode(q.ErrorCode); err == nil && len(q.Topics) == 1 && len(q.Topics[0].Partitions) == 1 {
				p := &q.Topics[0].Partitions[0]
				if err = kerr.ErrorForCode(p.ErrorCode); err == nil {
					return p, nil
				}
			}
		}
		last = cmp.Or(err, last)
	}
	return nil, last
}
