package modern

import "github.com/twmb/franz-go/pkg/kerr"

// firstCommitOfMembers is the version of OffsetCommit from which on members of these protocols may commit.
const firstCommitOfMembers = 9

// Committer is a member that may have committed offsets.
type Committer interface {
	// MemberEpoch is its present epoch.
	MemberEpoch() int32
	// IsClassic reports whether it speaks the classic protocol.
	IsClassic() bool
}

// Commit is who commits offsets.
type Commit struct {
	MemberID   string
	InstanceID *string
	Epoch      int32
	Version    int16
	// Transactional commits need not say who they are, and do not know STALE_MEMBER_EPOCH.
	Transactional bool
}

// MayCommit decides whether a commit is accepted. A member whose epoch is over, because an answer is still on its way, may commit
// what it had then already: held tells whether that is so.
func MayCommit[M Committer](members *Map[string, M], c Commit, held func(M) bool) *kerr.Error {
	switch m, known := members.Lookup(c.MemberID); {
	case c.Epoch < 0 && members.Len() == 0,
		c.Transactional && c.Epoch == -1 && c.MemberID == "" && c.InstanceID == nil:
		return nil // from outside
	case !known:
		return kerr.UnknownMemberID
	case !c.Transactional && !m.IsClassic() && c.Version < firstCommitOfMembers:
		return kerr.UnsupportedVersion
	case c.Epoch > m.MemberEpoch(), !held(m):
		return stale(m, c.Transactional)
	}
	return nil
}

// MayFetch decides whether a member may fetch offsets. id is nil for somebody from outside.
func MayFetch[M Committer](members *Map[string, M], id *string, epoch int32) *kerr.Error {
	switch {
	case id == nil && epoch < 0:
		return nil
	case id == nil: // an epoch without a member: Kafka stumbles over it
		return kerr.UnknownServerError
	}
	switch m, known := members.Lookup(*id); {
	case !known:
		return kerr.UnknownMemberID
	case m.MemberEpoch() != epoch:
		return stale(m, false)
	}
	return nil
}

// stale is the error for an epoch that is not the member's, in the words that the client knows.
func stale(m Committer, transactional bool) *kerr.Error {
	if transactional || m.IsClassic() {
		return kerr.IllegalGeneration
	}
	return kerr.StaleMemberEpoch
}
