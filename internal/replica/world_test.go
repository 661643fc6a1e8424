package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/quota"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/storage/logdir"
	"github.com/samsalog/samsa/vfs"
)

const maxLag = 3 * time.Second

var testTopic = record.UUID{1}

// world is brokers 1 to 3 with one partition, a controller that keeps Kafka's rules, and a network that can be cut. It runs in a
// synctest bubble.
type world struct {
	t       *testing.T
	store   *metadata.Store
	brokers map[int32]*broker
	// away are brokers that are cut off from all others; deaf ones hear no metadata.
	away, deaf [4]atomic.Bool
	// mute: the controller does not answer.
	mute     atomic.Bool
	settings Settings
}

type broker struct {
	*Manager
	dirs *logdir.Manager
	// damage is what the next TakeDamage finds, if not 0.
	damage atomic.Int64
	image  atomic.Pointer[metadata.Image]
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func inWorld(t *testing.T, test func(*testing.T, *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, brokers: map[int32]*broker{}, settings: Settings{
			MaxLag: maxLag, Fetchers: 1, FetchWait: 500 * time.Millisecond, FetchBackoff: time.Second, FetchTimeout: time.Minute,
			PartitionBytes: 400, LeaderRate: 100, FollowerRate: 100, RateWindow: quota.Window{Samples: 2, Size: time.Second}, RackAware: true,
		}}
		mem := vfs.NewMem()
		var err error
		w.store, err = metadata.Open(metadata.Options{FS: mem, Handles: vfs.NewHandles(mem, 16), Dir: "/"})
		must(t, err)
		t.Cleanup(func() { must(t, w.store.Close()) })
		all := []int32{1, 2, 3}
		w.decide(&stored.TopicRecord{Name: "t", TopicID: testTopic}, &stored.PartitionRecord{TopicID: testTopic, Replicas: all, ISR: all, Leader: 1})
		for _, id := range all {
			w.decide(&stored.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: 7, Rack: new(fmt.Sprint("rack", id))})
		}
		for _, id := range all {
			w.brokers[id] = w.newBroker(id)
		}
		for _, b := range w.brokers {
			b.Start(w.store.Image())
			t.Cleanup(b.Close)
		}
		w.store.Subscribe(w)
		w.pass(time.Second)
		test(t, w)
	})
}

func (w *world) newBroker(id int32) *broker {
	mem := vfs.NewMem()
	must(w.t, metadata.Format(mem, metadata.FormatOptions{Dirs: []string{"/d"}, NodeID: id, BrokerOnly: true}))
	dirs, err := logdir.Open(logdir.Options{FS: mem, Dirs: []string{"/d"}})
	must(w.t, err)
	must(w.t, dirs.Load(w.t.Context(), nil))
	w.t.Cleanup(func() { must(w.t, dirs.Close()) })
	b, config := &broker{dirs: dirs}, storage.DefaultConfig()
	config.MinInsyncReplicas = 2
	b.image.Store(w.store.Image())
	b.Manager = New(Options{
		NodeID: id, Dirs: dirs, Logger: slog.New(slog.DiscardHandler), Config: func(map[string]string) storage.Config { return config },
		Assign: func(context.Context, []Placement) error { return nil },
		Cluster: &Cluster{
			BrokerEpoch: 7, Image: b.image.Load, Settings: func() Settings { return w.settings }, Advanced: func(record.TopicPartition) {},
			TakeDamage: func(record.TopicPartition) (record.Offset, bool) {
				from := b.damage.Swap(0)
				return record.Offset(from), from != 0
			},
			Line: func(to int32) Line { return link{w, id, to} },
			AlterPartition: func(_ context.Context, topics []kmsg.AlterPartitionRequestTopic) (*kmsg.AlterPartitionResponse, error) {
				return w.alter(id, topics[0].Partitions[0])
			},
		},
	})
	return b
}

// Publish gives those who hear the present state, whatever they have missed.
func (w *world) Publish(d *metadata.Delta, i *metadata.Image) {
	for id, b := range w.brokers {
		if !w.away[id].Load() && !w.deaf[id].Load() {
			b.image.Store(i)
			b.Publish(&metadata.Delta{ChangedPartitions: []metadata.ChangedPartition{{Topic: "t"}}, ChangedConfigs: d.ChangedConfigs}, i)
		}
	}
}

func (w *world) decide(records ...stored.Message) {
	_, err := w.store.Append(records...)
	must(w.t, err)
}

func (w *world) pass(d time.Duration) {
	w.decide(new(stored.NoOpRecord))
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) state() *metadata.Partition {
	return w.store.Image().Topics.ByID(testTopic).Partitions[0]
}

func change(leader int32, isr ...int32) *stored.PartitionChangeRecord {
	c := stored.NewPartitionChangeRecord()
	c.TopicID, c.PartitionID, c.Leader, c.ISR = testTopic, 0, leader, isr
	return &c
}

