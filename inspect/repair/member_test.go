package repair

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/samsalog/samsa/inspect/internal/testdir"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

const metadataSegment = "/data/__cluster_metadata-0/00000000000000000000.log"

// replicated makes the node a broker under controller 9, which shares "made" with broker 2.
func replicated() (*Metadata, error) {
	return &Metadata{
		Brokers: map[int32][]record.UUID{1: nil, 2: nil}, Voters: map[int32]record.UUID{9: {}},
		Topics: []Topic{{Name: "made", ID: record.UUID{15: 37}, Partitions: [][]Replica{{{Node: 1}, {Node: 2}}}}},
	}, nil
}

// ofMember is whole without the topics that replicated does not know, and with a broker's copy of a metadata log.
func ofMember(t *testing.T) (*vfs.Mem, Options) {
	t.Helper()
	fsys := whole(t)
	entries, err := fsys.ReadDir("/data")
	for _, dir := range verify.Partitions(entries) {
		if dir != "made-0" {
			err = errors.Join(err, fsys.RemoveAll("/data/"+dir))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	testarchive.Unpack(t, fsys, "../../internal/adopt/solo/testdata/broker.tar.zst", "/broker")
	rename(t, fsys, "/broker/__cluster_metadata-0", "/data/__cluster_metadata-0")
	offsets, times, err := indexContent(fsys, metadataSegment, 0) // those in the archive are sparse, and not unpacked
	if err != nil {
		t.Fatal(err)
	}
	testdir.Put(t, fsys, strings.TrimSuffix(metadataSegment, "log")+"index", offsets)
	testdir.Put(t, fsys, strings.TrimSuffix(metadataSegment, "log")+"timeindex", times)
	o := options(fsys)
	o.Metadata = replicated
	return fsys, o
}

func TestMember(t *testing.T) {
	flip := func(b []byte) []byte { b[len(b)/2] ^= 1; return b }
	tear := func(b []byte) []byte { return b[:len(b)-3] }
	otherID := func([]byte) []byte { return checkpoint.PartitionMetadata(record.UUID{7}) }
	for title, c := range map[string]struct {
		path                            string
		damage                          func([]byte) []byte
		unreadable, refused, disclaimed bool
	}{
		"index":               {path: "/data/made-0/" + name(0) + ".index", damage: tear},
		"tail":                {path: "/data/made-0/" + name(400) + ".log", damage: tear, disclaimed: true},
		"sealed tail":         {path: "/data/made-0/" + name(0) + ".log", damage: tear, refused: true, disclaimed: true},
		"hole":                {path: "/data/made-0/" + name(400) + ".log", damage: func(b []byte) []byte { b[100] ^= 1; return b }, refused: true, disclaimed: true},
		"topic id":            {path: "/data/made-0/partition.metadata", damage: otherID, disclaimed: true},
		"metadata":            {path: metadataSegment, damage: tear, refused: true},
		"unreadable metadata": {path: metadataSegment, damage: flip, unreadable: true, refused: true},
	} {
		t.Run(title, func(t *testing.T) {
			fsys, o := ofMember(t)
			if c.unreadable {
				o.Metadata = func() (*Metadata, error) { return nil, errors.New("damaged") }
			}
			damaged := c.damage(testdir.Get(t, fsys, c.path))
			testdir.Put(t, fsys, c.path, damaged)
			r, err := Run(t.Context(), o, nil)
			if err != nil {
				t.Fatal(err)
			}
			told := slices.ContainsFunc(r.Plan.Findings, func(f verify.Finding) bool { return f.Rule == "replicated" })
			if left := slices.Equal(damaged, testdir.Get(t, fsys, c.path)); left != c.refused || told != c.refused {
				t.Errorf("left as it was: %v; %v", left, r.Plan)
			}
			epoch, clean, err := checkpoint.ReadCleanShutdown(fsys, "/data/.kafka_cleanshutdown")
			if err != nil || !clean || (epoch < 0) != c.disclaimed || c.disclaimed && !strings.HasSuffix(r.Done[0].Path, "shutdown") {
				t.Errorf("broker epoch %d, clean %v, %v, after %v", epoch, clean, err, r.Done)
			}
		})
	}
}

func TestMemberUndoesUntilItHasRun(t *testing.T) {
	fsys, o := ofMember(t)
	path := "/data/made-0/" + name(400) + ".log"
	testdir.Put(t, fsys, path, testdir.Get(t, fsys, path)[:1000])
	before, log := testdir.Tree(t, fsys, "/data"), testdir.Get(t, fsys, metadataSegment)
	r, err := Run(t.Context(), o, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Undo(t.Context(), fsys, r.Journal); err != nil || !maps.Equal(before, testdir.Tree(t, fsys, "/data")) {
		t.Fatalf("not as it was: %v", err)
	}
	if r, err = Run(t.Context(), o, nil); err != nil {
		t.Fatal(err)
	}
	testdir.Put(t, fsys, metadataSegment, append(log, 0))
	if _, err := Undo(t.Context(), fsys, r.Journal); !errors.Is(err, errServedSince) {
		t.Errorf("after a run: %v", err)
	}
}

func TestGapsCopiedFromTheLeader(t *testing.T) {
	fsys, o := ofMember(t)
	for _, suffix := range []string{".log", ".index", ".timeindex"} {
		if err := fsys.Remove("/data/made-0/" + name(200) + suffix); err != nil {
			t.Fatal(err)
		}
	}
	for _, o.Dir = range []string{"/data", "/data/made-0"} {
		for _, compacted := range []bool{false, true} {
			o.Metadata = func() (*Metadata, error) {
				m, err := replicated()
				m.Topics[0].Compacted = compacted
				return m, err
			}
			if plan, err := MakePlan(t.Context(), o); err != nil || (len(plan.Findings) == 0) != compacted {
				t.Errorf("%s, compacted %v: %v, %v", o.Dir, compacted, plan, err)
			}
		}
	}
}
