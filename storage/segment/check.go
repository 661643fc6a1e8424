package segment

import (
	"errors"
	"fmt"
	"math"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// Indexes have neither a length nor a checksum in them: that one has lost its end, only the log can tell (SEG-4).

// errSparse is mended without a word: many starts with few appends between them leave the same as a cut.
var errSparse = fmt.Errorf("%w: the offset index ends long before it", errIndex)

// firstLook checks the offset index before its first use, and makes it anew if need be.
func (s *Segment) firstLook() error {
	if s.looked.Load() {
		return nil
	}
	err := s.checkOffsets(math.MaxInt64)
	if vfs.IsShortage(err) {
		return err
	}
	if Contradicts(err) {
		err = s.repair(err)
	}
	if err != nil && !vfs.IsShortage(err) { // on a full disk readers make do with what is left of it
		return err
	}
	s.looked.Store(true)
	return nil
}

// checkOffsets looks for zeros at the end of the offset index, and holds its last entry below upTo against the log.
func (s *Segment) checkOffsets(upTo record.Offset) error {
	x := s.offsets.Load()
	if err := x.TailSanity(); err != nil {
		if s.offsets.Load() != x {
			return nil // somebody else has made it anew
		}
		return asIndexError(err)
	}
	_, pos, err := s.lookup(math.MaxInt64)
	if err != nil {
		return err
	}
	if pos == 0 && x.Entries() > 0 {
		return fmt.Errorf("%w: the offset index ends in zeros", errIndex)
	}
	return s.checkLastEntry(upTo)
}

// checkLastEntry wants a batch where the last entry below upTo points, and no long run of batches without an entry behind it.
// A short one means nothing: each start begins to count the interval anew, and releases before 4.4 indexed chunks.
func (s *Segment) checkLastEntry(upTo record.Offset) error {
	off, pos, err := s.lookup(upTo - 1)
	if err != nil {
		return err
	}
	far := int64(pos) + max(4*int64(s.o.IndexInterval), s.Size()/64)
	if pos == 0 && far >= s.Size() {
		return nil
	}
	sc, err := s.Scan(int64(pos), s.Size())
	if err != nil {
		return err
	}
	defer sc.Close()
	there := sc.Next() && sc.Position() == int64(pos) && sc.Header().LastOffset() <= off
	if pos > 0 && !there && unlessDamage(sc.Err()) == nil {
		return fmt.Errorf("%w: no batch at position %d of offset %d", errIndex, pos, off)
	}
	far += int64(sc.Header().SizeInBytes)
	for far < s.Size() && sc.Next() && sc.Header().LastOffset() < upTo && s.Fits(sc.Header().LastOffset()) {
		if sc.Position() > far {
			return errSparse
		}
	}
	return unlessDamage(sc.Err())
}

// sampleBytes is how much is read behind the last time index entry for a larger timestamp. Where timestamps rise, that
// entry is of one of the last batches; where they do not, starts and lookups must not read whole segments.
const sampleBytes = 1 << 20

// checkLargest looks for a timestamp above ts from position from on, and in the last batches if it does not get that far.
func (s *Segment) checkLargest(ts, from int64) error {
	largest, whole, err := s.largestFrom(from, sampleBytes)
	if err == nil && !whole && largest <= ts {
		s.sampled.Store(true)
		_, last, failed := s.lookup(math.MaxInt64)
		if failed != nil {
			return failed
		}
		largest, _, err = s.largestFrom(int64(last), sampleBytes)
	}
	if err != nil || largest <= ts {
		return unlessDamage(err)
	}
	return timesEndEarly(ts, largest)
}

func timesEndEarly(ts, largest int64) error {
	return fmt.Errorf("%w: the time index ends at timestamp %d, the log has %d", errIndex, ts, largest)
}

// largestFrom returns the largest timestamp from a position on; whole is false if that would cost more than budget.
func (s *Segment) largestFrom(from, budget int64) (ts int64, whole bool, err error) {
	sc, err := s.Scan(from, s.Size())
	if err != nil {
		return 0, false, err
	}
	defer sc.Close()
	ts = record.NoTimestamp
	for sc.Cost() < budget && sc.Next() && s.Fits(sc.Header().LastOffset()) {
		ts = max(ts, sc.Header().MaxTimestamp)
	}
	return ts, sc.Cost() < budget, sc.Err()
}

// ConfirmLargest makes sure of the largest timestamp, even if all batch headers have to be read for it. It is for whoever is
// about to delete the segment for its age.
func (s *Segment) ConfirmLargest() error {
	if _, _, err := s.MaxTimestamp(); err != nil || !s.sampled.Load() {
		return err
	}
	largest, _, err := s.largestFrom(0, math.MaxInt64)
	if unlessDamage(err) != nil {
		return err
	}
	// The offset stays, since those in the index of an active segment must not fall. The next start finds that they disagree.
	s.largest.Lock()
	ts := s.largest.ts
	s.largest.ts = max(ts, largest)
	s.largest.Unlock()
	s.sampled.Store(false)
	if largest <= ts || err != nil {
		return nil
	}
	return s.repair(timesEndEarly(ts, largest))
}

// unlessDamage drops an error that tells of damaged batches: they say nothing about an index.
func unlessDamage(err error) error {
	if errors.Is(err, record.ErrCorruptBatch) {
		return nil
	}
	return err
}
