package rows

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/samsalog/samsa/bench/figure"
	"github.com/samsalog/samsa/bench/level"
	"github.com/samsalog/samsa/bench/load"
	"github.com/samsalog/samsa/bench/peer"
	"github.com/samsalog/samsa/bench/row"
)

const (
	clusterTopic      = "replicated"
	clusterPartitions = 6
	idleCPU           = "idle CPU"
)

// clusterRows: three brokers under a controller of Apache Kafka, with replication factor 3 and acks=all.
func clusterRows() []row.Row {
	const produce, idle = "cluster/produce/6p/16KiB", "cluster/idle"
	return []row.Row{
		{
			Name: produce, Peers: both(), MostRounds: 3, Run: inCluster(runReplicated),
			Marks: []figure.Mark{ofKafka(produce, row.Rate, 1.3, 0), ofKafka(produce, row.BrokerCPU, 0, 0.5), ofKafka(produce, row.PeakMemory, 0, 0.125)},
		},
		failoverRow("kill -9", kill), failoverRow("SIGTERM", (*peer.Running).Stop), catchUpRow(),
		{Name: idle, Peers: both(), MostRounds: 1, Run: inCluster(runIdleReplicas), Marks: []figure.Mark{absolute(idle, idleCPU, 3)}},
	}
}

// inCluster gives every turn a new cluster. One that stayed up would take processor time and disk from the other peer's.
func inCluster(run func(context.Context, row.Turn, *peer.Cluster) ([]figure.Value, error)) func(context.Context, row.Turn) ([]figure.Value, error) {
	return func(ctx context.Context, t row.Turn) (_ []figure.Value, err error) {
		if reason := t.Launcher.MissingForCluster(ctx, t.Peer); reason != "" {
			return nil, fmt.Errorf("%w: %s", row.ErrSkip, reason)
		}
		defer func() { err = errors.Join(err, t.RemoveOwn()) }()
		c, err := t.Launcher.StartCluster(ctx, t.Peer, t.Own())
		if err != nil {
			return nil, err
		}
		defer c.Kill()
		// A producer would wait for a broken cluster for ever.
		ctx, cancel := context.WithTimeout(ctx, 5*time.Minute+seconds(t.Bench, 900))
		defer cancel()
		values, err := run(ctx, t, c)
		if errors.Is(err, errors.ErrUnsupported) {
			return nil, fmt.Errorf("%w: %w", row.ErrSkip, err)
		}
		return values, err
	}
}

func replicatedJob(partitions int, records int64, batch int) load.Job {
	return load.Job{Kind: load.Produce, Topic: clusterTopic, Partitions: partitions, Records: records, RecordBytes: recordBytes,
		BatchBytes: batch, Acks: "all", Idempotent: true}
}

// warmUps are loads that do not count: three JVMs compile on the processors that they serve with.
const warmUps = 4

func runReplicated(ctx context.Context, t row.Turn, c *peer.Cluster) (values []figure.Value, err error) {
	if err := c.CreateTopic(ctx, clusterTopic, clusterPartitions); err != nil {
		return nil, err
	}
	j := replicatedJob(clusterPartitions, t.Records(300_000), 16<<10)
	var results [warmUps + 1]load.Result
	for i := range results {
		if err := level.Ground(peer.Replicas * filed(j.Records)); err != nil {
			return nil, err
		}
		if values, results[i], err = t.UnderAll(ctx, c.Brokers, j); err != nil {
			return nil, err
		}
	}
	values = append(row.Without(values, row.ReadBytes), row.Value("rate of the last warm-up", "records/s", results[warmUps-1].Rate()))
	return values, c.Balanced(ctx, clusterTopic) // with a follower left behind it would be the rate of two replicas
}

// idleReplicas are those of all brokers together, at scale 1 and above.
const idleReplicas = 5000

func runIdleReplicas(ctx context.Context, t row.Turn, c *peer.Cluster) ([]figure.Value, error) {
	partitions := int(math.Ceil(idleReplicas * min(t.Scale, 1) / peer.Replicas))
	if err := c.CreateTopic(ctx, clusterTopic, partitions); err != nil {
		return nil, err
	}
	// Records in each partition show that every replica is there and follows.
	if _, err := t.Load(ctx, c.Brokers[0], replicatedJob(partitions, int64(partitions), 16<<10)); err != nil {
		return nil, err
	}
	if err := errors.Join(c.Rebalance(ctx, clusterTopic), sleep(ctx, seconds(t.Bench, 30))); err != nil {
		return nil, err
	}
	idle := seconds(t.Bench, 60)
	before, err := row.Usage(c.Brokers)
	if err := errors.Join(err, sleep(ctx, idle)); err != nil {
		return nil, err
	}
	after, err := row.Usage(c.Brokers)
	values := []figure.Value{row.Value(idleCPU, "%", 100*float64(after.CPU-before.CPU)/float64(idle)), row.Value("hosted", "replicas", float64(partitions*peer.Replicas))}
	return append(values, memory(after)...), errors.Join(err, c.Balanced(ctx, clusterTopic))
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
