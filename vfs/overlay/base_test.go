package overlay

import (
	"errors"
	"io"
	"testing"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/vfs"
)

type lockless struct{ vfs.FS }

func (lockless) LockShared(string) (io.Closer, error) { return nil, errors.ErrUnsupported }

func TestBaseThatCannotLockIsRead(t *testing.T) {
	base := vfs.NewMem()
	if err := base.MkdirAll("/d", 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, base, "/d/"+layout.LockFile, "")
	over, err := Open(Options{Base: lockless{base}, Roots: []string{"/d"}, Scratch: vfs.NewMem(), Dir: "/scratch"})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(over.Disturbed(), over.Close()); err != nil {
		t.Error(err)
	}
}
