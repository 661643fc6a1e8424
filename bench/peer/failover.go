package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// probePause is between a partition's records, and between a client's attempts: its usual backoff would be what is measured.
const probePause = 10 * time.Millisecond

// LongestWait writes single records with acks=all to every partition while fault runs, and until each has taken one that
// was sent after it. It returns the longest that a record waited for its acknowledgement.
func (c *Cluster) LongestWait(ctx context.Context, topic string, partitions int, fault func() error) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, starting)
	defer cancel()
	senders := make([]func() (int64, error), partitions)
	for p := range senders {
		cl, err := c.eagerProducer() // one each, so that no partition waits behind another
		if err != nil {
			return 0, err
		}
		context.AfterFunc(ctx, cl.Close) // nothing else makes an idempotent producer give up what it has sent
		senders[p] = func() (int64, error) {
			r := &kgo.Record{Topic: topic, Partition: int32(p), Value: []byte("probe")}
			err := cl.ProduceSync(ctx, r).FirstErr()
			return r.Offset, err
		}
	}
	return longestWait(senders, fault)
}

func (c *Cluster) eagerProducer() (*kgo.Client, error) {
	var seeds []string
	for _, r := range c.Brokers {
		seeds = append(seeds, r.Addr)
	}
	return kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(probePause), kgo.RetryBackoffFn(func(int) time.Duration { return probePause }), kgo.UnknownTopicRetries(-1))
}

// longestWait takes a sender for each partition, which writes a record and returns its offset.
func longestWait(senders []func() (int64, error), fault func() error) (_ time.Duration, err error) {
	first := make([]int64, len(senders))
	for p, send := range senders {
		if first[p], err = send(); err != nil { // pays for connections and producer id
			return 0, fmt.Errorf("first record: %w", err)
		}
	}
	waits, errs, over := make([]time.Duration, len(senders)), make([]error, len(senders)), make(chan struct{})
	var running sync.WaitGroup
	for p, send := range senders {
		running.Go(func() { waits[p], errs[p] = probe(send, first[p]+1, over) })
	}
	err = fault()
	close(over)
	running.Wait()
	return slices.Max(waits), errors.Join(append(errs, err)...)
}

// probe sends until over is closed, and once more.
func probe(send func() (int64, error), next int64, over <-chan struct{}) (longest time.Duration, err error) {
	for last := false; !last; next++ {
		select {
		case <-over:
			last = true
		case <-time.After(probePause):
		}
		began := time.Now()
		offset, err := send()
		if err != nil {
			return 0, fmt.Errorf("record %d, after %s: %w", next, time.Since(began).Round(time.Millisecond), err)
		}
		if offset != next {
			return 0, fmt.Errorf("a record got offset %d instead of %d: records were lost or doubled", offset, next)
		}
		longest = max(longest, time.Since(began))
	}
	return longest, nil
}
