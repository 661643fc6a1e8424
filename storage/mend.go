package storage

import (
	"errors"
	"math"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/segment"
	"github.com/samsalog/samsa/vfs"
)

var (
	errMissingIndex = errors.New("an index file is missing")
	errCutIndex     = errors.New("an index file has lost its end")
)

// repairSealed looks after sealed segments whose indexes are incomplete; their logs are trusted. What the listing of the
// directory does not show is found at first use (LOG-10).
func (ld *loading) repairSealed(files []file) error {
	for i, f := range files {
		s := ld.list[i]
		switch {
		case !f.index || !f.timeIndex:
			if err := s.Repair(errMissingIndex); err != nil {
				return err
			}
		case f.indexCut:
			if err := s.Repair(errCutIndex); err != nil && !vfs.IsShortage(err) { // its whole entries serve meanwhile
				return err
			}
		}
		if err := ld.repairTxnIndex(s, f); err != nil {
			return err
		}
	}
	return nil
}

// txnIndexDamage is what can be seen to be wrong with a transaction index without reading the log.
func txnIndexDamage(s *segment.Segment, f file) error {
	switch {
	case !f.txnIndex:
		return nil
	case f.txnIndexCut:
		return errCutIndex
	}
	return s.TxnIndexSanity()
}

// repairTxnIndex makes a damaged transaction index anew from the markers of its segment.
func (ld *loading) repairTxnIndex(s *segment.Segment, f file) error {
	cause := txnIndexDamage(s, f)
	if !errors.Is(cause, errCutIndex) && !errors.Is(cause, record.ErrCorruptBatch) {
		return cause
	}
	aborted, below, err := ld.l.abortedIn(ld.list, s, endOf(s, math.MaxInt64))
	if err != nil {
		return err
	}
	if err := s.ReplaceAborted(aborted, below); err != nil {
		return err
	}
	if len(aborted) > 0 {
		ld.l.rebuilt(s.TxnIndexPath(), cause)
	}
	return syncMended(s)
}

// syncMended makes a new transaction index durable. Where there is no room it serves from memory.
func syncMended(s *segment.Segment) error {
	if err := s.Sync(); !vfs.IsShortage(err) || failedSync(err) {
		return err
	}
	return nil
}

// repairSnapshots makes the cut snapshots at the bases of these segments anew.
func (ld *loading) repairSnapshots(list []*segment.Segment) error {
	for _, o := range ld.cutSnapshots {
		if i := floor(list, o); i < 0 || list[i].Base() != o {
			continue
		}
		if err := ld.remakeSnapshot(o); err != nil {
			return err
		}
	}
	return nil
}

// remakeSnapshot works the state at a segment's base out from an older snapshot and the log.
func (ld *loading) remakeSnapshot(base record.Offset) error {
	state, err := ld.l.producersAt(ld.list, base, base)
	if err != nil {
		return err
	}
	return ld.snapshotAt(base, state)
}

func (l *Log) discarded(path string, cause error) {
	l.event(Event{Kind: SnapshotDiscarded, File: path, Err: cause})
}
