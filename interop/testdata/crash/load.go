package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// load is all that talks to the broker in one run.
type load struct {
	cfg     *config
	cluster *cluster
	b       *book
	v       *verdict
	ctx     context.Context // of the whole run
	adm     *kadm.Client
	gate    sync.RWMutex // workers hold it for reading, a step at a time; the audit for writing
	calm    sync.RWMutex // the same for tellers alone, around a stop with -calm
	workers []worker
	wg      sync.WaitGroup
	stop    context.CancelFunc

	span       *teller   // its transaction is open across each restart
	idle       *producer // writes at the beginning and at the end
	tellers    []*teller // all, with span and two idle ones
	group      *member
	pids       sync.Map       // producer id of an idempotent producer -> its client
	idlePids   map[int64]bool // of actors that do nothing during a restart
	commits    int            // made by the group
	sums, kept int            // transaction boundaries summed up; records left in the compacted topic
	notes      sync.Map       // remarks, not violations -> how often
	waited     atomic.Int64   // ms, the longest from a write's first try to its acknowledgement since this was last reset
	strikes    []strike       // faults of a cluster
	compared   int            // offsets compared between replicas
	batches    int            // pairs found equal on disk
}

type worker interface {
	step(context.Context)         // a bounded piece of work
	settle(context.Context) error // wait until nothing is in flight
	down()                        // the broker was stopped, and some clients go with it
	close()
}

func (l *load) client(opts ...kgo.Opt) *kgo.Client {
	// A paused broker answers nobody: its clients must look for the new leader in time.
	opts = append(opts, kgo.ProduceRequestTimeout(5*time.Second), kgo.RequestTimeoutOverhead(5*time.Second))
	cl, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(l.cfg.seeds()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RetryTimeout(l.cfg.patience + time.Minute), kgo.RequestRetries(10000), kgo.UnknownTopicRetries(-1), kgo.DialTimeout(2 * time.Second),
		kgo.MetadataMinAge(250 * time.Millisecond), kgo.FetchMaxWait(500 * time.Millisecond), kgo.AlwaysRetryEOF(), kgo.MaxBufferedRecords(1000),
		kgo.RetryBackoffFn(func(n int) time.Duration { return time.Duration(min(n, 5)) * 50 * time.Millisecond })}, opts...)...)
	if err != nil {
		panic(err) // options only
	}
	return cl
}

func (l *load) note(what string, err error) {
	n, _ := l.notes.LoadOrStore(fmt.Sprintf("%s: %v", what, err), new(atomic.Int64))
	n.(*atomic.Int64).Add(1)
}
