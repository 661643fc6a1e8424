package failures

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

// disk is a new one of a broker.
func (c *standIn) disk(id int32, cluster string) *vfs.Mem {
	mem := vfs.NewMem()
	must(c.t, metadata.Format(mem, metadata.FormatOptions{Dirs: []string{"/d"}, NodeID: id, ClusterID: cluster, BrokerOnly: true}))
	return mem
}

func (c *standIn) join(disk vfs.FS) (*samsa.Broker, error) {
	b, err := samsa.Start(c.t.Context(), samsa.Config{FS: disk, Dirs: []string{"/d"}, Listen: "127.0.0.1:0", Properties: map[string]string{
		"process.roles": "broker", "controller.listener.names": "C", "controller.quorum.bootstrap.servers": c.addr, "replica.fetch.wait.max.ms": "20",
	}})
	if err == nil {
		c.t.Cleanup(func() { must(c.t, b.Shutdown(context.Background())) })
	}
	return b, err
}

func (c *standIn) whole() bool {
	return !slices.ContainsFunc(c.store.Image().Reports(2), func(p metadata.PartitionReport) bool { return len(p.ISR) < 3 })
}

// Between transactions over all three brokers each is replaced: after a clean stop, a power failure, and with an empty disk.
func TestBrokersOfAClusterAreReplaced(t *testing.T) {
	t.Parallel()
	c := startStandIn(t)
	var disks [3]*vfs.Mem
	var brokers [3]*samsa.Broker
	start := func(i int, disk *vfs.Mem) {
		b, err := c.join(disk)
		must(t, err)
		disks[i], brokers[i] = disk, b
		rig.Eventually(t, "all replicas are in sync", c.whole)
	}
	for i := range brokers {
		start(i, c.disk(int32(i+1), clusterID))
	}
	rig.CreateTopic(t, quickClient(t, brokers[2]), "t", 3)
	for i := range brokers {
		cl := quickClient(t, brokers[(i+2)%3], kgo.TransactionalID("x"))
		transact(t, cl, "aborted", kgo.TryAbort)
		transact(t, cl, fmt.Sprint(i), kgo.TryCommit)
		cl.Close()
		next := []*vfs.Mem{disks[i], disks[i].Crash(), c.disk(int32(i+1), clusterID)}[i]
		must(t, brokers[i].Shutdown(t.Context()))
		start(i, next)
	}
	must(t, brokers[0].Shutdown(t.Context())) // those that had lost records lead now

	cl := quickClient(t, brokers[2], kgo.ConsumeTopics("t"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(50*time.Millisecond))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var got [3]string
	for len(got[0]+got[1]+got[2]) < 9 && ctx.Err() == nil {
		cl.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got[r.Partition] += string(r.Value) })
	}
	if got != [3]string{"012", "012", "012"} || c.clean.Load() != 1 || c.forwarded.Load() != "User:ANONYMOUS" {
		t.Errorf("read %q; %d clean stops were claimed; the topic was made for %v", got, c.clean.Load(), c.forwarded.Load())
	}
}

func quickClient(t *testing.T, b *samsa.Broker, opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(b.Addr()), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.RequestRetries(1000), kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
	must(t, err)
	t.Cleanup(cl.Close)
	return cl
}

func transact(t *testing.T, cl *kgo.Client, value string, end kgo.TransactionEndTry) {
	must(t, cl.BeginTransaction())
	for p := range int32(3) {
		must(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Partition: p, Value: []byte(value)}).FirstErr())
	}
	must(t, cl.EndTransaction(t.Context(), end))
}

func TestWhoIsNotLetIntoACluster(t *testing.T) {
	t.Parallel()
	c := startStandIn(t)
	for want, disk := range map[string]*vfs.Mem{
		"belongs to another": c.disk(1, "other"), "is that of a controller": c.disk(100, clusterID), "must be formatted": vfs.NewMem(),
	} {
		if _, err := c.join(disk); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	first, err := c.join(c.disk(1, clusterID))
	must(t, err)
	_, err = c.join(c.disk(1, clusterID))
	must(t, err)
	if err := <-first.Failed(); !errors.Is(err, kerr.StaleBrokerEpoch) {
		t.Errorf("a broker whose id was taken: %v", err)
	}
}

func TestADamagedReplicaOfAClusterIsCopiedAgain(t *testing.T) {
	t.Parallel()
	c := startStandIn(t)
	var b *samsa.Broker
	var disk *vfs.Mem
	for id := range int32(3) {
		var err error
		disk = c.disk(id+1, clusterID)
		b, err = c.join(disk)
		must(t, err)
	}
	cl := quickClient(t, b)
	rig.CreateTopic(t, cl, "t", 3)
	for range 3 {
		must(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "t"}).FirstErr())
	}
	must(t, b.Shutdown(t.Context()))
	f, err := disk.OpenFile("/d/t-0/00000000000000000000.log", os.O_RDWR, 0)
	must(t, err)
	defer f.Close()
	size, err := f.Size()
	must(t, cmp.Or(err, f.Truncate(size-5)))

	_, err = c.join(disk)
	must(t, err)
	rig.Eventually(t, "all replicas are in sync", c.whole)
	if got, err := f.Size(); got != size {
		t.Errorf("in sync with %d of %d bytes: %v", got, size, err)
	}
}
