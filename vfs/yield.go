package vfs

import (
	"fmt"
	"io/fs"
	"runtime"
)

// Region returns length bytes of the file from offset. It holds the descriptor until it is released or yields.
func (x *Handle) Region(offset int64, length int) (Region, error) {
	f, err := x.Acquire()
	if err != nil {
		return Region{}, err
	}
	r := NewRegion(f, offset, length, nil)
	r.handle, r.shift = x, offset-r.Offset
	return r, nil
}

// Retire tells that the file is about to be renamed to its last name before deletion. A file that was retired under that name
// before is replaced by it, so Regions of that one which have given up their descriptor can no longer be read.
func (x *Handle) Retire(lastName string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.lastName = lastName
	if before, ok := x.pool.retired.Swap(lastName, x); ok && before != x {
		before.(*Handle).replaced.Store(true)
	}
}

// Yield is for whoever holds many Regions, or holds them as long as a client likes. Together such Regions keep half of the
// descriptors of their [Handles] (VFS-6). Beyond that a Region gives its descriptor back and borrows one for each read: the
// kernel cannot send it, and reads fail with fs.ErrClosed once its Handle is closed or the file replaced.
func (r *Region) Yield() {
	x := r.handle
	if x == nil || r.lent {
		return
	}
	if x.lend() {
		r.lent = true
		return
	}
	x.unlend()
	x.Release()
	*r = Region{File: borrowed{x}, Offset: r.Offset + r.shift, Length: r.Length}
}

// lend counts one more Region that keeps the file open, and reports whether the pool can afford that. On Windows it never
// can: an open file keeps its directory from being renamed.
func (x *Handle) lend() bool {
	if x.lent.Add(1) == 1 {
		x.pool.lent.Add(1)
	}
	return runtime.GOOS != "windows" && x.pool.lent.Load() <= int64(x.pool.max/2)
}

func (x *Handle) unlend() {
	if x.lent.Add(-1) == 0 {
		x.pool.lent.Add(-1)
	}
}

// borrowed reads a file that is open only during each call.
type borrowed struct{ x *Handle }

func (b borrowed) with(use func(File) error) error {
	f, err := b.x.Acquire()
	if err == nil {
		defer b.x.Release()
	}
	if b.x.replaced.Load() { // asked after opening: until then the name was its own
		return fmt.Errorf("%s was deleted while it was being read: %w", b.Name(), fs.ErrClosed)
	}
	if err != nil {
		return err
	}
	return use(f)
}

func (b borrowed) ReadAt(p []byte, off int64) (n int, err error) {
	err = b.with(func(f File) error { n, err = f.ReadAt(p, off); return err })
	return n, err
}

func (b borrowed) Size() (size int64, err error) {
	err = b.with(func(f File) error { size, err = f.Size(); return err })
	return size, err
}

func (b borrowed) Name() string                     { return b.x.Name() }
func (b borrowed) Sync() error                      { return b.with(File.Sync) }
func (borrowed) WriteAt([]byte, int64) (int, error) { return 0, fs.ErrPermission }
func (borrowed) Truncate(int64) error               { return fs.ErrPermission }
func (borrowed) Close() error                       { return nil }
