package streams

// MemberEpoch implements modern.Committer.
func (m *Member) MemberEpoch() int32 { return m.Epoch }

// IsClassic implements modern.Committer: streams groups have no members of the classic protocol.
func (m *Member) IsClassic() bool { return false }

// HeldSince reports whether a member runs the task that reads a partition since an epoch or before. A member that commits
// with an epoch that is over, because an answer is still on its way, may do so for what it had then already.
func (g *Group) HeldSince(m *Member, epoch int32, topic string, partition int32) bool {
	if epoch == m.Epoch {
		return true
	}
	if g.Topology == nil {
		return false
	}
	sub, ok := g.Topology.sources[topic]
	if !ok {
		return false
	}
	at := slot{Active, task{sub, partition}}
	since, ok := m.Assigned[at]
	if !ok {
		since, ok = m.Revoking[at]
	}
	return ok && since <= epoch
}
