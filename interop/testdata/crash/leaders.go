package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

// leads counts the partitions that each broker leads.
func (c *cluster) leads() map[int32]int {
	count := map[int32]int{}
	for _, t := range c.topics {
		for _, p := range t.Partitions {
			count[p.Leader]++
		}
	}
	return count
}

// elect returns when the cluster is whole and every partition is led by its first replica, which with -leader is that broker.
func (c *cluster) elect(l *load) error {
	return c.until(l.ctx, func() error {
		if err := c.gaps(l.ctx); err != nil {
			return err
		}
		reorder, away := c.misled()
		if len(reorder) > 0 {
			_, err := l.adm.AlterPartitionAssignments(l.ctx, reorder)
			return cmp.Or(err, fmt.Errorf("replicas are not reassigned to %v", reorder))
		}
		if len(away) > 0 {
			_, err := l.adm.ElectLeaders(l.ctx, kadm.ElectPreferredReplica, away)
			return cmp.Or(err, fmt.Errorf("the first replica does not lead %v", away.Sorted()))
		}
		return nil
	})
}

// misled finds the partitions that need another order of replicas, and those that need an election.
func (c *cluster) misled() (reorder kadm.AlterPartitionAssignmentsReq, away kadm.TopicsSet) {
	for _, t := range c.topics {
		for _, p := range t.Partitions {
			if i := slices.Index(p.Replicas, int32(c.cfg.leader)); i > 0 {
				reorder.Assign(*t.Topic, p.Partition, slices.Concat(p.Replicas[i:], p.Replicas[:i]))
			} else if p.Leader != p.Replicas[0] {
				away.Add(*t.Topic, p.Partition)
			}
		}
	}
	return reorder, away
}
