package group

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/group/streams"
)

// streamsGroup is a group of the streams protocol with what keeps its members' time.
type streamsGroup struct {
	*streams.Group
	watched[*streams.Member]
	live *streams.Live
}

func newStreamsGroup(id string) *streamsGroup {
	return &streamsGroup{Group: streams.New(id), watched: newWatched[*streams.Member](), live: streams.NewLive()}
}

func (g *streamsGroup) kind() kind                    { return streamsKind }
func (g *streamsGroup) summary() (string, string)     { return streamsKind.String(), g.State() }
func (g *streamsGroup) isEmpty() bool                 { return g.Members.Len() == 0 }
func (g *streamsGroup) expires() bool                 { return g.isEmpty() }
func (g *streamsGroup) count(c *counters, by int64)   { c.modern[streamsKind].count(g.isEmpty(), by) }
func (g *streamsGroup) mayDeleteOffsets() *kerr.Error { return nil }

func (g *streamsGroup) mayFetch(f fetching) *kerr.Error {
	return modern.MayFetch(g.Members, f.memberID, f.memberEpoch)
}

func (g *streamsGroup) acceptCommit(_ *machine, c committing) *kerr.Error {
	return modern.MayCommit(g.Members, c.who(), func(x *streams.Member) bool {
		return c.all(func(t commitTopic, partition int32) bool { return g.HeldSince(x, c.Generation, t.name, partition) })
	})
}

func (g *streamsGroup) start(m *machine) {
	for _, x := range g.Members.All() {
		m.watchTasks(g, x)
	}
}

func (g *streamsGroup) stop(m *machine) {
	m.initial[g.ID].Stop()
	delete(m.initial, g.ID)
	g.stopClocks()
}

func (g *streamsGroup) forget(member string) {
	g.watched.forget(member)
	g.live.Forget(g.Group, member)
}

func (g *streamsGroup) noteTopics(_ *machine, names map[string]struct{}, _ bool) {
	g.refresh = g.refresh || g.NeedsAny(names)
}

// streamsNow is the situation in which a request of a caller meets a group.
func (m *machine) streamsNow(id string, c Caller) streams.Now {
	own := m.env.streamsConfig(id)
	return streams.Now{
		View: m.view(), Ms: m.nowMs(), Client: c.ClientID, Host: c.ClientHost, Delayed: m.initial[id].Running(),
		Rules: streams.Rules{
			MaxSize: m.env.settings().StreamsMaxSize, AssignmentInterval: own.AssignmentInterval,
			InitialDelay: own.InitialDelay, Standbys: own.Standbys, RackTags: own.RackTags,
		},
	}
}

// delayFirst has a group that gets its first member wait for more, as of now: members that come before the first one is
// written wait with it. If the group is not written, nobody finds the timer that rings.
func (m *machine) delayFirst(id string, d time.Duration) {
	if m.initial[id] == nil {
		m.initial[id] = m.timers.AfterFunc(d, func() coord.Result { return m.assignDelayed(id) })
	}
}

// assignDelayed makes the first assignment of a group that has waited.
func (m *machine) assignDelayed(id string) coord.Result {
	delete(m.initial, id)
	g := m.streamsOf(id)
	if g == nil {
		return coord.None()
	}
	c := streams.Begin(g.Group)
	c.AssignDelayed(g.live, m.streamsNow(id, Caller{}).Rules, m.nowMs())
	return coord.Result{Records: c.Records, Done: func(err error) coord.Result {
		if err != nil {
			m.env.logger.Warn("cannot record the first assignment of a group, the next heartbeat makes it", "group", id, "err", err)
		}
		return coord.None()
	}}
}

// watchTasks starts the session of a member again, and its time to give tasks up unless it runs for the same.
func (m *machine) watchTasks(g *streamsGroup, x *streams.Member) {
	t := clocksOf(g.members, x.ID)
	m.endAfter(g, x.ID, &t.session, m.env.streamsConfig(g.ID).SessionTimeout, "it was not heard of in time")
	switch {
	case x.State != streams.Unrevoked:
		t.rebalance.Stop()
	case !t.rebalance.Running() || !x.RevokesAs(t.asked):
		t.asked = x
		m.endAfter(g, x.ID, &t.rebalance, millis(x.RebalanceTimeoutMs), "it did not give up its tasks in time")
	}
}

// endAfter winds a timer that removes a member.
func (m *machine) endAfter(g *streamsGroup, member string, at **coord.Timer, d time.Duration, reason string) {
	m.wind(at, d, func() coord.Result {
		x := g.Members.Get(member)
		if m.streamsOf(g.ID) != g || x == nil {
			return coord.None()
		}
		m.env.logger.Info("a group member is removed", "group", g.ID, "member", member, "client", x.ClientHost, "reason", reason)
		return m.removeStreams(g, x, nil)
	})
}

// removeStreams removes a member of a group. done hears of the outcome; it may be nil.
func (m *machine) removeStreams(g *streamsGroup, x *streams.Member, done func(error)) coord.Result {
	if done == nil {
		done = func(err error) {
			if err != nil && m.streamsOf(g.ID) == g && g.Members.Get(x.ID) != nil {
				m.env.logger.Warn("cannot record that a group member has gone, it is watched again", "group", g.ID, "err", err)
				m.watchTasks(g, g.Members.Get(x.ID))
			}
		}
	}
	c := streams.Begin(g.Group)
	c.Remove(x)
	return coord.Result{Records: c.Records, Done: func(err error) coord.Result { done(err); return coord.None() }}
}
