package savepoint

import (
	"testing"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

func TestPathsThatAreNotUTF8(t *testing.T) {
	const dir = "/caf\xe9"
	mem := vfs.NewMem()
	unpack(t, mem, "kafka-4.4.0-clean", dir)
	for _, name := range []string{"/\xe9.txt", "/\xe8.txt", "/\xe9-0/00000000000000000000.log"} {
		testarchive.Put(t, mem, dir+name, []byte(name))
	}
	want := tree(t, mem, dir)
	save(t, mem, dir)
	upheaval(t, mem, dir, 1)
	rollBack(t, mem)
	sameTree(t, tree(t, mem, dir), want)
}

// A plain POSIX lock is dropped when its process closes any descriptor of the file.
func TestLockFileIsNotOpened(t *testing.T) {
	mem := fixture(t)
	testarchive.Put(t, mem, "/data/"+layout.LockFile, nil)
	fsys := vfs.NewFault(mem, func(op vfs.Op) error {
		if op.Kind == vfs.OpOpen && op.Path == "/data/"+layout.LockFile {
			t.Error(op)
		}
		return nil
	})
	save(t, fsys, "/data")
	rollBack(t, fsys)
}
