package group

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/stored"
)

func (g *classicGroup) kind() kind                    { return classicKind }
func (g *classicGroup) summary() (string, string)     { return g.protocolType, g.state.String() }
func (g *classicGroup) isEmpty() bool                 { return g.state == Empty }
func (g *classicGroup) expires() bool                 { return g.isEmpty() && len(g.pending) == 0 }
func (g *classicGroup) Tombstones() []coord.Record    { return []coord.Record{groupTombstone(g.id)} }
func (g *classicGroup) count(c *counters, by int64)   { c.groups[g.state].Add(by) }
func (g *classicGroup) mayFetch(fetching) *kerr.Error { return nil }

// mayDeleteOffsets wants to know what the members read, if there are any.
func (g *classicGroup) mayDeleteOffsets() *kerr.Error {
	if !g.isEmpty() && !g.usesConsumerProtocol() {
		return kerr.NonEmptyGroup
	}
	return nil
}

func (g *classicGroup) acceptCommit(m *machine, c committing) *kerr.Error {
	if e := mayCommitClassic(g, c.OffsetCommitRequest, c.transactional); e != nil {
		return e
	}
	if x := g.byID[c.MemberID]; x != nil && (g.state == Stable || g.state == PreparingRebalance) {
		m.resetSession(g, x, x.sessionTimeoutMs) // a commit is a sign of life
	}
	return nil
}

func (g *classicGroup) retainedSince(c committed) (int64, bool) {
	if g.isEmpty() && g.protocolType != "" && g.stateSinceMs >= 0 {
		return g.stateSinceMs, true
	}
	return c.commitMs, g.isEmpty() || g.state == Stable && g.subscribed != nil
}

// start also rebalances a group that has become too large.
func (g *classicGroup) start(m *machine) {
	for _, x := range g.members {
		m.resetSession(g, x, x.sessionTimeoutMs)
	}
	if len(g.members) > 0 && len(g.members) > m.env.settings().MaxSize {
		_ = m.prepareRebalance(g, fmt.Sprintf("%d members are more than group.max.size", len(g.members)))
	}
}

// stop has members that still wait look for their coordinator again.
func (g *classicGroup) stop(m *machine) {
	g.answerAll(kerr.NotCoordinator.Code)
	g.joinTimer.Stop()
	g.syncTimer.Stop()
	for _, x := range g.members {
		x.session.Stop()
	}
	for id := range g.pending {
		g.settle(id)
	}
	g.transition(Dead, m.nowMs())
}

// answerAll answers the members that wait with an error.
func (g *classicGroup) answerAll(errorCode int16) {
	for _, x := range g.members {
		g.answerJoin(x, joinFailed(x.id, errorCode))
		g.answerSync(x, syncFailed(errorCode))
	}
}

// enter moves a group to a state.
func (m *machine) enter(g *classicGroup, to State) {
	m.env.counters.groups[g.state].Add(-1)
	m.env.counters.groups[to].Add(1)
	g.transition(to, m.nowMs())
}

// replayClassic applies the record of a classic group; a nil value is a tombstone.
func (m *machine) replayClassic(id string, v *stored.GroupMetadataValue) {
	if v == nil {
		if m.classicOf(id) != nil {
			m.remove(id)
		}
		return
	}
	g := newClassicGroup(id, v.CurrentStateTimestamp)
	g.generation, g.protocolType, g.protocol = v.Generation, v.ProtocolType, v.Protocol
	for i := range v.Members {
		if x := memberFrom(v, &v.Members[i]); g.byID[x.id] == nil {
			g.add(x, nil)
		}
	}
	g.leader = ""
	if v.Leader != nil {
		g.leader = *v.Leader
	}
	if len(g.members) > 0 {
		g.state = Stable
	}
	g.computeSubscribed()
	m.insert(id, g)
}

// memberFrom is a member as its group's record describes it. Of its protocols only the chosen one is stored.
func memberFrom(v *stored.GroupMetadataValue, x *stored.GroupMetadataValueMemberMetadata) *member {
	out := &member{
		id: x.MemberID, instance: x.GroupInstanceID, clientID: x.ClientID, clientHost: x.ClientHost,
		rebalanceTimeoutMs: x.RebalanceTimeout, sessionTimeoutMs: x.SessionTimeout,
		protocolType: v.ProtocolType, assignment: x.Assignment,
	}
	if out.rebalanceTimeoutMs == -1 { // version 0 has none
		out.rebalanceTimeoutMs = x.SessionTimeout
	}
	if v.Protocol != nil {
		out.protocols = []protocol{{*v.Protocol, x.Subscription}}
	}
	return out
}
