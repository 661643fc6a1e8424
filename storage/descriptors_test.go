package storage

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/samsalog/samsa/vfs"
)

// A close that fails is as final as an fsync that does, even if it only speaks of room.
func TestFailedCloseIsFinal(t *testing.T) {
	for name, next := range map[string]func(*Log) error{
		"flush":  func(l *Log) error { return l.Flush(1) },
		"append": func(l *Log) error { _, err := l.Append(batchOf(startMs, "b"), AppendOptions{}); return err },
		"close":  (*Log).Close,
	} {
		for _, cause := range []error{syscall.EIO, syscall.EDQUOT} {
			var closing error
			fsys := vfs.NewFault(vfs.NewMem(), func(op vfs.Op) error {
				if op.Kind == vfs.OpClose {
					return closing
				}
				return nil
			})
			w, pool := worldOn(t, fsys), vfs.NewHandles(fsys, 1)
			l := w.open(func(o *Options) { o.Handles = pool })
			w.append(l, batchOf(startMs, "a"), AppendOptions{})
			closing = cause
			if _, err := pool.Open("/other", os.O_RDWR|os.O_CREATE, 0o644); err != nil {
				t.Fatal(err)
			}
			closing = nil
			if err := next(l); !errors.Is(err, cause) || l.Err() == nil || l.RecoveryPoint() != 0 {
				t.Errorf("%s after %v: %v, recovery point %d", name, cause, err, l.RecoveryPoint())
			}
			l.Abandon()
		}
	}
}

func TestNoDescriptorIsNoDamagedIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		none := false
		w := worldOn(t, vfs.NewFault(vfs.NewMem(), func(op vfs.Op) error {
			if none && op.Kind.Changes() {
				t.Errorf("a reader did %v", op)
			}
			if none && op.Kind == vfs.OpOpen && strings.HasSuffix(op.Path, "index") {
				return syscall.EMFILE
			}
			return nil
		})).small()
		l := w.open()
		for range 10 {
			w.append(l, batchOf(startMs, strings.Repeat("y", 400)), AppendOptions{})
		}
		w.close(l)
		l = w.open(clean)
		defer l.Abandon()
		none = true
		if _, err := l.Read(1, LogEnd, 1, true); !vfs.IsExhausted(err) {
			t.Errorf("read: %v", err)
		}
		none = false
	})
}

func TestRenameWaitsForADescriptor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refusals := 0
		w := worldOn(t, vfs.NewFault(vfs.NewMem(), func(op vfs.Op) error {
			if op.Kind == vfs.OpSyncDir && refusals > 0 {
				refusals--
				return syscall.EMFILE
			}
			return nil
		}))
		l := w.open()
		defer w.close(l)
		refusals = 100
		if err := l.Rename(l.Dir() + "-delete"); err != nil || refusals > 0 {
			t.Errorf("%v, with %d refusals to come", err, refusals)
		}
	})
}
