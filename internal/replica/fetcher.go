package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

const (
	// shortestPause is the first before something is tried again; most failures are metadata that one side has not seen yet.
	shortestPause = 10 * time.Millisecond
	// complainAfter is the number of failures in a row, more than a second's worth, that is logged.
	complainAfter = 8
)

type fetcherID struct {
	leader int32
	slot   int
}

// fetcher copies partitions from one leader, over one connection and with one goroutine.
type fetcher struct {
	*replication
	leader int32
	wake   chan struct{}
	mu     struct {
		sync.Mutex
		// changes are cursors to take up, nil for one to drop.
		changes map[partitionID]*cursor
		// interrupt ends the fetch that waits at the leader; nil if there is none, or it is about to be ended.
		interrupt context.CancelFunc
	}

	// What follows belongs to the goroutine.
	line    Line
	cursors map[partitionID]*cursor
	// due are the cursors that may have something new to tell, or rest; allDue is when all were last.
	due     map[partitionID]*cursor
	allDue  time.Time
	session session
	backoff backoff
}

// cursor is a partition in one leader epoch.
type cursor struct {
	p     *Partition
	epoch record.LeaderEpoch
	// asked is what the session holds of it, if inSession.
	asked     position
	inSession bool
	backoff
}

// backoff grows with each failure in a row.
type backoff struct {
	failures  int
	notBefore time.Time
}

// failed reports whether it is time to tell of the failures.
func (b *backoff) failed(longest time.Duration) bool {
	b.notBefore = time.Now().Add(max(min(shortestPause<<min(b.failures, 16), longest), shortestPause))
	b.failures++
	return b.failures == complainAfter
}

// follow hands the partition to the fetcher of its leader, if it has one that is another node. Manager.hosting is held.
func (p *Partition) follow() {
	if p.fetcher != nil {
		p.fetcher.change(p.id(), nil)
		p.fetcher = nil
	}
	c, r := p.cluster, p.role.Load()
	if c == nil || p.log == nil || r.leads || r.retired || r.leader < 0 {
		return
	}
	id := fetcherID{r.leader, (int(p.topicID[15]) + int(p.tp.Partition)) % c.settings.Load().Fetchers}
	if c.fetchers[id] == nil {
		f := &fetcher{replication: c, leader: r.leader, wake: make(chan struct{}, 1), line: c.Line(r.leader), cursors: map[partitionID]*cursor{}}
		f.mu.changes, f.due = map[partitionID]*cursor{}, map[partitionID]*cursor{}
		c.fetchers[id] = f
		c.spawn(f.run)
	}
	p.fetcher = c.fetchers[id]
	p.fetcher.change(p.id(), &cursor{p: p, epoch: r.epoch})
}

// change does not let a new partition wait for the end of an idle fetch: its producers would wait as long.
func (f *fetcher) change(id partitionID, c *cursor) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mu.changes[id] = c
	if c != nil && f.mu.interrupt != nil {
		time.AfterFunc(2*shortestPause, f.mu.interrupt)
		f.mu.interrupt = nil
	}
	notify(f.wake)
}

func (f *fetcher) takeChanges(interrupt context.CancelFunc) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, c := range f.mu.changes {
		old := f.cursors[id]
		if c != nil {
			c.inSession = old != nil && old.inSession
			f.cursors[id], f.due[id], f.backoff.notBefore = c, c, time.Time{}
		} else if old != nil {
			f.session.forget(old)
			delete(f.cursors, id)
			delete(f.due, id)
		}
	}
	if len(f.mu.changes) > 0 {
		f.mu.changes = map[partitionID]*cursor{}
	}
	if f.mu.interrupt = interrupt; !f.session.answered {
		f.mu.interrupt = nil // it does not wait, and at least every second fetch gets through
	}
}

func (f *fetcher) run(ctx context.Context) {
	defer f.line.Close()
	for ctx.Err() == nil {
		if rest := f.round(ctx); rest > 0 {
			select {
			case <-f.wake:
			case <-time.After(rest):
			case <-ctx.Done():
			}
		}
	}
}

// round fetches once, or returns how long there is nothing to fetch.
func (f *fetcher) round(ctx context.Context) (rest time.Duration) {
	s := f.settings.Load()
	ctx, cancel := context.WithTimeout(ctx, s.FetchTimeout+s.FetchWait)
	defer cancel()
	f.takeChanges(cancel)
	if len(f.cursors) == 0 {
		f.line.Close()
		f.session.reset()
		return time.Hour
	}
	if rest := time.Until(f.backoff.notBefore); rest > 0 {
		return rest
	}
	req, wait := f.request(s)
	if req == nil {
		f.session.reset()
		return max(wait, time.Millisecond)
	}
	if err := f.fetch(ctx, req); err == nil {
		f.backoff = backoff{}
	} else if f.session.reset(); !errors.Is(err, context.Canceled) && f.backoff.failed(s.FetchBackoff) {
		f.logger.Warn("cannot fetch from a leader; it is tried again", "leader", f.leader, "partitions", len(f.cursors), "err", err)
	}
	return 0
}

func (f *fetcher) fetch(ctx context.Context, req *kmsg.FetchRequest) error {
	answer, err := f.line.Ask(ctx, req)
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.FetchResponse)
	if resp.ErrorCode != 0 {
		return kerr.ErrorForCode(resp.ErrorCode)
	}
	f.session.advance(resp.SessionID)
	var outside []*cursor
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			switch c, p := f.cursors[partitionID{t.TopicID, t.Partitions[i].Partition}], &t.Partitions[i]; {
			case c == nil || !c.inSession:
			case p.ErrorCode == kerr.TopicAuthorizationFailed.Code:
				return ErrNoClusterAction
			case p.ErrorCode == kerr.OffsetOutOfRange.Code:
				outside = append(outside, c)
			default:
				f.note(c, c.take(p))
			}
		}
	}
	for _, c := range outside { // only now: the next request takes the response's bytes
		f.note(c, c.realign(ctx, f.line))
	}
	return nil
}

// note has a partition that was answered looked at again, after a rest if it has failed.
func (f *fetcher) note(c *cursor, err error) {
	if f.due[c.p.id()] = c; err == nil {
		c.failures = 0
	} else if c.failed(f.settings.Load().FetchBackoff) {
		f.logger.Warn("cannot copy a partition; it is tried again", "partition", c.p.tp, "leader", f.leader, "offset", c.asked.end, "err", err)
	}
}