func (w *world) alter(from int32, asked kmsg.AlterPartitionRequestTopicPartition) (*kmsg.AlterPartitionResponse, error) {
	if w.away[from].Load() || w.mute.Load() {
		return nil, io.EOF
	}
	answer := make([]kmsg.AlterPartitionResponseTopicPartition, 1)
	_, err := w.store.Update(func(i *metadata.Image, _ record.Offset) ([]stored.Message, error) {
		if i.Topics.ByID(testTopic).Partitions[0].PartitionEpoch != asked.PartitionEpoch {
			answer[0].ErrorCode = kerr.InvalidUpdateVersion.Code
			return nil, nil
		}
		return []stored.Message{change(stored.NoLeaderChange, asked.NewISR...)}, nil
	})
	return &kmsg.AlterPartitionResponse{Topics: []kmsg.AlterPartitionResponseTopic{{TopidID: testTopic, Partitions: answer}}}, err
}

func (w *world) at(id int32) *Partition {
	p, err := w.brokers[id].ByID(testTopic, 0)
	must(w.t, err)
	return p
}

func patience(d time.Duration) Waiter {
	deadline := time.Now().Add(d)
	return func(news <-chan struct{}) bool {
		select {
		case <-news:
			return true
		case <-time.After(time.Until(deadline)):
			return false
		}
	}
}

// write appends a batch, and returns what waits for its commit.
func (w *world) write(id int32, values ...string) func(time.Duration) error {
	b := record.NewBuilder(record.DefaultBuilderOptions())
	for _, v := range values {
		b.Append(1, nil, []byte(v), nil)
	}
	p := w.at(id)
	epoch := p.LeaderEpoch()
	info, err := p.Append(b.Build(), storage.AppendOptions{})
	return func(d time.Duration) error {
		if err != nil {
			return err
		}
		return p.AwaitCommit(epoch, info.LastOffset, patience(d))
	}
}

func (w *world) bytes(id int32) []byte {
	log := w.at(id).Log()
	info, err := log.Read(log.LogStartOffset(), storage.LogEnd, 1<<20, true)
	must(w.t, err)
	defer info.Region.Release()
	b := make([]byte, info.Region.Length)
	must(w.t, info.Region.ReadInto(b))
	return b
}

// heal ends all faults, after which all replicas must be in sync and equal.
func (w *world) heal() {
	w.t.Helper()
	w.mute.Store(false)
	for id := range w.brokers {
		w.away[id].Store(false)
		w.deaf[id].Store(false)
	}
	w.pass(2 * maxLag)
	for id := range w.brokers {
		if got, want := w.at(id).Log().Offsets(), w.at(1).Log().Offsets(); got != want || got.HighWatermark != got.LogEndOffset || !bytes.Equal(w.bytes(id), w.bytes(1)) || len(w.state().ISR) != 3 {
			w.t.Fatalf("broker %d has %+v, broker 1 %+v; %+v", id, got, want, w.state())
		}
	}
}

// link is a Line to a leader without fetch sessions.
type link struct {
	w        *world
	from, to int32
}

func (link) Close() {}

func (l link) cut() bool { return l.w.away[l.from].Load() || l.w.away[l.to].Load() }

func (l link) Ask(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	alive := sleep.For(ctx, time.Millisecond)
	p, err := l.w.brokers[l.to].ByID(testTopic, 0)
	if !alive || err != nil || l.cut() {
		return nil, io.EOF
	}
	if list, ok := req.(*kmsg.ListOffsetsRequest); ok {
		found, err := p.ListOffset(list.Topics[0].Partitions[0].Timestamp, storage.LogEnd, -1, false)
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: int64(found.Offset)}}}}}, err
	}
	answer, err := l.fetch(p, req.(*kmsg.FetchRequest))
	if len(answer.RecordBatches) == 0 {
		sleep.For(ctx, 100*time.Millisecond)
	}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{TopicID: testTopic, Partitions: []kmsg.FetchResponseTopicPartition{answer}}}}, err
}

func (l link) fetch(p *Partition, req *kmsg.FetchRequest) (kmsg.FetchResponseTopicPartition, error) {
	asked, answer := req.Topics[0].Partitions[0], kmsg.NewFetchResponseTopicPartition()
	got, err := p.Fetch(Read{
		Offset: record.Offset(asked.FetchOffset), MaxBytes: int(asked.PartitionMaxBytes), AtLeastOne: true, Isolation: storage.LogEnd,
		CurrentLeaderEpoch: record.LeaderEpoch(asked.CurrentLeaderEpoch), LastFetchedEpoch: record.LeaderEpoch(asked.LastFetchedEpoch),
		Replica: req.ReplicaState.ID, ReplicaEpoch: req.ReplicaState.Epoch, ReplicaLogStart: record.Offset(asked.LogStartOffset), Received: time.Now(),
	})
	defer got.Region.Release()
	switch {
	case errors.Is(err, storage.ErrOffsetOutOfRange):
		answer.ErrorCode = kerr.OffsetOutOfRange.Code
	case err != nil:
		answer.ErrorCode = kerr.NotLeaderForPartition.Code
	case got.Diverging != nil:
		answer.DivergingEpoch.Epoch, answer.DivergingEpoch.EndOffset = int32(got.Diverging.Epoch), int64(got.Diverging.StartOffset)
	}
	answer.HighWatermark, answer.LogStartOffset, answer.RecordBatches = int64(got.HighWatermark), int64(got.LogStartOffset), make([]byte, got.Region.Length)
	return answer, got.Region.ReadInto(answer.RecordBatches)
}
