package consumer

import (
	"slices"

	"github.com/samsalog/samsa/internal/group/assignor"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/record"
)

// place names a partition of a topic.
type place struct {
	topic     record.UUID
	partition int32
}

// Regex is what a regular expression matched.
type Regex struct {
	// Topics are the names, in order.
	Topics []string
	// Version is the offset of the metadata that was looked at.
	Version     int64
	TimestampMs int64
}

// Group is one consumer group.
type Group struct {
	modern.Core[*Member, assignor.Partitions]
	// Regexes are the resolved ones.
	Regexes *modern.Map[string, Regex]
	// owners maps partitions to the member that holds them.
	owners *modern.Map[place, string]
	// named and expressions count the members that subscribe by each name and regular expression.
	named, expressions *modern.Map[string, int]
	// outdated is set while a record of type 4 stands, which no version since 4.1 reads.
	outdated bool
}

// New returns a group of which nothing is written yet.
func New(id string) *Group {
	return &Group{
		Core:    modern.NewCore[*Member, assignor.Partitions](modern.Consumer, id),
		Regexes: modern.NewMap[string, Regex](), owners: modern.NewMap[place, string](),
		named: modern.NewMap[string, int](), expressions: modern.NewMap[string, int](),
	}
}

// Fork implements modern.Group.
func (g *Group) Fork() *Group {
	c := *g
	c.Core, c.Regexes, c.owners = g.ForkCore(), g.Regexes.Fork(), g.owners.Fork()
	c.named, c.expressions = g.named.Fork(), g.expressions.Fork()
	return &c
}

// State is the word that Kafka's tools print.
func (g *Group) State() string {
	switch {
	case g.Members.Len() == 0:
		return "Empty"
	case g.Wants():
		return "Assigning"
	}
	for _, m := range g.Members.All() {
		if m.State != Stable || m.Epoch != g.AssignmentEpoch {
			return "Reconciling"
		}
	}
	return "Stable"
}

// put gives a member its place, with what it holds.
func (g *Group) put(m *Member) {
	g.release(g.Admit(m))
	g.subscribe(m, 1)
	m.eachHeld(func(at place) { g.owners.Set(at, m.ID) })
}

// drop takes the place of a member away.
func (g *Group) drop(id string) { g.release(g.Dismiss(id)) }

// release frees what somebody held; nil is nobody.
func (g *Group) release(m *Member) {
	if m == nil {
		return
	}
	g.subscribe(m, -1)
	m.eachHeld(func(at place) {
		if g.owners.Get(at) == m.ID {
			g.owners.Delete(at)
		}
	})
}

// eachHeld calls f for everything that a member holds, also what it is to give up.
func (m *Member) eachHeld(f func(place)) {
	for _, held := range []Partitions{m.Assigned, m.Revoking} {
		for t, xs := range held {
			for x := range xs {
				f(place{t, x})
			}
		}
	}
}

// topicsOf are the names that a member reads: those it names, and what its expression is known to match.
func (g *Group) topicsOf(m *Member) []string {
	matched := g.Regexes.Get(m.Regex).Topics
	if m.Regex == "" || len(matched) == 0 {
		return m.Topics
	}
	all := append(slices.Clone(m.Topics), matched...)
	slices.Sort(all)
	return slices.Compact(all)
}

// subscribe notes that a member reads its topics (by 1), or does not any more (by -1).
func (g *Group) subscribe(m *Member, by int) {
	for _, t := range m.Topics {
		modern.Count(g.named, t, by)
	}
	if m.Regex != "" {
		modern.Count(g.expressions, m.Regex, by)
	}
}

// subscribed are the names that any member reads.
func (g *Group) subscribed() map[string]struct{} {
	out := make(map[string]struct{}, g.named.Len())
	for t := range g.named.Keys() {
		out[t] = struct{}{}
	}
	for x := range g.expressions.Keys() {
		for _, t := range g.Regexes.Get(x).Topics {
			out[t] = struct{}{}
		}
	}
	return out
}

// IsSubscribed reports whether a member reads a topic.
func (g *Group) IsSubscribed(topic string) bool {
	for x := range g.expressions.Keys() {
		if _, found := slices.BinarySearch(g.Regexes.Get(x).Topics, topic); found {
			return true
		}
	}
	return g.named.Get(topic) > 0
}

// ReadsAny reports whether a member reads one of the topics.
func (g *Group) ReadsAny(names map[string]struct{}) bool {
	for t := range g.subscribed() {
		if _, ok := names[t]; ok {
			return true
		}
	}
	return false
}

// HasExpressions reports whether a member subscribes by a regular expression.
func (g *Group) HasExpressions() bool { return g.expressions.Len() > 0 }

// Unresolved reports whether a regular expression of a member was not looked up yet.
func (g *Group) Unresolved() bool {
	for x := range g.expressions.Keys() {
		if _, ok := g.Regexes.Lookup(x); !ok {
			return true
		}
	}
	return false
}

// classicMembers counts the members of the classic protocol, and for each protocol name those that support it.
func (g *Group) classicMembers() (n int, supported map[string]int) {
	supported = map[string]int{}
	for _, m := range g.Members.All() {
		if m.Classic == nil {
			continue
		}
		n++
		counted := make(map[string]bool, len(m.Classic.Protocols))
		for _, p := range m.Classic.Protocols {
			if !counted[p.Name] {
				counted[p.Name] = true
				supported[p.Name]++
			}
		}
	}
	return n, supported
}

// allClassicExcept reports whether every member but one speaks the classic protocol; "" excepts nobody.
func (g *Group) allClassicExcept(id string) bool {
	for _, m := range g.Members.All() {
		if m.ID != id && m.Classic == nil {
			return false
		}
	}
	return true
}
