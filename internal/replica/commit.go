package replica

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/storage/producer"
)

// leadership is what moves the high watermark of a leader.
type leadership struct {
	sync.Mutex
	// settled is the end of what the leader itself may acknowledge.
	settled   record.Offset
	followers []follower
	// proposal is the last change of the in-sync replicas that was asked for.
	proposal *proposal
	// news is closed when a watermark or the role changes; nil while no one waits.
	news chan struct{}
}

func (l *leadership) wakeLocked() {
	if l.news != nil {
		close(l.news)
		l.news = nil
	}
}

func (l *leadership) next() <-chan struct{} {
	l.Lock()
	defer l.Unlock()
	if l.news == nil {
		l.news = make(chan struct{})
	}
	return l.news
}

// unknownBytes makes readers look for themselves how much there is.
const unknownBytes = math.MaxInt32

// replicated reports whether other brokers copy the partition.
func (p *Partition) replicated(r *role) bool { return p.cluster != nil && len(r.replicas) > 1 }

// advance notes that the leader has settled so many more bytes, up to an offset, and moves the high watermark as far as the
// followers allow (REP-2).
func (p *Partition) advance(settled record.Offset, bytes int64) {
	p.lead.Lock()
	r := p.role.Load()
	if !r.leads || p.log == nil {
		p.lead.Unlock()
		return
	}
	if settled > p.lead.settled {
		p.lead.settled = settled
		p.lead.rouseLocked()
	}
	moved, stableMoved := p.raise(p.committableLocked(r))
	if moved {
		p.lead.wakeLocked()
	}
	p.lead.Unlock()
	if !p.replicated(r) {
		p.watch.advanced(bytes, stableMoved)
	} else if moved {
		p.watch.committed(stableMoved)
	}
	if moved && p.cluster != nil {
		p.cluster.Advanced(p.tp)
	}
}

// raise reports whether the high watermark has moved, and whether the last stable offset has.
func (p *Partition) raise(to record.Offset) (moved, stableMoved bool) {
	before := p.log.Offsets()
	return p.log.SetHighWatermark(to) != before.HighWatermark, p.log.LastStableOffset() != before.LastStableOffset
}

// committableLocked is the end of what every replica has that could be elected, or is about to join those (REP-5).
func (p *Partition) committableLocked(r *role) record.Offset {
	if p.replicated(r) && p.underMinISR(r) {
		return record.NoOffset
	}
	to, pending := p.lead.settled, p.pendingLocked(r)
	for i := range p.lead.followers {
		f := &p.lead.followers[i]
		if f.end < to && (slices.Contains(r.isr, f.id) || pending.has(f.id) || p.keepsUp(f, time.Now()) && p.eligible(f)) {
			to = f.end
		}
	}
	return to
}

func (p *Partition) underMinISR(r *role) bool {
	return len(r.isr) < len(r.replicas) && len(r.isr) < p.log.Config().MinInsyncReplicas
}

// Waiter blocks until news is closed; false if the caller gives up before.
type Waiter func(news <-chan struct{}) bool

// errNotYet is what a condition of await returns while it does not hold.
var errNotYet = errors.New("not yet")

func (p *Partition) await(wait Waiter, condition func() error) error {
	err := condition()
	for err == errNotYet {
		news := p.lead.next()
		if err = condition(); err == errNotYet && !wait(news) {
			return ErrTimedOut
		}
	}
	return err
}

// AwaitCommit returns nil when all in-sync replicas have the record at last. epoch is the leader epoch from before it was
// written: after a time as a follower another record may stand at that offset (REP-6).
func (p *Partition) AwaitCommit(epoch record.LeaderEpoch, last record.Offset, wait Waiter) error {
	if p.cluster == nil {
		return nil
	}
	return p.await(wait, func() error {
		committed := p.log.HighWatermark() > last // before the role, which so vouches for it
		switch r := p.role.Load(); {
		case !r.leads || r.since > epoch:
			return ErrNotLeader
		case committed:
			return nil
		case p.underMinISR(r):
			return ErrNotEnoughReplicasAfterAppend
		}
		return errNotYet
	})
}

// AwaitLogStart returns nil when no living replica has records before start.
func (p *Partition) AwaitLogStart(start record.Offset, wait Waiter) error {
	return p.await(wait, func() error {
		p.lead.Lock()
		defer p.lead.Unlock()
		for _, f := range p.lead.followers {
			if b := p.cluster.Image().Brokers[f.id]; b != nil && !b.Fenced && f.start < start {
				return errNotYet
			}
		}
		return p.CheckLeads()
	})
}

// Term is a partition as a coordinator writes it: in one leader epoch, and only while enough replicas are in sync.
type Term struct{ *Partition }

// Append is refused unless o.LeaderEpoch is the present one.
func (t Term) Append(batch []byte, o storage.AppendOptions) (storage.AppendInfo, error) {
	if t.cluster != nil {
		if err := t.CheckInSync(); err != nil {
			return storage.AppendInfo{}, err
		}
	}
	return t.append(batch, o, o.LeaderEpoch)
}

// AppendMarker ends a transaction on the partition, and returns when that is committed.
func (p *Partition) AppendMarker(marker []byte, o storage.AppendOptions, wait Waiter) error {
	o.LeaderEpoch = p.LeaderEpoch()
	info, err := Term{p}.Append(marker, o)
	if errors.Is(err, producer.ErrInvalidProducerEpoch) {
		// The coordinator takes this as final, so what has raised the epoch must not be lost either.
		info.LastOffset = p.log.LogEndOffset() - 1
	} else if err != nil {
		return err
	}
	return cmp.Or(p.AwaitCommit(o.LeaderEpoch, info.LastOffset, wait), err)
}
