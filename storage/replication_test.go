package storage

import (
	"errors"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/epoch"
	"github.com/samsalog/samsa/vfs"
)

func TestARefusedCopyLeavesNoEpochBehind(t *testing.T) {
	var full atomic.Bool
	w := worldOn(t, vfs.NewFault(vfs.NewMem(), func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite && full.Swap(false) {
			return syscall.ENOSPC
		}
		return nil
	}))
	l := w.open()
	defer w.close(l)
	batch := func(base record.Offset, e record.LeaderEpoch) []byte {
		o := record.DefaultBuilderOptions()
		o.BaseOffset, o.LeaderEpoch = base, e
		b := record.NewBuilder(o)
		b.Append(1, nil, nil, nil)
		return b.Build()
	}
	copied, next := AppendOptions{Origin: Replication, LeaderEpoch: 7}, append(batch(1, 5), batch(2, 7)...)
	w.append(l, batch(0, 5), copied)
	full.Store(true)
	if _, err := l.Append(next, copied); !errors.Is(err, ErrShortage) {
		t.Fatal(err)
	}
	w.append(l, next, copied)
	if got := l.LeaderEpochs(); !slices.Equal(got, []epoch.Entry{{Epoch: 5}, {Epoch: 7, StartOffset: 2}}) {
		t.Error(got)
	}
}
