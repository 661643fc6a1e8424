package vfs

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Rename closes files of the pool that are in the way, and waits a while for those in use. Windows, also as the host of a
// share, neither renames a directory with an open file in it nor replaces an open file.
func (p patientFS) Rename(from, to string) error {
	const tries, pause = 200, 10 * time.Millisecond
	err := p.FS.Rename(from, to)
	for try := 0; try < tries && (errors.Is(err, fs.ErrPermission) || hostBusy(err)); try++ {
		if try > 0 {
			time.Sleep(pause)
		}
		p.h.vacate(from)
		p.h.vacate(to)
		err = p.FS.Rename(from, to)
	}
	return err
}

// vacate closes the idle files at and below path.
func (h *Handles) vacate(path string) {
	h.mu.Lock()
	open := slices.Clone(h.ring)
	h.mu.Unlock()
	below := filepath.Clean(path) + string(filepath.Separator)
	for _, x := range open {
		x.mu.Lock()
		if x.name == path || strings.HasPrefix(x.name, below) {
			if f := x.detachLocked(); f != nil {
				h.remove(x)
				x.putAwayLocked(f)
			}
		}
		x.mu.Unlock()
	}
}
