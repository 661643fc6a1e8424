package storage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/epoch"
	"github.com/samsalog/samsa/storage/segment"
)

// mendEpochs finds the leader epochs in the log again if their file is damaged or lacks some (LOG-10).
func (ld *loading) mendEpochs() error {
	l := ld.l
	cause := l.epochs.Damage()
	if cause == nil {
		if cause = ld.checkEpochs(); !errors.Is(cause, errEpochLacks) {
			return cause
		}
	}
	before := l.epochs.Entries()
	for i := max(0, floor(ld.list, ld.logStart)); i < len(ld.list); i++ {
		if err := ld.relearnEpochs(ld.list[i], ld.list[i+1:]); err != nil {
			return err
		}
	}
	if l.epochs.Damage() != nil || !slices.Equal(before, l.epochs.Entries()) {
		l.event(Event{Kind: EpochsRebuilt, File: l.path(epoch.File), Err: cause})
	}
	return nil
}

var errEpochLacks = errors.New("it lacks a leader epoch")

// checkEpochs holds the history against both ends of what recovery has not read. As a rule that costs one read, in the
// active segment.
func (ld *loading) checkEpochs() error {
	if ld.believed <= ld.logStart {
		return nil
	}
	epochs := ld.l.epochs
	last, known := epochs.EpochFor(ld.believed - 1)
	if next, _ := epochs.EpochFor(ld.believed); !known || next != last || ld.believed == ld.end { // else recovery has confirmed it
		e, o, err := epochFrom(ld.list, ld.believed-1)
		if err != nil {
			return err
		}
		if have, _ := epochs.EpochFor(o); e > have {
			return fmt.Errorf("%w: %d, of offset %d", errEpochLacks, e, o)
		}
	}
	first, known := epochs.Earliest()
	if known && first.StartOffset <= ld.logStart {
		return nil
	}
	e, o, err := epochFrom(ld.list, ld.logStart)
	if err != nil || e < 0 || known && (o >= first.StartOffset || e > first.Epoch) {
		return err
	}
	err = fmt.Errorf("%w: %d, of offset %d", errEpochLacks, e, o)
	if known { // no proof of a log start, and a wrong one would have records deleted
		err = fmt.Errorf("%w; it began at offset %d: if records had been deleted up to there, they can be read again", err, first.StartOffset)
	}
	return err
}

// epochFrom returns leader epoch and offset of the first record from o on; -1 where there is none, or it cannot be read.
func epochFrom(list []*segment.Segment, o record.Offset) (record.LeaderEpoch, record.Offset, error) {
	for _, s := range list[max(0, floor(list, o)):] {
		loc, ok, err := s.Find(o, s.Size())
		if err != nil {
			return record.NoLeaderEpoch, record.NoOffset, unlessDamage(err)
		}
		if ok {
			return loc.Header.LeaderEpoch, max(o, loc.Header.BaseOffset), nil
		}
	}
	return record.NoLeaderEpoch, record.NoOffset, nil
}

// relearnEpochs reads the batch headers of s up to the epoch with which the later segments begin: mostly just one.
func (ld *loading) relearnEpochs(s *segment.Segment, later []*segment.Segment) error {
	next, _, err := epochFrom(later, 0)
	if err != nil {
		return err
	}
	sc, err := s.Scan(0, s.Size())
	if err != nil {
		return err
	}
	defer sc.Close()
	for sc.Next() {
		h := sc.Header()
		if h.LeaderEpoch < 0 || h.LastOffset() < ld.logStart {
			continue
		}
		start := max(h.BaseOffset, ld.logStart)
		if h.LeaderEpoch == 0 && s == ld.list[0] && sc.Position() == 0 {
			start = ld.logStart // what compaction has removed in front of it was of no other epoch
		}
		ld.l.epochs.Relearn(h.LeaderEpoch, start)
		if h.LeaderEpoch == next {
			break
		}
	}
	return unlessDamage(sc.Err())
}

// unlessDamage drops an error that tells of damaged batches: recovery or a reader reports those.
func unlessDamage(err error) error {
	if errors.Is(err, record.ErrCorruptBatch) {
		return nil
	}
	return err
}
