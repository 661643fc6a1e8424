//go:build linux || darwin

package vfs

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

func hostOpen(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(name, flag, perm)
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
