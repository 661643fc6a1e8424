package scrub

import (
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/samsalog/samsa/vfs"
)

func TestNoDescriptorIsNoFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		none := false
		o := options(vfs.NewFault(directory(t), func(op vfs.Op) error {
			if op.Kind == vfs.OpOpen || op.Kind == vfs.OpReadDir {
				if none = !none; none {
					return syscall.EMFILE
				}
			}
			return nil
		}))
		passed := make(chan Pass, 1)
		o.Passed = func(_ string, p Pass) { passed <- p }
		defer Start(o).Close()
		if p := <-passed; p.Segments != 6 || p.Errors+p.Warnings > 0 {
			t.Errorf("%+v", p)
		}
	})
}
