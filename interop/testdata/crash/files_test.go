package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// twoOffsets is a batch that was written with two records.
func twoOffsets(base int64, epoch int32, records string) []byte {
	b := kmsg.RecordBatch{FirstOffset: base, Length: int32(headerSize - leaderEpochAt + len(records)), PartitionLeaderEpoch: epoch,
		Magic: 2, LastOffsetDelta: 1, NumRecords: int32(len(records)), Records: []byte(records)}
	return b.AppendTo(nil)
}

func nodeWith(t *testing.T, segments ...[]byte) *node {
	n := &node{Data: t.TempDir()}
	if err := os.Mkdir(filepath.Join(n.Data, "t-0"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, s := range segments {
		if err := os.WriteFile(filepath.Join(n.Data, "t-0", fmt.Sprintf("%020d.log", batch(s).base())), s, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

func TestSameFiles(t *testing.T) {
	first, last := twoOffsets(0, 0, "ab"), twoOffsets(2, 0, "cd")
	for name, x := range map[string]struct {
		segments         [][]byte
		plain, compacted bool // whether it passes
	}{
		"other segments":         {[][]byte{first, last}, true, true},
		"more above the end":     {[][]byte{first, last, twoOffsets(4, 0, "ef")}, true, true},
		"a batch less":           {[][]byte{last}, false, true},
		"a record less":          {[][]byte{twoOffsets(0, 0, "b"), last}, false, true},
		"another byte":           {[][]byte{twoOffsets(0, 0, "aB"), last}, false, false},
		"another epoch":          {[][]byte{twoOffsets(0, 1, "ab"), last}, false, false},
		"cleaned, another epoch": {[][]byte{twoOffsets(0, 1, "b"), last}, false, false},
		"too short":              {[][]byte{first}, false, false},
		"torn":                   {[][]byte{first, last[:len(last)-1]}, false, false},
	} {
		replicas := []*node{nodeWith(t, slices.Concat(first, last)), nodeWith(t, x.segments...)}
		for compact, want := range map[bool]bool{false: x.plain, true: x.compacted} {
			p := partition{topic: kmsg.MetadataResponseTopic{Topic: kmsg.StringPtr("t")}, replicas: replicas, end: 4, compact: compact}
			if _, err := p.sameFiles(); (err == nil) != want {
				t.Errorf("%s, compacted %v: %v", name, compact, err)
			}
		}
	}
}
