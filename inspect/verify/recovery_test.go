package verify

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/samsalog/samsa/inspect/internal/testdir"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

// verdicts gives the same segment to verify and to recovery after a crash, and returns how many bytes each calls whole.
// objected: verify has found anything at all wrong with a batch.
func verdicts(t *testing.T, segment []byte) (verified, recovered int64, objected bool) {
	t.Helper()
	const dir, path = "/t-0", "/t-0/00000000000000000000.log"
	disk := vfs.NewMem()
	testdir.Put(t, disk, path, segment)
	state, err := Partition(t.Context(), Options{FS: disk}, dir, Facts{HighWatermark: -1}, func(f Finding) { objected = objected || f.File == path })
	if err != nil {
		t.Fatal(err)
	}
	verified = int64(len(segment))
	if damage := state.Segments[0].Damage; len(damage) > 0 {
		verified = damage[0].Position
	}
	l, err := storage.Open(storage.Options{FS: disk, Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return verified, l.SizeInBytes(), objected
}

// Recovery and verify each judge batches, and must agree on where the damage begins. Where a field that no checksum covers is
// wrong, verify may know the right value from the batches around and keep more; it never passes what recovery would cut.
func TestRecoveryAndVerifyAgree(t *testing.T) {
	var whole []byte
	var starts []int
	for i, codec := range []record.Codec{record.None, record.Gzip, record.None} {
		o := record.DefaultBuilderOptions()
		o.BaseOffset, o.Codec, o.LeaderEpoch = record.Offset(2*i), codec, 0
		b := record.NewBuilder(o)
		b.Append(1, []byte("k"), []byte("v"), nil)
		b.Append(2, nil, nil, nil)
		starts, whole = append(starts, len(whole)), append(whole, b.Build()...)
	}
	compare := func(what string, segment []byte, mendable bool) {
		verified, recovered, objected := verdicts(t, segment)
		if verified != recovered && !(mendable && objected && verified > recovered) {
			t.Errorf("%s: verify calls %d bytes whole, recovery %d", what, verified, recovered)
		}
	}
	for at := range whole {
		i, _ := slices.BinarySearch(starts, at+1)
		field := at - starts[i-1]
		compare(fmt.Sprint("cut at ", at), whole[:at], false)
		compare(fmt.Sprint("zeros from ", at), append(whole[:at:at], make([]byte, len(whole)-at)...), false)
		for bit := range 8 {
			flipped := slices.Clone(whole)
			flipped[at] ^= 1 << bit
			compare(fmt.Sprintf("bit %d of byte %d", bit, at), flipped, field < 8 || field == record.MagicOffset)
		}
	}
	compare("a batch twice", slices.Concat(whole, whole[starts[2]:]), false)
	backwards := slices.Clone(whole)
	last := record.Batch(backwards[starts[2]:])
	binary.BigEndian.PutUint32(last[23:], 1<<31)
	binary.BigEndian.PutUint32(last[17:], last.ComputeCRC())
	compare("offsets that run backwards under a right checksum", backwards, false)
}
