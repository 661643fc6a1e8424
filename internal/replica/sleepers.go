package replica

import (
	"slices"
	"sync"
	"time"

	"github.com/samsalog/samsa/record"
)

// LongestSleep is when both ends of a fetch session look at all its partitions again. Retention moves a log start without waking
// anyone.
const LongestSleep = 30 * time.Second

// Sleepers are the partitions of a follower's fetch session on which nothing happens. Fetches pass them over until they are
// roused, so that a fetch costs what its busy partitions cost.
type Sleepers struct {
	mu sync.Mutex
	// heard is the time of the session's last fetch, which counts for all that sleep.
	heard  time.Time
	roused []any
	wait   *Wait
}

// Roused notes a fetch, and returns the tokens of the partitions that were roused since the last call.
func (s *Sleepers) Roused(heard time.Time) (tokens []any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tokens, s.roused, s.heard, s.wait = s.roused, nil, heard, nil
	return tokens
}

// WatchSleepers has w finished when one of them is roused.
func (w *Wait) WatchSleepers(s *Sleepers) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wait = w; len(s.roused) > 0 {
		w.finish()
	}
}

// Doze puts the partition among s, if that follower is in sync, has all records, and was told these watermarks.
func (p *Partition) Doze(s *Sleepers, token any, replica int32, highWatermark, logStart record.Offset) bool {
	p.lead.Lock()
	defer p.lead.Unlock()
	f, o := p.followerLocked(replica), p.log.Offsets()
	if f == nil || f.end != o.LogEndOffset || highWatermark != o.LogEndOffset || logStart != o.LogStartOffset || !slices.Contains(p.role.Load().isr, replica) {
		return false
	}
	f.rouse()
	f.sleepers, f.token = s, token
	return true
}

func (f *follower) rouse() {
	s := f.sleepers
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.roused = append(s.roused, f.token); s.wait != nil {
		s.wait.finish()
	}
	f.caughtUp, f.sleepers, f.token = s.heard, nil, nil
}

func (l *leadership) rouseLocked() {
	for i := range l.followers {
		l.followers[i].rouse()
	}
}

// alertFollowers has their fetches look at the partition now.
func (p *Partition) alertFollowers() {
	p.lead.Lock()
	p.lead.rouseLocked()
	p.lead.Unlock()
	p.watch.changed()
}
