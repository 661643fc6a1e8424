package replica

import (
	"cmp"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
)

// role is what the image says of the partition, as this node sees it.
type role struct {
	leads          bool
	leader         int32
	epoch          record.LeaderEpoch
	partitionEpoch int32
	replicas       []int32
	isr            []int32
	// since is the epoch from which this node has led without a break, start the log end at which the present one began.
	since record.LeaderEpoch
	start record.Offset
	// retired: the replica is no longer here, or another Partition stands for it.
	retired bool
}

// become takes over what the image says. A new leader records its epoch before the role is published (REP-4).
func (p *Partition) become(node int32, m *metadata.Partition) (err error) {
	r := &role{leads: m.Leader == node, leader: m.Leader, epoch: m.LeaderEpoch, partitionEpoch: m.PartitionEpoch, replicas: m.Replicas, isr: m.ISR, since: m.LeaderEpoch}
	p.turn.Lock()
	old := cmp.Or(p.role.Load(), &role{epoch: record.NoLeaderEpoch})
	newTerm := old.epoch != r.epoch || old.leads != r.leads
	if old.leads {
		r.since, r.start = old.since, old.start
	}
	if newTerm && r.leads && p.log != nil {
		r.start = p.log.LogEndOffset()
		err = cmp.Or(p.log.AssignLeaderEpoch(r.epoch), p.tellCut())
	} else if newTerm {
		err = p.cutDamage(m)
	}
	p.assume(r, newTerm)
	p.turn.Unlock()
	p.announce(newTerm)
	if p.cluster != nil && r.leads && !newTerm {
		p.tellISR(old.isr, r.isr)
	}
	return err
}

// retire ends all work on the replica.
func (p *Partition) retire(leader int32, epoch record.LeaderEpoch) {
	p.turn.Lock()
	p.assume(&role{leader: leader, epoch: epoch, retired: true}, true)
	p.turn.Unlock()
	p.announce(true)
}

// assume publishes a role, with the followers that belong to it.
func (p *Partition) assume(r *role, newTerm bool) {
	p.lead.Lock()
	defer p.lead.Unlock()
	p.role.Store(r)
	p.lead.rouseLocked()
	if newTerm {
		p.lead.followers, p.lead.settled = nil, r.start
	}
	if p.cluster != nil && r.leads {
		p.enlistLocked(r)
	}
	p.lead.wakeLocked()
}

// announce tells those who work on the partition of its new role.
func (p *Partition) announce(newTerm bool) {
	p.advance(record.NoOffset, unknownBytes)
	if newTerm {
		p.watch.changed()
		p.follow()
	}
}
