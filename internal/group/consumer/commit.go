package consumer

import (
	"github.com/samsalog/samsa/record"
)

// MemberEpoch implements modern.Committer.
func (m *Member) MemberEpoch() int32 { return m.Epoch }

// HeldSince reports whether the member has a partition since an epoch or before. A member that commits with an epoch
// that is over, because an answer is still on its way, may do so for what it had then already.
func (m *Member) HeldSince(epoch int32, topic record.UUID, partition int32) bool {
	if epoch == m.Epoch {
		return true
	}
	since, ok := m.Assigned[topic][partition]
	if !ok {
		since, ok = m.Revoking[topic][partition]
	}
	return ok && since <= epoch
}
