package vfs

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// blockBytes is the unit of the counts of blocks. Bsize is the best size of a transfer: 256 times as much on virtiofs.
func blockBytes(st *unix.Statfs_t) uint64 { return uint64(cmp.Or(st.Frsize, st.Bsize)) }

// lockCommands are the ways to lock, best first. The lock of an open file description outlives the closing of other
// descriptors of its file, but proot, 9p and older gVisor do not know it.
func lockCommands() []int { return []int{unix.F_OFD_SETLK, unix.F_SETLK} }
