package vfs

import "golang.org/x/sys/unix"

// blockBytes is the unit of the counts of blocks.
func blockBytes(st *unix.Statfs_t) uint64 { return uint64(st.Bsize) }

// lockCommands are the ways to lock, best first.
func lockCommands() []int { return []int{unix.F_SETLK} }
