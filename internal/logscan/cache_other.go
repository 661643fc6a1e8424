//go:build !linux

package logscan

import "github.com/samsalog/samsa/vfs"

// cache is known on Linux only; elsewhere pages stay as the system likes.
type cache struct{}

func (cache) open(vfs.File, int64) {}

func (cache) copyAt([]byte, int64) int { return 0 }

func (cache) begin(int64, int64) {}

func (cache) goOn(int64) {}

func (cache) readAt(f vfs.File, b []byte, at int64) (int, error) { return f.ReadAt(b, at) }

func (cache) giveBack(int64, int64) {}
