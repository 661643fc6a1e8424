package rows

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/samsalog/samsa/bench/figure"
	"github.com/samsalog/samsa/bench/peer"
	"github.com/samsalog/samsa/bench/row"
)

const (
	longestWait = "longest wait"
	heartbeat   = 2 * time.Second // broker.heartbeat.interval.ms
)

// failoverRow: how long producers wait when a broker that leads a third of the partitions, and follows the rest, is ended.
func failoverRow(how string, end func(*peer.Running) error) row.Row {
	name := "cluster/failover/" + how
	return row.Row{
		Name: name, Peers: both(), MostRounds: 2, Marks: []figure.Mark{ofKafka(name, longestWait, 0, 1)},
		Run: inCluster(func(ctx context.Context, _ row.Turn, c *peer.Cluster) ([]figure.Value, error) {
			return runFailover(ctx, c, end)
		}),
	}
}

// runFailover ends each broker in turn and returns the means.
func runFailover(ctx context.Context, c *peer.Cluster, end func(*peer.Running) error) ([]figure.Value, error) {
	if err := c.CreateTopic(ctx, clusterTopic, clusterPartitions); err != nil {
		return nil, err
	}
	var calm, failing time.Duration
	for id := range peer.Replicas {
		if id > 0 {
			if err := errors.Join(c.Relaunch(id-1), c.Rebalance(ctx, clusterTopic)); err != nil {
				return nil, err
			}
		}
		// A fixed pause would hit each peer at a point between two heartbeats that is all its own.
		without, err := c.LongestWait(ctx, clusterTopic, clusterPartitions, func() error { return sleep(ctx, heartbeat+rand.N(heartbeat)) })
		if err != nil {
			return nil, err
		}
		with, err := c.LongestWait(ctx, clusterTopic, clusterPartitions, func() error { return end(c.Brokers[id]) })
		if err != nil {
			return nil, err
		}
		calm, failing = calm+without, failing+with
	}
	return []figure.Value{row.Value(longestWait, "ms", ms(failing/peer.Replicas)), row.Value(longestWait+" before", "ms", ms(calm/peer.Replicas))}, nil
}
