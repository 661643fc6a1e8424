package group

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/consumer"
	"github.com/samsalog/samsa/internal/group/modern"
)

// consumerGroup is a group of the consumer protocol with what keeps its members' time.
type consumerGroup struct {
	*consumer.Group
	watched[*consumer.Member]
	// resolve looks up the members' regular expressions again.
	resolve *coord.Timer
	// sponsorOf is by expression, and empty without an authorizer.
	sponsorOf map[string]sponsor
}

func newConsumerGroup(id string) *consumerGroup {
	return &consumerGroup{Group: consumer.New(id), watched: newWatched[*consumer.Member]()}
}

func (g *consumerGroup) kind() kind                    { return consumerKind }
func (g *consumerGroup) summary() (string, string)     { return consumerKind.String(), g.State() }
func (g *consumerGroup) isEmpty() bool                 { return g.Members.Len() == 0 }
func (g *consumerGroup) expires() bool                 { return g.isEmpty() }
func (g *consumerGroup) count(c *counters, by int64)   { c.modern[consumerKind].count(g.isEmpty(), by) }
func (g *consumerGroup) mayDeleteOffsets() *kerr.Error { return nil }

func (g *consumerGroup) mayFetch(f fetching) *kerr.Error {
	return modern.MayFetch(g.Members, f.memberID, f.memberEpoch)
}

func (g *consumerGroup) acceptCommit(_ *machine, c committing) *kerr.Error {
	return modern.MayCommit(g.Members, c.who(), func(x *consumer.Member) bool {
		return c.all(func(t commitTopic, partition int32) bool { return x.HeldSince(c.Generation, t.id, partition) })
	})
}

func (g *consumerGroup) start(m *machine) {
	for _, x := range g.Members.All() {
		m.watchMember(g, x)
	}
	if g.HasExpressions() {
		m.resolveIn(g, 0)
	}
}

func (g *consumerGroup) stop(*machine) {
	g.resolve.Stop()
	g.stopClocks()
}

func (g *consumerGroup) noteTopics(m *machine, names map[string]struct{}, listChanged bool) {
	g.refresh = g.refresh || g.ReadsAny(names)
	if listChanged && g.HasExpressions() {
		m.resolveIn(g, resolveDelay)
	}
}

// now is the situation in which a request of a caller meets a group.
func (m *machine) now(id string, c Caller) consumer.Now {
	set := m.env.settings()
	return consumer.Now{
		View: m.view(), Ms: m.nowMs(), Client: c.ClientID, Host: c.ClientHost,
		Rules: consumer.Rules{
			MaxSize: set.ConsumerMaxSize, Assignors: set.ConsumerAssignors,
			AssignmentInterval: m.env.consumerConfig(id).AssignmentInterval,
		},
	}
}

// view is the present metadata.
func (m *machine) view() consumer.View {
	v := consumer.View{Topics: m.env.topics()}
	i := m.env.image()
	if i == nil {
		return v
	}
	v.Version = int64(i.Offset)
	v.Rack = func(broker int32) *string {
		if b := i.Brokers[broker]; b != nil {
			return b.Rack
		}
		return nil
	}
	return v
}

// watchMember starts the session of a member again, and its time to give partitions up unless it runs for the same.
func (m *machine) watchMember(g *consumerGroup, x *consumer.Member) {
	t := clocksOf(g.members, x.ID)
	timeout := m.env.consumerConfig(g.ID).SessionTimeout
	if x.IsClassic() {
		timeout = millis(x.Classic.SessionTimeoutMs)
	}
	m.removeAfter(g, x.ID, &t.session, timeout, "it was not heard of in time")
	switch {
	case x.IsClassic() || x.State != consumer.Unrevoked:
		t.rebalance.Stop()
	case !t.rebalance.Running() || !x.RevokesAs(t.asked):
		t.asked = x
		m.removeAfter(g, x.ID, &t.rebalance, millis(x.RebalanceTimeoutMs), "it did not give up its partitions in time")
	}
	if !x.IsClassic() {
		t.join.Stop()
		t.sync.Stop()
	}
}

// removeAfter winds a timer that removes a member.
func (m *machine) removeAfter(g *consumerGroup, member string, at **coord.Timer, d time.Duration, reason string) {
	m.wind(at, d, func() coord.Result {
		x := g.Members.Get(member)
		if m.consumerOf(g.ID) != g || x == nil {
			return coord.None()
		}
		m.env.logger.Info("a group member is removed", "group", g.ID, "member", member, "client", x.ClientHost, "reason", reason)
		return m.removeConsumers(g, nil, x)
	})
}

// removeConsumers removes members of a group. If only members of the classic protocol are left, it becomes a classic
// group. done hears of the outcome; it may be nil.
func (m *machine) removeConsumers(g *consumerGroup, done func(error), members ...*consumer.Member) coord.Result {
	if done == nil {
		done = func(err error) {
			if err != nil {
				m.env.logger.Warn("cannot record that group members have gone, they are watched again", "group", g.ID, "err", err)
				for _, x := range members {
					if m.consumerOf(g.ID) == g && g.Members.Get(x.ID) != nil {
						m.watchMember(g, x)
					}
				}
			}
		}
	}
	if len(members) == 1 && m.mayDowngrade(g, members[0].ID) {
		return m.toClassic(g, members[0].ID, done)
	}
	c := consumer.Begin(g.Group)
	c.Remove(m.view(), members...)
	return coord.Result{Records: c.Records, Done: func(err error) coord.Result { done(err); return coord.None() }}
}

// resolveDelay is how long changes of topics are collected before regular expressions are looked up again: each
// look goes over all topics.
const resolveDelay = time.Second

// resolveIn has the group's regular expressions looked up, after what was asked now is answered.
func (m *machine) resolveIn(g *consumerGroup, d time.Duration) {
	switch {
	case g.resolve == nil:
		g.resolve = m.timers.AfterFunc(d, func() coord.Result { return m.resolveExpressions(g) })
	case !g.resolve.Running():
		g.resolve.Reset(d)
	}
}

func (m *machine) resolveExpressions(g *consumerGroup) coord.Result {
	if m.consumerOf(g.ID) != g {
		return coord.None()
	}
	c := consumer.Begin(g.Group)
	v := m.view()
	if m.env.guarded {
		v.Hidden = g.hidden()
	}
	c.Resolve(v, m.nowMs())
	return coord.Result{Records: c.Records, Done: func(err error) coord.Result {
		if err != nil {
			m.env.logger.Warn("cannot record what topics a group reads, it is tried again", "group", g.ID, "err", err)
			m.resolveIn(g, resolveDelay)
		}
		return coord.None()
	}}
}
