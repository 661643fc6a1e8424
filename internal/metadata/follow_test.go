package metadata

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// follower opens a copy on fsys, which has heard of leader 1 in epoch 9.
func follower(t *testing.T, fsys vfs.FS) *Follower {
	t.Helper()
	f, err := Follow(Options{FS: fsys, Handles: vfs.NewHandles(fsys, 16), Dir: "/", ClusterID: "test", Delay: func(time.Duration, func()) {}})
	must(t, err)
	t.Cleanup(func() { must(t, f.Close()) })
	must(t, f.Elected(1, 9))
	return f
}

func feed(t *testing.T, f *Follower, epoch record.LeaderEpoch, highWatermark record.Offset, records ...stored.Message) {
	t.Helper()
	batch, _, err := dataBatch(f.Position().End, epoch, 1, MaxMetadataVersion, records)
	must(t, err)
	must(t, f.Replicate(batch, highWatermark))
}

func wantTopics(t *testing.T, f *Follower, want ...string) {
	t.Helper()
	var got []string
	for topic := range f.Image().Topics.All() {
		got = append(got, topic.Name)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("topics %v, want %v", got, want)
	}
}

func TestFollowerFoldsOnlyWhatIsCommitted(t *testing.T) {
	mem := vfs.NewMem()
	f := follower(t, mem)
	feed(t, f, 1, 0, topicRecords("a", 1, 1)...)
	feed(t, f, 1, 2, topicRecords("cut", 2, 1)...)
	wantTopics(t, f, "a")
	must(t, f.Close())

	f = follower(t, mem)
	wantTopics(t, f)
	must(t, f.Diverged(1, 2))
	feed(t, f, 2, 4, topicRecords("b", 2, 1)...)
	wantTopics(t, f, "a", "b")
	if err := f.Diverged(1, 2); !errors.Is(err, ErrDamaged) {
		t.Errorf("committed records were cut: %v", err)
	}
	if _, err := f.Append(new(stored.NoOpRecord)); !errors.Is(err, errFollower) {
		t.Errorf("it wrote a record of its own: %v", err)
	}
}

func TestFollowerPublishesNeitherHalfATransactionNorWhileHeld(t *testing.T) {
	f, heard := follower(t, vfs.NewMem()), &recorder{}
	f.Subscribe(heard)
	feed(t, f, 1, 99, append([]stored.Message{begin()}, topicRecords("a", 1, 1)...)...)
	wantTopics(t, f)
	f.Hold()
	feed(t, f, 1, 99, new(stored.EndTransactionRecord))
	wantTopics(t, f)
	must(t, f.Resume())
	feed(t, f, 1, 99, begin(), topicRecords("a", 1, 2)[2], new(stored.AbortTransactionRecord))
	if d := heard.deltas; len(d) != 2 || len(d[0].CreatedTopics) != 1 || len(d[1].ChangedPartitions) != 0 {
		t.Errorf("%+v", d)
	}
}

func TestFollowerInstallsASnapshot(t *testing.T) {
	n := newNode(t, vfs.NewMem())
	leader := n.open()
	defer leader.Close()
	id := snapshotID{mustAppend(t, leader, slices.Concat(topicRecords("kept", 1, 2), topicRecords("new", 3, 1))...) + 1, leader.Epoch()}
	n.snapshot(leader)
	file := readFile(t, n.fs, leader.snapshotPath(id))

	mem, heard := vfs.NewMem(), &recorder{}
	f := follower(t, mem)
	feed(t, f, 1, 99, slices.Concat(topicRecords("kept", 1, 1), topicRecords("old", 2, 1))...)
	f.Subscribe(heard)
	if err := f.Install(id.EndOffset, id.Epoch, func(io.WriterAt) error { return io.EOF }); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	must(t, f.Install(id.EndOffset, id.Epoch, func(w io.WriterAt) error { _, err := w.WriteAt(file, 0); return err }))
	must(t, same(f.Image(), leader.Image()))
	if d := heard.deltas[0]; len(d.CreatedTopics) != 1 || len(d.DeletedTopics) != 1 || len(d.ChangedPartitions) != 2 {
		t.Errorf("%+v", d)
	}
	if got := follower(t, mem.Crash()).Position(); got != (Position{id.EndOffset, id.EndOffset, id.Epoch, 9}) {
		t.Errorf("after a power failure: %+v", got)
	}

	must(t, f.Close())
	must(t, mem.Remove(f.snapshotPath(id)))
	writeFile(t, mem, f.snapshotPath(id), file[:len(file)-1])
	if got := follower(t, mem).Position(); got.End != 0 {
		t.Errorf("with a damaged snapshot: %+v", got)
	}
}

func TestTroubles(t *testing.T) {
	all := []int32{1, 2, 3}
	for want, p := range map[string]Partition{
		"[]":                               {Leader: 1, Replicas: all[:1], ISR: all[:1]},
		"[under-replicated not-preferred]": {Leader: 2, Replicas: all, ISR: all[1:]},
		"[offline under-min-isr under-replicated]": {Leader: -1, Replicas: all},
		"[reassigning]": {Leader: 1, Replicas: all, ISR: all[:2], Adding: all[2:]},
	} {
		if got := fmt.Sprint(p.Report(record.TopicPartition{}, 2).Troubles); got != want {
			t.Errorf("%+v: %s, want %s", p, got, want)
		}
	}
}
