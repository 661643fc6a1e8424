package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// What retention does to a segment that is being read (KAFKA-1194).
func TestOpenFileIsRenamedAndRemoved(t *testing.T) {
	host, name := NewOS(), filepath.Join(t.TempDir(), "0.log")
	put(t, host, name, "a")
	f, err := host.OpenFile(name, os.O_RDWR, 0)
	check(t, err)
	check(t, host.Chtimes(name, time.Unix(1e9, 0)))
	check(t, host.Rename(name, name+".deleted"))
	check(t, host.Remove(name+".deleted"))
	_, err = f.ReadAt(make([]byte, 1), 0)
	check(t, errors.Join(err, f.Close()))
}

func TestRenameClosesWhatIsInTheWay(t *testing.T) {
	for _, names := range [][2]string{{"/d", "/e"}, {"/new", filepath.FromSlash("/d/old")}} {
		synctest.Test(t, func(t *testing.T) {
			c := &counting{Mem: NewMem()}
			check(t, c.MkdirAll("/d", 0o755))
			put(t, c, "/new", "")
			pool := NewHandles(NewFault(c, func(op Op) error {
				if op.Kind == OpRename && c.open.Load() > 0 {
					return fs.ErrPermission
				}
				return nil
			}), 8)
			x, err := pool.Open(filepath.FromSlash("/d/old"), os.O_RDWR|os.O_CREATE, 0o644)
			check(t, err)
			_, err = x.Acquire()
			check(t, err)
			if err := pool.Patient().Rename(names[0], names[1]); !errors.Is(err, fs.ErrPermission) {
				t.Errorf("while the file stays in use: %v", err)
			}
			time.AfterFunc(time.Second, x.Release)
			check(t, pool.Patient().Rename(names[0], names[1]))
		})
	}
}
