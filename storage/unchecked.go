package storage

import (
	"slices"
	"sync/atomic"

	"github.com/samsalog/samsa/record"
)

// unchecked are the offsets for which nobody has held the transaction indexes against the log yet.
type unchecked struct {
	// below is where the part of the log ends that loading has not read. What follows was indexed by this process.
	below record.Offset
	// done are ranges that were checked since; they do not touch each other, and the newest is the last.
	done atomic.Pointer[[]span]
}

// span is the offsets from … to-1.
type span struct{ from, to record.Offset }

// maxSpans is for how many readers at different places it is remembered. Forgetting costs a second check, no more.
const maxSpans = 64

func (u *unchecked) spans() []span {
	if list := u.done.Load(); list != nil {
		return *list
	}
	return nil
}

// of returns the part of s that has to be checked; false: none.
func (u *unchecked) of(s span) (span, bool) {
	s.to = min(s.to, u.below)
	for _, d := range u.spans() {
		if d.from <= s.from && s.from < d.to {
			s.from = d.to
		}
	}
	return s, s.from < s.to
}

// remove remembers that s was checked. Of two calls at one time, one may be forgotten.
func (u *unchecked) remove(s span) {
	list := slices.DeleteFunc(slices.Clone(u.spans()), func(d span) bool {
		touches := d.from <= s.to && s.from <= d.to
		if touches {
			s = span{min(s.from, d.from), max(s.to, d.to)}
		}
		return touches
	})
	list = append(list[max(0, len(list)+1-maxSpans):], s)
	u.done.Store(&list)
}
