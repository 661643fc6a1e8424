package storage_test

import (
	"errors"
	"testing"

	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

// Apache Kafka does not start on a last segment with an index above segment.index.bytes: an empty one is left after it.
func TestCloseLeavesIndexesThatKafkaCanOpen(t *testing.T) {
	for limit, rolled := range map[int]bool{4: true, 12: false, 1 << 20: false} {
		disk, config := vfs.NewMem(), storage.DefaultConfig()
		config.SegmentIndexBytes = limit
		l, err := storage.Open(storage.Options{FS: disk, Dir: "/t-0", Config: config})
		if err != nil {
			t.Fatal(err)
		}
		_, err = l.Append(batchOf("x"), storage.AppendOptions{})
		if err := errors.Join(err, l.Close()); err != nil {
			t.Fatal(err)
		}
		if _, err := disk.Stat("/t-0/00000000000000000001.log"); (err == nil) != rolled {
			t.Errorf("segment.index.bytes=%d: a second segment: %v", limit, err)
		}
	}
}
