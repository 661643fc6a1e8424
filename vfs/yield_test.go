package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"testing"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func yielded(t *testing.T, x *Handle, offset int64, length int) Region {
	t.Helper()
	r, err := x.Region(offset, length)
	check(t, err)
	r.Yield()
	return r
}

func TestYieldedRegionsKeepHalfOfThePool(t *testing.T) {
	c := &counting{Mem: NewMem()}
	files(t, c.Mem, 100)
	pool := NewHandles(c, 8)
	for range 2 { // what the first round kept is given back
		var regions []Region
		for i := 10; i < 100; i++ {
			regions = append(regions, yielded(t, pool.Lazy(fmt.Sprint("/", i), os.O_RDONLY), 1, 1))
		}
		for i, r := range regions {
			if _, kept := r.File.(countedFile); kept != (i < 4 && runtime.GOOS != "windows") {
				t.Errorf("region %d keeps its file: %v", i, kept)
			}
			got := make([]byte, 1)
			check(t, r.ReadInto(got))
			if string(got) != fmt.Sprint(i%10) {
				t.Errorf("region %d holds %q", i, got)
			}
			r.Release()
		}
	}
	if c.most.Load() > 8 {
		t.Errorf("%d files were open at once", c.most.Load())
	}
}

func TestYieldedRegionReadsNoOtherFile(t *testing.T) {
	m := NewMem()
	files(t, m, 2)
	pool := NewHandles(m, 1)
	x := pool.Lazy("/0", os.O_RDONLY)
	r, got := yielded(t, x, 0, 1), make([]byte, 1)
	read := func() error { pool.evict(0); return r.ReadInto(got) }
	x.Retire("/deleted")
	check(t, m.Rename("/0", "/deleted"))
	check(t, read())
	x.Renamed("/deleted")
	check(t, m.Rename("/1", "/0"))
	if err := read(); err != nil || string(got) != "0" {
		t.Errorf("after one compaction: %q, %v", got, err)
	}
	pool.Lazy("/0", os.O_RDONLY).Retire("/deleted")
	check(t, m.Rename("/0", "/deleted"))
	if err := read(); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("after the next: %q, %v", got, err)
	}
}

// layeredFS has files whose bytes from the second on lie in another file as well.
type layeredFS struct {
	FS
	rest File
}

type layeredFile struct {
	File
	rest File
}

func (l layeredFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := l.FS.OpenFile(name, flag, perm)
	return layeredFile{f, l.rest}, err
}

func (l layeredFile) Part(off int64, _ int) (File, int64, bool) { return l.rest, off - 1, off > 0 }

func TestYieldedRegionOfALayeredFile(t *testing.T) {
	m := NewMem()
	put(t, m, "/all", "abc")
	put(t, m, "/rest", "bc")
	rest, err := m.OpenFile("/rest", os.O_RDONLY, 0)
	check(t, err)
	for _, limit := range []int{1, 8} {
		r := yielded(t, NewHandles(layeredFS{m, rest}, limit).Lazy("/all", os.O_RDONLY), 2, 1)
		got := make([]byte, 1)
		if err := r.ReadInto(got); err != nil || string(got) != "c" {
			t.Errorf("in a pool of %d: %q, %v", limit, got, err)
		}
	}
}
