package vfs

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

func TestFailedCloseIsRemembered(t *testing.T) {
	for flag, want := range map[int]error{os.O_RDWR: syscall.EIO, os.O_RDONLY: nil} {
		m := NewMem()
		files(t, m, 2)
		pool := NewHandles(NewFault(m, FailNth(1, func(op Op) bool { return op.Kind == OpClose }, syscall.EIO)), 1)
		x, err := pool.Open("/0", flag, 0)
		check(t, err)
		for range 2 {
			_, err = pool.Open("/1", flag, 0) // pushes the other out
			check(t, err)
			f, err := x.Acquire()
			check(t, err)
			if err := f.Sync(); !errors.Is(err, want) {
				t.Errorf("flag %d: Sync says %v", flag, err)
			}
			_, err = f.ReadAt(make([]byte, 1), 0)
			check(t, err)
			x.Release()
		}
		if err := x.Close(); !errors.Is(err, want) {
			t.Errorf("flag %d: Close says %v", flag, err)
		}
	}
}
