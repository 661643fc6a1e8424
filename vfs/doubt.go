package vfs

import (
	"fmt"
	"io/fs"
	"os"
)

// putAwayLocked closes the descriptor of a handle that lives on; x.mu is held, so that nobody opens and syncs the file before
// the outcome is known. NFS and quotas report a failed write to close, and to no fsync after it (VFS-7).
func (x *Handle) putAwayLocked(f File) {
	if err := f.Close(); err != nil && x.doubt == nil && x.flag&(os.O_WRONLY|os.O_RDWR) != 0 {
		// As an error of fsync it is final, even if it only says that there was no room.
		x.doubt = &fs.PathError{Op: "sync", Path: x.name, Err: fmt.Errorf("earlier writes may be lost: %w", err)}
	}
}

// doubted is a file that may have lost writes. It can still be read.
type doubted struct {
	File
	err error
}

func (d doubted) WriteAt([]byte, int64) (int, error) { return 0, d.err }
func (d doubted) Sync() error                        { return d.err }
