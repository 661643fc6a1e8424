package share

import (
	"github.com/samsalog/samsa/internal/group/assignor"
	"github.com/samsalog/samsa/internal/group/modern"
)

// Group is one share group.
type Group struct {
	modern.Core[*Member, assignor.Partitions]
	// Partitions are the share partitions of the group.
	Partitions Partitions
}

// New returns a group of which nothing is written yet.
func New(id string) *Group {
	return &Group{Core: modern.NewCore[*Member, assignor.Partitions](modern.Share, id)}
}

// Fork implements modern.Group.
func (g *Group) Fork() *Group {
	c := *g
	c.Core = g.ForkCore()
	return &c
}

// State is the word that Kafka's tools print.
func (g *Group) State() string {
	if g.Members.Len() == 0 {
		return "Empty"
	}
	return "Stable"
}

// subscribed are the names that any member reads.
func (g *Group) subscribed() map[string]struct{} {
	out := map[string]struct{}{}
	for _, m := range g.Members.All() {
		for _, t := range m.Topics {
			out[t] = struct{}{}
		}
	}
	return out
}

// ReadsAny reports whether a member reads one of the topics.
func (g *Group) ReadsAny(names map[string]struct{}) bool {
	for _, m := range g.Members.All() {
		for _, t := range m.Topics {
			if _, ok := names[t]; ok {
				return true
			}
		}
	}
	return false
}
