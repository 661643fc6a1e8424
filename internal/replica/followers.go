package replica

import (
	"slices"
	"time"

	"github.com/samsalog/samsa/record"
)

// follower is what a leader knows of another replica, from its fetches in the present epoch.
type follower struct {
	id          int32
	brokerEpoch int64
	// start and end are those of its log; -1 before the first fetch.
	start, end record.Offset
	// leaderEnd is the leader's log end at the time of the last fetch, caughtUp the latest time of which it has all records.
	leaderEnd         record.Offset
	fetched, caughtUp time.Time
	// sleepers is the session in which the partition sleeps, as token; nil while it is awake.
	sleepers *Sleepers
	token    any
}

// enlistLocked makes the followers those of the role.
func (p *Partition) enlistLocked(r *role) {
	p.lead.followers = slices.DeleteFunc(p.lead.followers, func(f follower) bool { return !slices.Contains(r.replicas, f.id) })
	for _, id := range r.replicas {
		if id == r.leader || p.followerLocked(id) != nil {
			continue
		}
		f := follower{id: id, brokerEpoch: -1, start: record.NoOffset, end: record.NoOffset}
		if slices.Contains(r.isr, id) {
			f.caughtUp = time.Now()
		}
		p.lead.followers = append(p.lead.followers, f)
	}
}

func (p *Partition) followerLocked(id int32) *follower {
	if i := slices.IndexFunc(p.lead.followers, func(f follower) bool { return f.id == id }); i >= 0 {
		return &p.lead.followers[i]
	}
	return nil
}

// acknowledge takes a follower's fetch, which was found not to diverge in epoch, as its word that it has all before the offset.
// It reports whether that is more than it had.
func (p *Partition) acknowledge(read *Read, epoch record.LeaderEpoch, leaderEnd record.Offset) (more bool) {
	p.lead.Lock()
	defer p.lead.Unlock()
	r, f := p.role.Load(), p.followerLocked(read.Replica)
	if f == nil || r.epoch != epoch || read.ReplicaEpoch >= 0 && read.ReplicaEpoch < f.brokerEpoch {
		return false
	}
	f.rouse()
	if read.Offset >= leaderEnd {
		f.caughtUp = read.Received
	} else if read.Offset >= f.leaderEnd && f.fetched.After(f.caughtUp) {
		f.caughtUp = f.fetched
	}
	if f.start != read.ReplicaLogStart {
		p.lead.wakeLocked()
	}
	more = read.Offset > f.end
	f.brokerEpoch, f.start, f.end, f.leaderEnd, f.fetched = read.ReplicaEpoch, read.ReplicaLogStart, read.Offset, leaderEnd, read.Received
	// Below the start of the epoch there may be records that the last leader has committed without telling.
	if !slices.Contains(r.isr, f.id) && f.end >= max(r.start, p.log.HighWatermark()) && p.eligible(f) {
		p.proposeLocked(r, append(slices.Clone(r.isr), f.id))
	}
	return more
}

func (p *Partition) keepsUp(f *follower, now time.Time) bool {
	return f.sleepers != nil || f.end == p.log.LogEndOffset() || now.Sub(f.caughtUp) <= p.cluster.settings.Load().MaxLag
}

// eligible reports whether the controller would let a follower in: one that has started again since its fetch may have lost
// what it told of (KIP-903).
func (p *Partition) eligible(f *follower) bool {
	b := p.cluster.Image().Brokers[f.id]
	return b != nil && !b.Fenced && !b.InControlledShutdown && f.end >= 0 && (f.brokerEpoch < 0 || f.brokerEpoch == b.Epoch)
}

// review gives up followers that lag, and looks again at what time, settings and fencing may have changed.
func (p *Partition) review(now time.Time) {
	if !p.Leads() || !p.replicated(p.role.Load()) || p.log.Err() != nil {
		return
	}
	p.lead.Lock()
	r := p.role.Load()
	lags := func(id int32) bool {
		f := p.followerLocked(id)
		return f != nil && !p.keepsUp(f, now)
	}
	if slices.ContainsFunc(r.isr, lags) {
		p.proposeLocked(r, slices.DeleteFunc(slices.Clone(r.isr), lags))
	}
	p.lead.wakeLocked()
	p.lead.Unlock()
	p.advance(record.NoOffset, unknownBytes)
}

// nearest is the in-sync follower that a consumer in a rack should read from; nil if the leader is as good (KIP-392).
func (p *Partition) nearest(rack string, offset record.Offset) (id *int32) {
	if p.cluster == nil || rack == "" || !p.cluster.settings.Load().RackAware {
		return nil
	}
	near := func(id int32) bool {
		b := p.cluster.Image().Brokers[id]
		return b != nil && !b.Fenced && b.Rack != nil && *b.Rack == rack
	}
	if near(p.cluster.node) {
		return nil
	}
	p.lead.Lock()
	defer p.lead.Unlock()
	furthest := max(offset, 0)
	for _, f := range p.lead.followers {
		if near(f.id) && slices.Contains(p.role.Load().isr, f.id) && f.start <= offset && f.end >= furthest {
			id, furthest = new(f.id), f.end
		}
	}
	return id
}
