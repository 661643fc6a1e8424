package checkpoint

import (
	"errors"
	"testing"
	"time"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// cuts calls f with every proper beginning of data as /f.
func cuts(t *testing.T, data []byte, f func(fsys vfs.FS, n int)) {
	t.Helper()
	for n := range data {
		mem := vfs.NewMem()
		if err := writeSynced(mem, "/f", data[:n]); err != nil {
			t.Fatal(err)
		}
		f(mem, n)
	}
}

func TestEveryCutOfOffsetsIsSeen(t *testing.T) {
	cuts(t, []byte("0\n2\na 0 120\nb 0 345\n"), func(fsys vfs.FS, n int) {
		got, err := SalvageOffsets(fsys, "/f")
		if errors.Is(err, ErrFormat) != (n > 0) || (got[record.TopicPartition{Topic: "a"}] == 120) != (n >= 12) {
			t.Errorf("cut at %d: %v, %v", n, got, err)
		}
	})
}

func TestWhatIsLeftOfATopicIDCounts(t *testing.T) {
	own, other := record.UUID{1}, record.UUID{200}
	cuts(t, PartitionMetadata(own), func(fsys vfs.FS, n int) {
		if !CouldName(fsys, "/f", own) || CouldName(fsys, "/f", other) != (n <= len("version: 0\ntopic_id: ")) {
			t.Errorf("cut at %d", n)
		}
	})
}

func TestCutMetaPropertiesNameNoOtherCluster(t *testing.T) {
	want := MetaProperties{Version: 1, NodeID: 12, ClusterID: record.UUID{1}.String(), DirectoryID: record.UUID{2}}
	cuts(t, want.Text(time.Unix(0, 0)), func(fsys vfs.FS, n int) {
		if got, err := ReadMetaProperties(fsys, "/f"); err == nil && got.Version == 1 && got != want {
			t.Errorf("cut at %d: %+v", n, got)
		}
	})
}
