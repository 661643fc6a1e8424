package group

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/share"
	"github.com/samsalog/samsa/record"
)

// shareGroup is a share group with what keeps its members' time.
type shareGroup struct {
	*share.Group
	watched[*share.Member]
	// busy are the partitions whose state the share coordinator is asked to begin or to delete right now: it is asked for
	// one of these at a time. idle is closed when there are none any more; nil while there are none.
	busy share.Topics
	idle chan struct{}
}

// occupy notes that the share coordinator is asked for something.
func (g *shareGroup) occupy(t share.Topics) {
	if g.busy = g.busy.Plus(t); len(g.busy) > 0 && g.idle == nil {
		g.idle = make(chan struct{})
	}
}

// release notes that it has answered.
func (g *shareGroup) release(t share.Topics) {
	if g.busy = g.busy.Minus(t); len(g.busy) == 0 && g.idle != nil {
		close(g.idle)
		g.idle = nil
	}
}

func newShareGroup(id string) *shareGroup {
	return &shareGroup{Group: share.New(id), watched: newWatched[*share.Member](), busy: share.Topics{}}
}

func (g *shareGroup) kind() kind                  { return shareKind }
func (g *shareGroup) summary() (string, string)   { return shareKind.String(), g.State() }
func (g *shareGroup) isEmpty() bool               { return g.Members.Len() == 0 }
func (g *shareGroup) expires() bool               { return false }
func (g *shareGroup) count(c *counters, by int64) { c.modern[shareKind].count(g.isEmpty(), by) }

// Share groups keep no committed offsets.

func (g *shareGroup) IsSubscribed(string) bool                      { return false }
func (g *shareGroup) acceptCommit(*machine, committing) *kerr.Error { return kerr.GroupIDNotFound }
func (g *shareGroup) mayFetch(fetching) *kerr.Error                 { return nil }
func (g *shareGroup) mayDeleteOffsets() *kerr.Error                 { return kerr.GroupIDNotFound }

func (g *shareGroup) start(m *machine) {
	for id := range g.Members.All() {
		m.watchShare(g, id)
	}
}

func (g *shareGroup) stop(*machine) {
	g.release(g.busy)
	g.stopClocks()
}

func (g *shareGroup) noteTopics(_ *machine, names map[string]struct{}, _ bool) {
	g.refresh = g.refresh || g.ReadsAny(names)
}

// shareNow is the situation in which a request of a caller meets a group; g is nil if there is none yet.
func (m *machine) shareNow(id string, g *shareGroup, c Caller) share.Now {
	now := share.Now{
		View: m.view(), Ms: m.nowMs(), Client: c.ClientID, Host: c.ClientHost, Refresh: true,
		Rules: share.Rules{MaxSize: m.env.settings().ShareMaxSize, AssignmentInterval: m.env.shareConfig(id).AssignmentInterval},
	}
	if g != nil {
		now.Refresh, now.Busy = g.refresh, g.busy
	}
	return now
}

// watchShare starts the session of a member, again if it runs.
func (m *machine) watchShare(g *shareGroup, member string) {
	m.wind(&clocksOf(g.members, member).session, m.env.shareConfig(g.ID).SessionTimeout, func() coord.Result {
		x := g.Members.Get(member)
		if m.shareOf(g.ID) != g || x == nil {
			return coord.None()
		}
		m.env.logger.Info("a group member is removed", "group", g.ID, "member", member, "client", x.ClientHost, "reason", "it was not heard of in time")
		return m.removeShare(g, x, func(err error) {
			if err != nil && m.shareOf(g.ID) == g && g.Members.Get(member) != nil {
				m.env.logger.Warn("cannot record that a group member has gone, it is watched again", "group", g.ID, "err", err)
				m.watchShare(g, member)
			}
		})
	})
}

// removeShare removes a member of a group. done hears of the outcome.
func (m *machine) removeShare(g *shareGroup, x *share.Member, done func(error)) coord.Result {
	c := share.Begin(g.Group)
	c.Remove(m.view(), x)
	return coord.Result{Records: c.Records, Done: func(err error) coord.Result { done(err); return coord.None() }}
}

// forgetShares forgets the share partitions of topics that were deleted. The share coordinator deletes their state.
func (m *machine) forgetShares(topics map[record.UUID]struct{}) coord.Result {
	var records []coord.Record
	for _, g := range m.groups {
		if g, ok := g.(*shareGroup); ok {
			c := share.Begin(g.Group)
			c.TopicsGone(topics)
			records = append(records, c.Records...)
		}
	}
	return coord.Result{Records: records, Divisible: true, Done: func(err error) coord.Result {
		if err != nil {
			m.env.logger.Warn("cannot record that share groups have lost topics", "err", err)
		}
		return coord.None()
	}}
}
