package fromlogs

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

const serverFiles = "../zookeeper/testdata/kafka-2.8.2.tar.gz"

func wantSettings(t *testing.T, p *Plan, want map[string]string) {
	t.Helper()
	for name, text := range want {
		if _, got := topic(t, p, name); got != text {
			t.Errorf("%s: %q, not %q", name, got, text)
		}
	}
}

// FLG-3: a compacted topic that was never cleaned, and one that keeps young records for ever, look like any other.
func TestNothingIsDeletedByAGuess(t *testing.T) {
	mem := vfs.NewMem()
	testarchive.Unpack(t, mem, "../../../test/directories/testdata/kafka-2.8.2-zookeeper.tar.gz", "/")
	o := options(mem, dir)
	wantSettings(t, plan(t, o), map[string]string{"compacted": "retention.ms=-1", "grouped": "retention.ms=-1"})

	testarchive.Unpack(t, mem, serverFiles, "/elsewhere")
	if err := mem.RemoveAll(dir + "/grouped-2"); err != nil {
		t.Fatal(err)
	}
	o.ZooKeeper = []string{"/elsewhere/version-2"}
	want := map[string]string{"compacted": "cleanup.policy=compact min.cleanable.dirty.ratio=0.01 segment.bytes=1048576 segment.ms=5000", "txn": ""}
	wantSettings(t, plan(t, o), want)
	if x, _ := topic(t, plan(t, o), "grouped"); len(x.Partitions) != 3 {
		t.Errorf("%d partitions", len(x.Partitions))
	}

	o.Now = func() time.Time { return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC) }
	want["txn"] = "retention.ms=-1"
	wantSettings(t, plan(t, o), want)
}

func TestZooKeeperOfAnotherCluster(t *testing.T) {
	mem := zooKeeper(t, "compacted-0")
	testarchive.Unpack(t, mem, serverFiles, "/zookeeper")
	o := options(mem, dir)
	p := plan(t, o)
	if wantSettings(t, p, map[string]string{"compacted": "cleanup.policy=compact"}); !strings.Contains(p.Notes[0], "are not used") {
		t.Error(p.Notes)
	}
	o.ZooKeeper = []string{"/zookeeper"}
	if _, err := Make(t.Context(), o); !errors.Is(err, ErrDisagree) {
		t.Error(err)
	}
}

// What a single node of Kafka 4 would not start on, or take no records with, is not carried over.
func TestSettingsThatNoLongerHold(t *testing.T) {
	p := &Plan{Topics: []*Topic{{Name: "t", told: map[string]string{
		"message.format.version": "2.0", "min.insync.replicas": "2", "segment.bytes": "14", "remote.storage.enable": "true", "retention.ms": "-2",
	}}}}
	p.settle(p.Topics[0])
	wantSettings(t, p, map[string]string{"t": "min.insync.replicas=1 retention.ms=-1 segment.bytes=1048576"})
}
