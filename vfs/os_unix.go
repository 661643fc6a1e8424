//go:build linux || darwin

package vfs

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// hostOpen is os.OpenFile without its attempt to poll the file, which takes five system calls and always fails on a disk.
func hostOpen(name string, flag int, perm fs.FileMode) (*os.File, error) {
	for {
		fd, err := syscall.Open(name, flag|syscall.O_CLOEXEC, uint32(perm.Perm()))
		if err == nil {
			return os.NewFile(uintptr(fd), name), nil
		} else if err != syscall.EINTR {
			return nil, &fs.PathError{Op: "open", Path: name, Err: err}
		}
	}
}

func hostBusy(error) bool   { return false }
func hostNoLink(error) bool { return false }

// diskUsage reports the size of path's file system and what an ordinary user may still fill.
func diskUsage(path string) (total, usable uint64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return 0, 0, err
	}
	block := blockBytes(&st)
	return st.Blocks * block, st.Bavail * block, nil
}
