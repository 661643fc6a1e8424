package rows

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/samsalog/samsa/bench/figure"
	"github.com/samsalog/samsa/bench/level"
	"github.com/samsalog/samsa/bench/limits"
	"github.com/samsalog/samsa/bench/pagecache"
	"github.com/samsalog/samsa/bench/peer"
	"github.com/samsalog/samsa/bench/proc"
	"github.com/samsalog/samsa/bench/row"
)

const (
	missed     = 10_000_000_000 / recordBytes // records, at scale 1
	absent     = peer.Replicas - 1            // the broker that misses them; those before it lead
	ofBareCopy = "share of the limit"
)

// catchUpRow: a broker fetches what it has missed from cold files, beside a bare copy of those files.
func catchUpRow() row.Row {
	const name = "cluster/catching up"
	return row.Row{
		Name: name, Peers: both(), MostRounds: 1, Prepare: roomForMissed, Run: inCluster(runCatchUp),
		Marks: []figure.Mark{{Row: name, Figure: ofBareCopy, Peer: string(peer.Samsa), AtLeast: 0.8}},
	}
}

func roomForMissed(_ context.Context, t row.Turn) error {
	free, err := proc.FreeDisk(t.Dir)
	if err != nil {
		return fmt.Errorf("%w: free disk space: %w", row.ErrSkip, err)
	}
	if needs := peer.Replicas * t.Records(missed) * recordBytes * 11 / 10; free < needs {
		return fmt.Errorf("%w: it needs %.1f GB of disk and %.1f are free; lower -scale", row.ErrSkip, float64(needs)/1e9, float64(free)/1e9)
	}
	return nil
}

func runCatchUp(ctx context.Context, t row.Turn, c *peer.Cluster) ([]figure.Value, error) {
	if err := errors.Join(c.CreateTopic(ctx, clusterTopic, clusterPartitions), c.Brokers[absent].Stop()); err != nil {
		return nil, err
	}
	if _, err := t.Load(ctx, c.Brokers[0], replicatedJob(clusterPartitions, t.Records(missed), 64<<10)); err != nil {
		return nil, err
	}
	bytes, bare, err := bareCopy(c, filepath.Join(t.Own(), "copy"))
	if err != nil {
		return nil, err
	}
	took, err := catchUp(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	mb := float64(bytes) / 1e6
	return []figure.Value{
		row.Value("caught up", "MB/s", mb/took.Seconds()), row.Value("bare copy", "MB/s", mb/bare.Seconds()),
		row.Value(ofBareCopy, "× bare copy", bare.Seconds()/took.Seconds()), row.Value("missed", "MB", mb),
	}, c.AwaitInSync(ctx, clusterTopic)
}

// bareCopy times what disk and loopback give: half of the partitions from each leader, both at once, as a follower fetches.
func bareCopy(c *peer.Cluster, dir string) (bytes int64, took time.Duration, err error) {
	if err := errors.Join(os.Mkdir(dir, 0o755), evictLeaders(c)); err != nil {
		return 0, 0, err
	}
	var copying sync.WaitGroup
	errs, began := make([]error, absent), time.Now()
	for id, half := range [absent]string{"*[02468]", "*[13579]"} {
		names, size, err := replicaLogs(c.Brokers[id], half)
		bytes += size
		if errs[id] = err; err == nil {
			copying.Go(func() { errs[id] = limits.Transfer(names, size, filepath.Join(dir, fmt.Sprint(id))) })
		}
	}
	copying.Wait()
	took = time.Since(began)
	return bytes, took, errors.Join(append(errs, os.RemoveAll(dir))...)
}

// catchUp starts the absent broker and times it from its first byte until all are on the disk.
func catchUp(ctx context.Context, c *peer.Cluster, bytes int64) (time.Duration, error) {
	holds := func(least int64) error {
		return c.Await(ctx, 20*time.Millisecond, func() error {
			_, size, err := replicaLogs(c.Brokers[absent], "*")
			if err == nil && size < least {
				return fmt.Errorf("the follower has %d of %d bytes", size, bytes)
			}
			return err
		})
	}
	if err := errors.Join(evictLeaders(c), c.Relaunch(absent)); err != nil {
		return 0, err
	}
	if err := holds(1); err != nil {
		return 0, err
	}
	began := time.Now()
	err := errors.Join(holds(bytes), level.Ground(0))
	return time.Since(began), err
}

// evictLeaders leaves nothing of the leaders' logs in memory, and nothing to be written back.
func evictLeaders(c *peer.Cluster) error {
	var all []string
	for _, r := range c.Brokers[:absent] {
		names, _, err := replicaLogs(r, "*")
		if err != nil {
			return err
		}
		all = append(all, names...)
	}
	return errors.Join(level.Ground(0), pagecache.Evict(all...))
}

// replicaLogs returns a broker's segments of the partitions whose numbers match a pattern, and their size.
func replicaLogs(r *peer.Running, partitions string) (names []string, bytes int64, err error) {
	if names, err = filepath.Glob(filepath.Join(r.Dir, clusterTopic+"-"+partitions, "*.log")); err != nil {
		return nil, 0, err
	}
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil {
			return nil, 0, err
		}
		bytes += info.Size()
	}
	return names, bytes, nil
}
