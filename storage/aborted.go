package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/index"
	"github.com/samsalog/samsa/storage/segment"
)

// abortedBetween returns the aborted transactions that overlap from … to-1; list begins with the segment that holds from.
func (l *Log) abortedBetween(list []*segment.Segment, from, to record.Offset) ([]index.AbortedTxn, error) {
	if s, some := l.unchecked.of(span{from, to}); some {
		c := abortCheck{l: l, span: s, open: map[record.ProducerID]record.Offset{}}
		if err := c.run(list); err != nil {
			return nil, err
		}
	}
	all := []index.AbortedTxn{}
	for _, s := range list {
		found, complete, err := s.Aborted(from, to)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
		if complete {
			break
		}
	}
	return all, nil
}

// abortCheck follows the transactions that have records in a span to their markers, and sees to it that the aborted ones
// are indexed (LOG-10). Nothing but the log can tell: an index that has lost whole entries, or is gone, looks like that of a
// segment with fewer aborts.
type abortCheck struct {
	l *Log
	span
	// open is the first offset seen of each transaction without a marker so far; waiting is how many lie in the span.
	open          map[record.ProducerID]record.Offset
	waiting       int
	widened, done bool
}

var errAbortLacks = errors.New("it lacks an aborted transaction")

func (c *abortCheck) run(list []*segment.Segment) error {
	whole := true
	for i := max(0, floor(list, c.from)); i < len(list) && !c.done; i++ {
		err := c.segment(list[i])
		if unlessDamage(err) != nil {
			return err
		}
		whole = whole && err == nil
	}
	if !whole {
		return nil // what lies behind the damage is checked by whoever reads there
	}
	if !c.done {
		c.to = c.l.unchecked.below
	}
	c.l.unchecked.remove(c.span)
	return nil
}

func (c *abortCheck) segment(s *segment.Segment) error {
	pos, err := s.PositionOf(max(c.from, s.Base()))
	if err != nil {
		return err
	}
	sc, err := s.Scan(pos, s.Size())
	if err != nil {
		return err
	}
	defer sc.Close()
	for mended := false; sc.Next() && !c.endsAt(sc.Header().BaseOffset); {
		first, ended := c.follow(sc.Header())
		if !ended || mended {
			continue
		}
		err := checkMarker(s, sc, first)
		if mended = errors.Is(err, errAbortLacks); mended {
			err = c.l.mendTxnIndex(s, err)
		}
		if err != nil {
			return err
		}
	}
	return sc.Err()
}

// endsAt reports whether the batches from o on need not be read. Once, the span is widened to what had to be read for it,
// or each fetch would follow long transactions to their ends again.
func (c *abortCheck) endsAt(o record.Offset) bool {
	switch {
	case o >= c.l.unchecked.below:
		c.to, c.waiting = o, 0
	case o >= c.to && c.waiting == 0 && !c.widened:
		c.to, c.waiting, c.widened = o, len(c.open), true
	}
	c.done = o >= c.to && c.waiting == 0
	return c.done
}

// follow takes a batch into account. If it ends a transaction of which records were seen, first is the offset of the first.
func (c *abortCheck) follow(h *record.Header) (first record.Offset, ended bool) {
	if !h.IsTransactional() || h.Count == 0 {
		return 0, false
	}
	first, open := c.open[h.ProducerID]
	switch {
	case open && h.IsControl():
		delete(c.open, h.ProducerID)
		if first < c.to {
			c.waiting--
		}
		return first, true
	case !open && !h.IsControl():
		c.open[h.ProducerID] = h.BaseOffset
		if h.BaseOffset < c.to {
			c.waiting++
		}
	}
	return 0, false
}

// checkMarker returns errAbortLacks if the current batch aborts records from first on, and the index does not say so.
func checkMarker(s *segment.Segment, sc *segment.Scanner, first record.Offset) error {
	marker, err := sc.ReadMarker()
	if marker == nil || marker.Type != record.ControlAbort {
		return unlessDamage(err)
	}
	id, last := sc.Header().ProducerID, sc.Header().LastOffset()
	found, _, err := s.Aborted(last, first+1) // those that reach over both
	if unlessDamage(err) != nil || slices.ContainsFunc(found, func(a index.AbortedTxn) bool { return a.ProducerID == id && a.LastOffset == last }) {
		return err
	}
	return fmt.Errorf("%w: that of producer %d, up to offset %d", errAbortLacks, id, last)
}

// mendTxnIndex makes the transaction index of s anew while the log is in use. Appends go on while it is read.
func (l *Log) mendTxnIndex(s *segment.Segment, cause error) error {
	cuts := l.cuts.seen()
	aborted, below, err := l.abortedIn(l.list(), s, l.end.Load())
	if err != nil {
		return err
	}
	l.flushing.Lock() // keeps truncation, compaction's swap and Close away
	defer l.flushing.Unlock()
	l.mu.Lock()
	stale := l.usableLocked() != nil || l.cuts.seen() != cuts || !slices.Contains(l.list(), s)
	if !stale {
		err = s.ReplaceAborted(aborted, below)
	}
	path := s.TxnIndexPath()
	l.mu.Unlock()
	if err == nil && !stale {
		err = syncMended(s)
	}
	switch {
	case stale || l.gone(s, err):
		return fs.ErrClosed // the reader begins anew
	case err != nil:
		return l.failUnlessShort("making a transaction index anew", err)
	}
	l.rebuilt(path, cause)
	return nil
}

// abortedIn reads the transactions that markers in s abort. They are all that end below an offset: end, unless damage is in
// the way.
func (l *Log) abortedIn(list []*segment.Segment, s *segment.Segment, end *mark) (aborted []index.AbortedTxn, below record.Offset, err error) {
	state, err := l.producersAt(list, s.Base(), s.Base())
	if err != nil {
		return nil, 0, err
	}
	err = replay(state, s, 0, l.visible(s, end), func(a index.AbortedTxn) error {
		aborted = append(aborted, a)
		return nil
	})
	if err != nil {
		return aborted, state.MapEnd(), unlessDamage(err)
	}
	return aborted, end.offset, nil
}
