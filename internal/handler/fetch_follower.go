package handler

import (
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/record"
)

// owesWatermarks reports whether a follower has yet to hear of a high watermark or a log start.
func (f *fetchCall) owesWatermarks() bool {
	if f.replica < 0 {
		return false
	}
	for i, p := range f.found {
		if told := f.parts[i]; p != nil && told.sentHW >= 0 && f.results[i].code == 0 {
			if o := p.Log().Offsets(); int64(o.HighWatermark) != told.sentHW || int64(o.LogStartOffset) != told.sentLogStart {
				return true
			}
		}
	}
	return false
}

// rouse brings back the partitions of a follower's session on which something has happened.
func (f *fetchCall) rouse() {
	s := f.followed
	if s == nil {
		return
	}
	for _, token := range s.sleepers.Roused(f.r.Received) {
		if p := token.(*fetchPart); s.index[p.key(s.byID)] == p {
			s.wake(p)
		}
	}
	if f.r.Received.Sub(s.allAwake) > replica.LongestSleep {
		s.allAwake = f.r.Received
		for _, p := range s.index {
			s.wake(p)
		}
	}
	f.parts = s.parts
}

func (s *fetchSession) wake(p *fetchPart) {
	if p.asleep {
		p.asleep, s.parts = false, append(s.parts, p)
	}
}

// doze lets the partitions sleep of which the follower knew everything before this answer.
func (f *fetchCall) doze() {
	if f.followed == nil {
		return
	}
	for i, r := range f.results {
		if p := r.part; r.code == 0 && r.fetched.Diverging == nil && int64(p.offset) == p.sentHW {
			p.asleep = f.found[i].Doze(f.followed.sleepers, p, f.replica, p.offset, record.Offset(p.sentLogStart))
		}
	}
}
