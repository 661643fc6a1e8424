package clients

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/test/internal/rig"
)

// What went wrong for people with such brokers, asked of the whole broker over a socket. Reports that one
// room can answer alone have their tests there.

// fetchFrom reads partitions of a topic from the given offsets without a session.
func fetchFrom(t *testing.T, cl *kgo.Client, topic string, maxBytes, minBytes int32, wait time.Duration, offsets map[int32]int64) map[int32]kmsg.FetchResponseTopicPartition {
	t.Helper()
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes, req.MinBytes, req.MaxWaitMillis, req.SessionEpoch = 12, maxBytes, minBytes, int32(wait.Milliseconds()), -1
	rt := kmsg.NewFetchRequestTopic()
	rt.Topic = topic
	for p, o := range offsets {
		rp := kmsg.NewFetchRequestTopicPartition()
		rp.Partition, rp.FetchOffset, rp.PartitionMaxBytes = p, o, maxBytes
		rt.Partitions = append(rt.Partitions, rp)
	}
	req.Topics = append(req.Topics, rt)
	out := map[int32]kmsg.FetchResponseTopicPartition{}
	for _, rt := range rig.Ask(t, cl, req).(*kmsg.FetchResponse).Topics {
		for _, rp := range rt.Partitions {
			out[rp.Partition] = rp
		}
	}
	return out
}

// TestF03FirstBatchLargerThanEveryLimit: a consumer whose limits are below one batch still gets on.
func TestF03FirstBatchLargerThanEveryLimit(t *testing.T) {
	t.Parallel()
	cl := rig.ClientOf(t, rig.StartBroker(t, map[string]string{"message.max.bytes": "8000000"}))
	rig.CreateTopic(t, cl, "large", 1)
	if p := rig.ProduceBatch(t, cl, "large", 0, rig.BatchOf(record.None, 5<<20, time.Now().UnixMilli())); p.ErrorCode != 0 {
		t.Fatal(kerr.ErrorForCode(p.ErrorCode))
	}
	got := fetchFrom(t, cl, "large", 100_000, 1, 0, map[int32]int64{0: 0})[0]
	s := record.NewScanner(got.RecordBatches)
	if !s.Next() || s.Batch().CheckCRC() != nil {
		t.Fatalf("no whole batch in %d bytes: %v", len(got.RecordBatches), s.Err())
	}
}

// TestF04MaxMessageBytes: the limit is on the batch as it is sent, compressed.
func TestF04MaxMessageBytes(t *testing.T) {
	t.Parallel()
	cl := rig.ClientOf(t, rig.StartBroker(t, nil))
	rig.CreateTopic(t, cl, "limited", 1)
	now := time.Now().UnixMilli()
	if p := rig.ProduceBatch(t, cl, "limited", 0, rig.BatchOf(record.None, 1_100_000, now)); p.ErrorCode != kerr.MessageTooLarge.Code || p.BaseOffset != -1 {
		t.Fatalf("1.1 MB: code %d, offset %d", p.ErrorCode, p.BaseOffset)
	}
	if p := rig.ProduceBatch(t, cl, "limited", 0, rig.BatchOf(record.Gzip, 1_100_000, now)); p.ErrorCode != 0 || p.BaseOffset != 0 {
		t.Fatalf("1.1 MB that compress well: code %d, offset %d", p.ErrorCode, p.BaseOffset)
	}
}

// TestF07OutOfRange: only below the log start and above the log end, never in between.
func TestF07OutOfRange(t *testing.T) {
	t.Parallel()
	cl := rig.ClientOf(t, rig.StartBroker(t, nil))
	rig.CreateTopic(t, cl, "range", 1)
	for range 4 {
		rig.ProduceBatch(t, cl, "range", 0, rig.BatchOf(record.None, 1, time.Now().UnixMilli()))
	}
	del := kmsg.NewPtrDeleteRecordsRequest()
	del.Version, del.TimeoutMillis = 2, 5000
	dt := kmsg.NewDeleteRecordsRequestTopic()
	dt.Topic = "range"
	dp := kmsg.NewDeleteRecordsRequestTopicPartition()
	dp.Offset = 2
	dt.Partitions = append(dt.Partitions, dp)
	del.Topics = append(del.Topics, dt)
	rig.Ask(t, cl, del)
	for offset, want := range map[int64]int16{0: 1, 1: 1, 2: 0, 3: 0, 4: 0, 5: 1} {
		if got := fetchFrom(t, cl, "range", 1000, 1, 0, map[int32]int64{0: offset})[0]; got.ErrorCode != want {
			t.Errorf("offset %d: code %d, want %d", offset, got.ErrorCode, want)
		}
	}
}

