package samsatest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/node"
	"github.com/samsalog/samsa/vfs"
)

// patience bounds a stop, and what Advance waits for.
const patience = 30 * time.Second

// Broker is a broker that belongs to a test.
type Broker struct {
	t       testing.TB
	options node.Options
	topics  []topic
	node    *node.Node
	// ahead is how far Advance has moved the clock, in nanoseconds.
	ahead atomic.Int64
}

// Start returns a broker that is ready for any Kafka client, on a free port of 127.0.0.1.
func Start(t testing.TB, options ...Option) *Broker {
	t.Helper()
	b := &Broker{t: t}
	b.options = node.Options{FS: vfs.NewMem(), Dirs: []string{"/data"}, Listen: "127.0.0.1:0", Now: b.Now, Properties: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "group.streams.initial.rebalance.delay.ms": "0",
		"offsets.topic.num.partitions": "4", "transaction.state.log.num.partitions": "4", "share.coordinator.state.topic.num.partitions": "4",
	}}
	for _, option := range options {
		option(b)
	}
	b.start()
	t.Cleanup(b.Stop)
	b.options.Listen = b.node.Addr()
	for _, x := range b.topics {
		if err := b.node.CreateTopic(x.name, x.partitions, x.settings); err != nil {
			t.Fatalf("samsatest: topic %s: %v", x.name, err)
		}
	}
	return b
}

func (b *Broker) start() {
	b.t.Helper()
	n, err := node.Start(context.Background(), b.options)
	if err != nil {
		b.t.Fatalf("samsatest: the broker does not start: %v", err)
	}
	b.node = n
}

// Addr is the host:port for clients.
func (b *Broker) Addr() string { return b.options.Listen }

// HTTPAddr is the host:port of health and metrics; "" without the setting samsa.http.listen.
func (b *Broker) HTTPAddr() string { return b.node.HTTPAddr() }

// Stop stops the broker in order, if it runs. The end of the test does so too.
func (b *Broker) Stop() {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := b.node.Shutdown(ctx); err != nil {
		b.t.Errorf("samsatest: stopping the broker: %v", err)
	}
}

// Restart stops the broker in order, if it runs, and starts it again on its data.
func (b *Broker) Restart() {
	b.t.Helper()
	b.Stop()
	b.start()
}

// PowerCut ends the broker at once, loses all that was not fsynced, and starts it again on the rest. As with Kafka, acknowledged
// records are lost unless their topic has flush.messages=1. The disk must be the one in memory.
func (b *Broker) PowerCut() {
	b.t.Helper()
	disk, ok := b.options.FS.(*vfs.Mem)
	if !ok {
		b.t.Fatal("samsatest: PowerCut needs the disk in memory: leave OnDisk out")
	}
	b.node.Disconnect() // first, so that nothing is acknowledged after the cut
	b.options.FS = disk.Crash()
	b.Restart()
}

// Now is the broker's time: the real one, and what Advance has added.
func (b *Broker) Now() time.Time { return time.Now().Add(time.Duration(b.ahead.Load())) }

// Advance moves the broker's clock forward. When it returns, transactions that took too long are aborted, and records and
// committed offsets beyond their retention are gone. Sessions of group members go by real time, so clients stay connected. Clients
// stamp records by their own clock: give new ones the timestamp Now.
func (b *Broker) Advance(d time.Duration) {
	b.t.Helper()
	b.ahead.Add(int64(d))
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := b.node.Expire(ctx); err != nil {
		b.t.Fatalf("samsatest: after the clock has moved: %v", err)
	}
}
