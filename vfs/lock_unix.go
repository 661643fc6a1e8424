//go:build linux || darwin

package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// held lists the files on which this process has plain POSIX locks. It has to be state of the process, because they are: they
// do not exclude their own process, and closing any descriptor of the file drops them. So the table is asked before a file
// that might be locked is opened a second time (VFS-5).
var held = struct {
	sync.Mutex
	by map[*os.File]fs.FileInfo
}{by: map[*os.File]fs.FileInfo{}}

// Lock takes a record lock over the whole file, which conflicts with the one that Java's FileChannel takes.
func (osFS) Lock(name string) (io.Closer, error) {
	return fcntl(unix.FcntlFlock).lock(name, os.O_RDWR|os.O_CREATE, unix.F_WRLCK)
}

// LockShared implements SharedLocker with a read lock of the same kind. Of a plain POSIX lock a process has one holder.
func (osFS) LockShared(name string) (io.Closer, error) {
	return fcntl(unix.FcntlFlock).lock(name, os.O_RDONLY, unix.F_RDLCK)
}

// fcntl is the system call, which tests replace by that of poorer systems.
type fcntl func(fd uintptr, command int, lock *unix.Flock_t) error

func (call fcntl) lock(name string, flag int, kind int16) (io.Closer, error) {
	held.Lock()
	defer held.Unlock()
	for _, info := range held.by {
		if isAt(info, name) {
			return nil, &fs.PathError{Op: "lock", Path: name, Err: fmt.Errorf("%w (this process)", ErrLocked)}
		}
	}
	for {
		f, err := os.OpenFile(name, flag, 0o644)
		if err != nil {
			return nil, err
		}
		var info fs.FileInfo
		command, err := call.set(f, kind)
		if err == nil {
			info, err = f.Stat()
		}
		// Whoever held the lock removes the file as it stops: a lock on the removed one excludes nobody.
		if err == nil && isAt(info, name) {
			if command == unix.F_SETLK {
				held.by[f] = info
			}
			return heldLock{f}, nil
		}
		_ = f.Close() // nothing was written
		if err != nil {
			return nil, &fs.PathError{Op: "lock", Path: name, Err: err}
		}
	}
}

// set locks f with the best command that system and file system know, and returns it.
func (call fcntl) set(f *os.File, kind int16) (command int, err error) {
	for _, command = range lockCommands() {
		err = call(f.Fd(), command, &unix.Flock_t{Type: kind, Whence: io.SeekStart})
		switch {
		case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EACCES):
			return command, call.holder(f)
		case !unsupported(err) && !errors.Is(err, unix.ENOLCK):
			return command, err
		}
	}
	return command, noLocks{err}
}

// holder names the process that holds a POSIX lock; the holder of a descriptor's lock (-1) is not known.
func (call fcntl) holder(f *os.File) error {
	who := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart}
	if err := call(f.Fd(), unix.F_GETLK, &who); err == nil && who.Type != unix.F_UNLCK && who.Pid > 0 {
		return fmt.Errorf("%w (process %d)", ErrLocked, who.Pid)
	}
	return ErrLocked
}

// isAt reports whether name is the file that info describes.
func isAt(info fs.FileInfo, name string) bool {
	now, err := os.Stat(name)
	return err == nil && os.SameFile(info, now)
}

// heldLock is let go by closing its descriptor.
type heldLock struct{ f *os.File }

func (l heldLock) Close() error {
	held.Lock()
	defer held.Unlock()
	delete(held.by, l.f)
	return l.f.Close()
}
