package vfs

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestBlocksAreFragments(t *testing.T) {
	for _, st := range []unix.Statfs_t{{Bsize: 1 << 20, Frsize: 4096}, {Bsize: 4096}} {
		if got := blockBytes(&st); got != 4096 {
			t.Errorf("%+v: blocks of %d bytes", st, got)
		}
	}
}

// procfs answers EINVAL, as some shares do.
func TestDirectoryThatCannotBeSynced(t *testing.T) { check(t, NewOS().SyncDir("/proc")) }

func TestLockFallsBackToPOSIX(t *testing.T) {
	for _, answer := range []error{unix.EINVAL, unix.ENOSYS, unix.ENOTSUP, unix.ENOLCK} {
		poor := fcntl(func(fd uintptr, command int, l *unix.Flock_t) error {
			if command == unix.F_OFD_SETLK {
				return answer
			}
			return unix.FcntlFlock(fd, command, l)
		})
		name := filepath.Join(t.TempDir(), ".lock")
		for range 2 {
			lock, err := poor.lock(name, os.O_RDWR|os.O_CREATE, unix.F_WRLCK)
			check(t, err)
			if _, err := poor.lock(name, os.O_RDWR, unix.F_WRLCK); !errors.Is(err, ErrLocked) {
				t.Errorf("%v: a second lock: %v", answer, err)
			}
			said, stop := startHelper(t, name)
			stop()
			if said == "<nil>" {
				t.Errorf("%v: another process got the lock", answer)
			}
			check(t, lock.Close())
		}
	}
}

func TestNoLocksAtAll(t *testing.T) {
	none := fcntl(func(uintptr, int, *unix.Flock_t) error { return unix.ENOLCK })
	_, err := none.lock(filepath.Join(t.TempDir(), ".lock"), os.O_RDWR|os.O_CREATE, unix.F_WRLCK)
	if !errors.Is(err, errors.ErrUnsupported) || errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), "cannot lock files") {
		t.Error(err)
	}
}
