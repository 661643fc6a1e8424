package repair

import (
	"encoding/binary"
	"runtime"
	"sync"
	"testing"

	"github.com/samsalog/samsa/inspect/internal/testdir"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// spotted is a partition of one segment in which every tenth batch is spoilt; rest are the bytes from its begin to the end of the file.
func spotted(t *testing.T, batches, valueBytes int, spoil func(rest []byte)) *vfs.Mem {
	log := make([]byte, 0, batches*(valueBytes+100))
	for i := range batches {
		o := record.DefaultBuilderOptions()
		o.BaseOffset, o.LeaderEpoch = record.Offset(i), 0
		b := record.NewBuilder(o)
		b.Append(1700000000000, nil, make([]byte, valueBytes), nil)
		log = append(log, b.Build()...)
	}
	for i := 5; i < batches; i += 10 {
		spoil(log[i*(len(log)/batches):])
	}
	fsys := vfs.NewMem()
	testdir.Put(t, fsys, "/data/"+name(0)+".log", log)
	return fsys
}

func wrongByte(rest []byte)   { rest[record.HeaderSize+3] ^= 1 }
func wrongLength(rest []byte) { binary.BigEndian.PutUint32(rest[8:], uint32(len(rest)-100)) }

// Ten times the damaged ranges are as many files to open and to sync, and no more than ten times of anything else.
func TestDamagedRangesCostInProportion(t *testing.T) {
	for kind, spoil := range map[string]func([]byte){"checksum": wrongByte, "length": wrongLength} {
		cost := func(n int) map[vfs.OpKind]int {
			mem, ops := spotted(t, n, 10, spoil), map[vfs.OpKind]int{}
			var mu sync.Mutex
			counting := vfs.NewFault(mem, func(op vfs.Op) error { mu.Lock(); defer mu.Unlock(); ops[op.Kind]++; return nil })
			result, err := Run(t.Context(), options(counting), nil)
			if err != nil {
				t.Fatal(err)
			}
			if kept := len(batches(testdir.Get(t, mem, "/data/"+name(0)+".log"))); kept != n-n/10 {
				t.Errorf("%s: %d of %d batches are kept", kind, kept, n)
			}
			if _, err := Undo(t.Context(), counting, result.Journal); err != nil {
				t.Fatal(err)
			}
			return ops
		}
		small, large := cost(500), cost(5000)
		t.Log(kind, small, large)
		for op, n := range large {
			if n > 11*small[op] || n > small[op] && (op == vfs.OpOpen || op == vfs.OpSync || op == vfs.OpSyncDir) {
				t.Errorf("%s: %d times %s, and %d for a tenth of the ranges", kind, n, op, small[op])
			}
		}
	}
}

// Neither verify nor the plan of a repair takes the memory that a damaged length claims.
func TestClaimedLengthTakesNoMemory(t *testing.T) {
	var first sync.Once
	fsys := spotted(t, 640, 100<<10, func(rest []byte) { first.Do(func() { wrongLength(rest) }) })
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	plan, err := MakePlan(t.Context(), options(fsys))
	runtime.ReadMemStats(&after)
	if err != nil || len(plan.Actions) == 0 {
		t.Fatal(plan, err)
	}
	if taken := after.TotalAlloc - before.TotalAlloc; taken > 48<<20 {
		t.Errorf("%d MiB for a length of 62", taken>>20)
	}
}
