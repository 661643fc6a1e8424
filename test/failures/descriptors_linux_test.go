package failures

import (
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/test/internal/rig"
)

// manyPartitions are more than the descriptors of startLimited.
const manyPartitions = 80

func startLimited(t *testing.T, dir, properties string) *rig.Process {
	t.Helper()
	return rig.StartLimited(t, 64, dir, "share.coordinator.state.topic.num.partitions=1 "+properties)
}

func fetchOfMany() *kmsg.FetchRequest {
	r, topic := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopic()
	r.Version, topic.Topic = 12, "many"
	for i := range int32(manyPartitions) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = i, 1<<20
		topic.Partitions = append(topic.Partitions, p)
	}
	r.Topics = append(r.Topics, topic)
	return r
}

// fetchMany wants records of every partition in one reply.
func fetchMany(t *testing.T, c rig.RawClient) {
	resp, err := c.Ask(fetchOfMany())
	if err != nil {
		t.Error(err)
		return
	}
	for _, p := range resp.(*kmsg.FetchResponse).Topics[0].Partitions {
		if p.ErrorCode != 0 || len(p.RecordBatches) == 0 {
			t.Errorf("partition %d: error %d, %d bytes", p.Partition, p.ErrorCode, len(p.RecordBatches))
		}
	}
}

// stall is a consumer that stops reading in a reply that is larger than the buffers of sockets.
func stall(t *testing.T, addr string) {
	t.Helper()
	c := rig.DialRaw(t, addr)
	if _, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, fetchOfMany(), 1)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.CopyN(io.Discard, c, 4); err != nil {
		t.Fatal(err)
	}
}

func shareMany(t *testing.T, addr string) {
	t.Helper()
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "g",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}}}}
	rig.DialRaw(t, addr).MustAsk(t, r)
	cl := rig.ShareClient(t, addr, kgo.ShareGroup("g"), kgo.ConsumeTopics("many"))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for seen := map[int32]bool{}; len(seen) < manyPartitions; {
		got := cl.PollFetches(ctx)
		if err := got.Err(); err != nil {
			t.Fatalf("after %d partitions: %v", len(seen), err)
		}
		got.EachRecord(func(r *kgo.Record) { seen[r.Partition] = true })
	}
}

func TestMorePartitionsThanDescriptors(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := startLimited(t, dir, "offsets.topic.num.partitions=1 group.share.heartbeat.interval.ms=100 group.share.min.heartbeat.interval.ms=100")
	cl := rig.ShareClient(t, p.Addr, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	rig.CreateTopic(t, cl, "many", manyPartitions)
	var records []*kgo.Record
	for i := range int32(manyPartitions) {
		records = append(records, &kgo.Record{Topic: "many", Partition: i, Value: fmt.Appendf(nil, "%200000d", i)})
	}
	if err := cl.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var consumers sync.WaitGroup
	for range 4 {
		stall(t, p.Addr)
		c := rig.DialRaw(t, p.Addr)
		consumers.Go(func() { fetchMany(t, c) })
	}
	consumers.Wait()
	rig.ProduceNumbers(t, cl, "many", 0, manyPartitions, manyPartitions)
	shareMany(t, p.Addr)
	p.Kill()
	for _, properties := range []string{"num.recovery.threads.per.data.dir=64", "samsa.max.open.files=100000"} {
		p = startLimited(t, dir, properties)
		fetchMany(t, rig.DialRaw(t, p.Addr))
		p.Stop(t)
	}
}