// TestF11LongPoll: a record in the second partition ends the wait of a fetch on both, and min_bytes=0 does
// not wait at all. The waits are so long that the test's own deadline would end it otherwise.
func TestF11LongPoll(t *testing.T) {
	t.Parallel()
	b := rig.StartBroker(t, nil)
	cl, producer := rig.ClientOf(t, b), rig.ClientOf(t, b)
	rig.CreateTopic(t, cl, "poll", 2)
	const ever = 10 * time.Minute
	if got := fetchFrom(t, cl, "poll", 1000, 0, ever, map[int32]int64{0: 0, 1: 0}); len(got[0].RecordBatches)+len(got[1].RecordBatches) != 0 {
		t.Fatal("records in an empty topic")
	}
	sent := make(chan kmsg.ProduceResponseTopicPartition, 1)
	go func() {
		sent <- rig.ProduceBatch(t, producer, "poll", 1, rig.BatchOf(record.None, 1, time.Now().UnixMilli()))
	}()
	got := fetchFrom(t, cl, "poll", 1000, 1, ever, map[int32]int64{0: 0, 1: 0})
	if len(got[1].RecordBatches) == 0 {
		t.Fatal("the fetch ended without the record")
	}
	if p := <-sent; p.ErrorCode != 0 {
		t.Fatal(kerr.ErrorForCode(p.ErrorCode))
	}
}

// TestI01MaxTimestampThroughTheBroker: offset and timestamp of the record with the largest timestamp, inside
// a compressed batch and with a later batch behind it.
func TestI01MaxTimestampThroughTheBroker(t *testing.T) {
	t.Parallel()
	cl := rig.ClientOf(t, rig.StartBroker(t, nil))
	rig.CreateTopic(t, cl, "max", 1)
	base := time.Now().UnixMilli()
	rig.ProduceBatch(t, cl, "max", 0, rig.BatchOf(record.LZ4, 1, base+5, base+9, base+7))
	rig.ProduceBatch(t, cl, "max", 0, rig.BatchOf(record.None, 1, base+8))
	if offset, ts := rig.ListOffset(t, cl, "max", -3, 0); offset != 1 || ts != base+9 {
		t.Fatalf("offset %d, timestamp base%+d", offset, ts-base)
	}
}

// TestI10TimestampsGiveDistinctOffsets, and TestI02's table through the broker.
func TestI10TimestampsGiveDistinctOffsets(t *testing.T) {
	t.Parallel()
	cl := rig.ClientOf(t, rig.StartBroker(t, nil))
	base := time.Now().UnixMilli()
	for name, batches := range map[string][][]byte{
		"apart":    {rig.BatchOf(0, 1, base+2), rig.BatchOf(0, 1, base+4), rig.BatchOf(0, 1, base+6), rig.BatchOf(0, 1, base+8)},
		"together": {rig.BatchOf(record.Zstd, 1, base+2, base+4, base+6, base+8)},
	} {
		rig.CreateTopic(t, cl, name, 1)
		for _, b := range batches {
			rig.ProduceBatch(t, cl, name, 0, b)
		}
		for after, want := range map[int64]int64{1: 0, 2: 0, 3: 1, 4: 1, 5: 2, 6: 2, 7: 3, 8: 3, 9: -1} {
			if offset, _ := rig.ListOffset(t, cl, name, base+after, 0); offset != want {
				t.Errorf("%s: time %d gives offset %d, want %d", name, after, offset, want)
			}
		}
	}
}
