package logscan

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// counted counts the bytes that are read.
type counted struct {
	vfs.File
	bytes int64
}

func (c *counted) ReadAt(b []byte, at int64) (int, error) {
	c.bytes += int64(len(b))
	return c.File.ReadAt(b, at)
}

// LGF-2, and time: a tenth of all batches claim lengths of many megabytes, so that nothing but a checksum tells that they are
// wrong. What is read grows with the file, not with what they claim, and memory does not grow.
func TestWrongLengths(t *testing.T) {
	processors(t, 1)
	cost := func(batches int) (read int64, allocated uint64) {
		log, at := logOf(slices.Repeat([]int{16 << 10}, batches)...)
		for i := 5; i < batches; i += 10 {
			binary.BigEndian.PutUint32(log[at[i]+lengthPosition:], uint32(int64(len(log))-at[i]-int64(i)-100))
		}
		f := &counted{File: open(t, log).File}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r := NewReader(f, 0, int64(len(log)))
		defer r.Close()
		found := 0
		for r.Next() {
			if r.Valid() {
				found++
				continue
			}
			r.Rewind(r.Start())
			if ok, err := r.Resync(r.Header().BaseOffset, 1<<40); !ok || err != nil {
				t.Fatalf("at %d: %v %v", r.Position(), ok, err)
			}
		}
		runtime.ReadMemStats(&after)
		if found != batches-batches/10 || r.Err() != nil {
			t.Errorf("%d of %d batches, %v", found, batches, r.Err())
		}
		return f.bytes, after.TotalAlloc - before.TotalAlloc
	}
	small, _ := cost(400)
	large, allocated := cost(2000)
	if large > 10*small {
		t.Errorf("%d bytes were read, of a fifth of the file %d", large, small)
	}
	if allocated > 16<<20 {
		t.Errorf("%d bytes were allocated", allocated)
	}
}

// A long batch is whole whatever lies behind it; of one whose checksum is wrong only the first bytes are there, as a batch.
func TestLongBatch(t *testing.T) {
	log, at := logOf(300, 2*believed, 300)
	log = append(log, bytes.Repeat([]byte{0xee}, 100)...)
	legacy := make([]byte, 2*believed)
	binary.BigEndian.PutUint32(legacy[lengthPosition:], uint32(len(legacy)-record.LogOverhead))
	legacy[record.MagicOffset] = 1
	binary.BigEndian.PutUint32(legacy[record.LogOverhead:], crc32.ChecksumIEEE(legacy[record.MagicOffset:]))
	for _, c := range []struct {
		log []byte
		at  int64
	}{{log, at[1]}, {legacy, 0}} {
		for _, depth := range []Depth{Batches, Headers} {
			f := open(t, c.log)
			r := NewReader(f, c.at, f.SizeInBytes)
			r.Depth = depth
			if !r.Next() || !r.Valid() || depth == Batches && len(r.Batch()) != r.Header().SizeInBytes {
				t.Errorf("magic %d: %d bytes, valid %v, %v", r.Header().Magic, len(r.Batch()), r.Valid(), r.Err())
			}
			r.Close()
		}
		c.log[c.at+believed] ^= 1
		f := open(t, c.log)
		r := NewReader(f, c.at, f.SizeInBytes)
		if !r.Next() || r.Valid() || len(r.Batch()) != believed || r.Batch().Header().SizeInBytes != believed || r.Header().SizeInBytes <= believed {
			t.Errorf("magic %d, damaged: %d bytes, valid %v, %v", r.Header().Magic, len(r.Batch()), r.Valid(), r.Err())
		}
		r.Close()
	}
}

// The checksum of any range is that of its bytes, in whatever order they are asked for.
func TestSums(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	b := make([]byte, 5*step+77)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	for _, poly := range []uint32{crc32.Castagnoli, crc32.IEEE} {
		s := &sums{f: bytes.NewReader(b), poly: poly}
		for range 200 {
			from := r.IntN(len(b))
			to := from + r.IntN(len(b)-from+1)
			got, err := s.sum(int64(from), int64(to))
			if want := crc32.Checksum(b[from:to], crc32.MakeTable(poly)); got != want || err != nil {
				t.Fatalf("%d … %d: %08x, want %08x, %v", from, to, got, want, err)
			}
		}
		if _, err := s.sum(10, int64(len(b)+1)); err == nil {
			t.Error("more than the file has")
		}
	}
}
