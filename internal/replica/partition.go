package replica

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
)

// Partition is one replica hosted here: its log and, while this node leads it, the leader's duties.
type Partition struct {
	tp      record.TopicPartition
	topicID record.UUID
	// log is nil while the partition is offline (err says why).
	log *storage.Log
	err error
	// role is replaced as a whole by each metadata change.
	role  atomic.Pointer[role]
	watch watchList
	// turn is held exclusively while the role changes or a follower writes, and shared by a leader's writes (REP-7).
	turn sync.RWMutex
	lead leadership

	// cluster is nil on a single node, and what follows unused.
	cluster *replication
	fetcher *fetcher
	// cutUntold, under turn: the directory's checkpoints do not know of the last truncation.
	cutUntold bool
	// lag is how many committed offsets a follower lacked at its last fetch.
	lag                                    atomic.Int64
	throttledAsLeader, throttledAsFollower atomic.Bool
}

// TopicPartition names the partition.
func (p *Partition) TopicPartition() record.TopicPartition { return p.tp }

// TopicID is the id of the incarnation of the topic that the log belongs to.
func (p *Partition) TopicID() record.UUID { return p.topicID }

// Log is the local log; nil while the directory is offline.
func (p *Partition) Log() *storage.Log { return p.log }

// LeaderEpoch is the epoch of the present leader.
func (p *Partition) LeaderEpoch() record.LeaderEpoch { return p.role.Load().epoch }

// Leader is the node id and the epoch of the present leader; -1 when there is none.
func (p *Partition) Leader() (int32, record.LeaderEpoch) {
	r := p.role.Load()
	return r.leader, r.epoch
}

// Leads reports whether this node leads the partition and its directory works.
func (p *Partition) Leads() bool { return p.log != nil && p.role.Load().leads }

// leading returns the log for an operation that only the leader serves.
func (p *Partition) leading() (*storage.Log, *role, error) {
	r := p.role.Load()
	switch {
	case p.log == nil:
		return nil, r, fmt.Errorf("%w: %w", ErrOffline, p.err)
	case !r.leads:
		return nil, r, ErrNotLeader
	}
	return p.log, r, nil
}

// reading is leading for an operation that a follower serves too, if anyReplica.
func (p *Partition) reading(anyReplica bool) (*storage.Log, *role, error) {
	log, r, err := p.leading()
	if err == ErrNotLeader && anyReplica && p.cluster != nil && !r.retired {
		return p.log, r, nil
	}
	return log, r, err
}

// CheckReadable tells why this node does not serve the partition even as a follower; nil if it does.
func (p *Partition) CheckReadable() error {
	_, _, err := p.reading(true)
	return err
}

// CheckLeads tells why this node does not serve the partition as its leader; nil if it does.
func (p *Partition) CheckLeads() error {
	_, _, err := p.leading()
	return err
}

// checkEpoch compares the leader epoch that a client believes in with ours; a negative one is not checked.
func (r *role) checkEpoch(client record.LeaderEpoch) error {
	switch {
	case client < 0 || client == r.epoch:
		return nil
	case client < r.epoch:
		return ErrFencedLeaderEpoch
	default:
		return ErrUnknownLeaderEpoch
	}
}

// Append writes one batch as the leader and wakes who waits for it. batch is borrowed and patched in place;
// o.LeaderEpoch is filled in here. When it returns, the records are below the high watermark if this node
// is the only in-sync replica.
func (p *Partition) Append(batch []byte, o storage.AppendOptions) (storage.AppendInfo, error) {
	return p.append(batch, o, record.NoLeaderEpoch)
}

func (p *Partition) append(batch []byte, o storage.AppendOptions, epoch record.LeaderEpoch) (storage.AppendInfo, error) {
	sole, err := record.ParseSole(batch)
	if err != nil {
		return storage.AppendInfo{}, err
	}
	info, err := p.write(&storage.Incoming{Sole: sole}, o, epoch)
	if err == nil {
		_, err = p.Settle(info)
	}
	return info, err
}

// Check, Write and Settle are Append in the steps of storage.Incoming.
func (p *Partition) Check(in *storage.Incoming) {
	if p.log != nil {
		p.log.Check(in)
	}
}

// Write gives a batch its place in the log. Readers see it after Settle.
func (p *Partition) Write(in *storage.Incoming, o storage.AppendOptions) (storage.AppendInfo, error) {
	return p.write(in, o, record.NoLeaderEpoch)
}

// write insists on a leader epoch that is not negative.
func (p *Partition) write(in *storage.Incoming, o storage.AppendOptions, epoch record.LeaderEpoch) (storage.AppendInfo, error) {
	p.turn.RLock()
	defer p.turn.RUnlock()
	log, r, err := p.leading()
	if err == nil && r.checkEpoch(epoch) != nil {
		err = ErrNotLeader
	}
	if err != nil {
		return storage.AppendInfo{}, err
	}
	o.LeaderEpoch = r.epoch
	info, err := log.Write(in, o)
	if err == nil && p.replicated(r) {
		p.watch.appended(int64(info.SizeInBytes))
	}
	return info, err
}

// Settle returns when what was written may be acknowledged with acks=1, and reports whether it had to wait for that.
func (p *Partition) Settle(info storage.AppendInfo) (waited bool, err error) {
	if waited, err = p.log.Settle(info); err == nil {
		p.publish(info)
	}
	return waited, err
}

// publish lets readers see a batch as soon as the in-sync followers have it.
func (p *Partition) publish(info storage.AppendInfo) {
	to := p.log.LogEndOffset()
	if to > info.LastOffset+1 && p.log.Config().FlushMessages == 1 {
		to = max(info.LastOffset+1, p.log.SyncedOffset()) // those after it still wait for the disk
	}
	p.advance(to, int64(info.SizeInBytes))
}

// CheckInSync tells whether acks=all may be promised: at least min.insync.replicas are in sync, of as many
// as the topic has (Partition.scala effectiveMinIsr).
func (p *Partition) CheckInSync() error {
	_, r, err := p.leading()
	if err != nil {
		return err
	}
	if p.underMinISR(r) {
		return ErrNotEnoughReplicas
	}
	return nil
}

// DeleteRecords raises the log start to offset (-1: the high watermark) and returns the new low watermark.
func (p *Partition) DeleteRecords(offset record.Offset) (record.Offset, error) {
	log, _, err := p.leading()
	if err != nil {
		return record.NoOffset, err
	}
	// An empty cleanup.policy allows it: only a purely compacted topic has records that must stay.
	if c := log.Config(); c.CleanupCompact && !c.CleanupDelete {
		return record.NoOffset, ErrPolicy
	}
	hw := log.HighWatermark()
	if offset == -1 {
		offset = hw
	}
	if offset < 0 || offset > hw {
		return record.NoOffset, storage.ErrOffsetOutOfRange
	}
	if err := log.DeleteRecords(offset); err != nil {
		return record.NoOffset, err
	}
	if p.cluster != nil {
		p.alertFollowers()
	}
	return log.LogStartOffset(), nil
}

// isHostedOn reports whether node is one of the partition's replicas.
func isHostedOn(node int32, m *metadata.Partition) bool { return slices.Contains(m.Replicas, node) }
