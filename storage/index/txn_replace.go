package index

import (
	"errors"
	"slices"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// Replace puts list in the place of the entries that end below an offset; later ones stay, as far as they can be read. It
// does not sync. Where there is no room the entries wait in memory, as those of Append do. A file without entries is removed.
func (x *Txn) Replace(list []AbortedTxn, below record.Offset) error {
	x.replacing.Lock()
	defer x.replacing.Unlock()
	x.mu.Lock()
	defer x.mu.Unlock()
	n, err := x.loadLocked()
	if err != nil {
		return err
	}
	list = slices.Clone(list)
	err = x.scan(0, n, func(_ int, a AbortedTxn) bool {
		if a.LastOffset >= below {
			list = append(list, a)
		}
		return true
	})
	if err != nil && !errors.Is(err, record.ErrCorruptBatch) {
		return err
	}
	if len(list) == 0 {
		return x.removeLocked()
	}
	err = x.cutLocked(0, list[len(list)-1].LastOffset)
	x.unsaved.Store(&unsavedTxns{list: list})
	x.count.Store(int64(len(list)))
	if err == nil {
		err = x.saveLocked()
	}
	if vfs.IsShortage(err) {
		return nil
	}
	return err
}

func (x *Txn) removeLocked() error {
	x.unsaved.Store(nil)
	x.count.Store(0)
	h := x.handle.Swap(nil)
	if h == nil {
		return nil
	}
	return errors.Join(h.Close(), x.pool.FS().Remove(x.path))
}
