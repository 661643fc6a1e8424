package scrub

import (
	"context"
	"io/fs"
	"time"

	"github.com/samsalog/samsa/vfs"
)

// waitingFS waits for descriptors: that there is none is no finding about a file, and the scrub has time.
type waitingFS struct {
	vfs.FS
	ctx context.Context
}

func (w waitingFS) again(err error) bool { return vfs.IsExhausted(err) && wait(w.ctx, time.Second) }

func (w waitingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	for {
		if f, err := w.FS.OpenFile(name, flag, perm); !w.again(err) {
			return f, err
		}
	}
}

func (w waitingFS) ReadDir(dir string) ([]fs.DirEntry, error) {
	for {
		if list, err := w.FS.ReadDir(dir); !w.again(err) {
			return list, err
		}
	}
}
