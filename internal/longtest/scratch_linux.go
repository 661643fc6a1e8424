package longtest

import (
	"os"
	"syscall"
)

// spareTheDisk has temporary folders made in memory, if there is room and no TMPDIR. Creating and syncing files took most of the
// time of whole brokers' tests; what a power cut does to them is tested on vfs.Mem.
func spareTheDisk() {
	const dir, room, noExec, writable = "/dev/shm", 4 << 30, 8, 2
	var fs syscall.Statfs_t
	if os.Getenv("TMPDIR") != "" || syscall.Access(dir, writable) != nil || syscall.Statfs(dir, &fs) != nil {
		return
	}
	if fs.Flags&noExec == 0 && fs.Bavail*uint64(fs.Bsize) >= room {
		_ = os.Setenv("TMPDIR", dir) // name and value are valid
	}
}
