package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// partition is one whose replicas are compared, below its high watermark.
type partition struct {
	topic    kmsg.MetadataResponseTopic
	index    int32
	replicas []*node
	end      int64
	compact  bool // each replica is cleaned on its own
}

func (p partition) String() string { return fmt.Sprintf("%s-%d", *p.topic.Topic, p.index) }

// agree compares the replicas of every partition, those of the brokers' own topics too: first what their brokers serve, then
// their files. It kills the nodes in between, so that no cleaner is at work.
func (c *cluster) agree(ctx context.Context, l *load) {
	var all []partition
	if err := c.until(ctx, func() (err error) { all, err = c.partitions(ctx, l); return err }); err != nil {
		l.v.bad(stuck, "replicas", "%v", err)
		return
	}
	for _, p := range all {
		if err := p.sameRecords(ctx, c.cfg.patience); err != nil {
			l.v.bad(diverged, p.String(), "%v", err)
		}
		l.compared += int(p.end)
	}
	c.killAll()
	for _, p := range all {
		n, err := p.sameFiles()
		if err != nil {
			l.v.bad(diverged, p.String()+" on disk", "%v", err)
		}
		l.batches += n
	}
}

func (c *cluster) partitions(ctx context.Context, l *load) (all []partition, err error) {
	if err := c.gaps(ctx); err != nil {
		return nil, err
	}
	for _, t := range c.topics {
		ends, err := l.adm.ListEndOffsets(ctx, *t.Topic)
		if err = cmp.Or(err, ends.Error()); err != nil {
			return nil, fmt.Errorf("end offsets of %s: %w", *t.Topic, err)
		}
		for _, described := range t.Partitions {
			end, ok := ends.Lookup(*t.Topic, described.Partition)
			p := partition{topic: t, index: described.Partition, end: end.Offset, compact: t.IsInternal || *t.Topic == l.b.keys.name}
			for _, id := range described.Replicas {
				p.replicas = append(p.replicas, c.node(id))
			}
			if !ok || len(p.replicas) != 3 || slices.Contains(p.replicas, nil) {
				return nil, fmt.Errorf("%s has no end offset, or its replicas %v are not three of our nodes", p, described.Replicas)
			}
			all = append(all, p)
		}
	}
	return all, nil
}

// sameRecords asks each replica's broker: a follower answers consumers as well (KIP-392).
func (p partition) sameRecords(ctx context.Context, patience time.Duration) error {
	var copies [][]uint64
	for _, n := range p.replicas {
		got, err := n.replica(ctx, p.topic, p.index, p.end, patience)
		if err != nil {
			return fmt.Errorf("node %d cannot be read to offset %d: %w", n.ID, p.end, err)
		}
		for i, other := range copies {
			if o := differ(other, got, p.compact); o >= 0 {
				return fmt.Errorf("nodes %d and %d differ at offset %d", p.replicas[i].ID, n.ID, o)
			}
		}
		copies = append(copies, got)
	}
	return nil
}

// replica reads one broker's copy of a partition: digests by offset, 0 where there is no record.
func (n *node) replica(ctx context.Context, t kmsg.MetadataResponseTopic, part int32, end int64, patience time.Duration) ([]uint64, error) {
	got := make([]uint64, end)
	next, moved := int64(0), time.Now()
	for next < end && ctx.Err() == nil {
		req := kmsg.NewPtrFetchRequest()
		req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.SessionEpoch = 500, 1, 16<<20, -1
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = part, next, 16<<20
		req.Topics = []kmsg.FetchRequestTopic{{Topic: *t.Topic, TopicID: t.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		r, err := n.cl.SeedBrokers()[0].Request(ctx, req)
		if err == nil {
			resp := r.(*kmsg.FetchResponse)
			if err = kerr.ErrorForCode(resp.ErrorCode); err == nil && len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1 {
				fp, to := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: next, Topic: *t.Topic, Partition: part},
					&resp.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
				for _, r := range fp.Records {
					if r.Offset < end {
						got[r.Offset] = digest(r)
					}
				}
				if err = fp.Err; to > next {
					next, moved = to, time.Now()
				}
			}
		}
		if time.Since(moved) > patience {
			return nil, fmt.Errorf("stays at %d: %v", next, err)
		}
		if err != nil {
			time.Sleep(200 * time.Millisecond)
		}
	}
	return got, ctx.Err()
}

// differ finds the first offset at which two copies are not the same; -1 if none. A compacted one may lack what the other has.
func differ(a, b []uint64, compact bool) int {
	for o := range a {
		if a[o] != b[o] && !(compact && (a[o] == 0 || b[o] == 0)) {
			return o
		}
	}
	return -1
}
