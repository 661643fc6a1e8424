package modern

import (
	"fmt"

	"github.com/samsalog/samsa/internal/stored"
)

// Core is what every group has: members of type M, and a target of type T for each.
type Core[M Member, T any] struct {
	ID string
	Progress
	Roster[M]
	// Targets are what members shall have, by member id.
	Targets *Map[string, T]

	protocol Protocol
}

// NewCore is that of a group of which nothing is written yet.
func NewCore[M Member, T any](p Protocol, id string) Core[M, T] {
	return Core[M, T]{ID: id, Progress: Begun(), Roster: NewRoster[M](), Targets: NewMap[string, T](), protocol: p}
}

// ForkCore is a copy, as Map.Fork makes them.
func (c Core[M, T]) ForkCore() Core[M, T] {
	c.Roster, c.Targets = c.Roster.fork(), c.Targets.Fork()
	return c
}

// Key is the key of one of the group's records.
func (c *Core[M, T]) Key(part Part, member string) stored.Message {
	return slot{c.protocol, part}.key(c.ID, member)
}

// Unset applies the tombstone of a part. drop removes a member, vacate takes from one all that it has. Compaction may have
// removed the record before, so a tombstone of something unknown is no error.
func (c *Core[M, T]) Unset(key stored.Message, drop, vacate func(member string)) error {
	part, member := About(key)
	if part == OtherPart || c.Key(part, member).APIKey() != key.APIKey() {
		return Foreign(key)
	}
	switch part {
	case GroupPart:
		c.Dead = true
	case AssignmentPart:
		c.Unassigned()
	case TargetPart:
		c.Targets.Delete(member)
	case InfoPart:
		drop(member)
	case CurrentPart:
		if _, ok := c.Members.Lookup(member); ok {
			vacate(member)
		}
	}
	return nil
}

// Foreign is the error for a record of another protocol.
func Foreign(key stored.Message) error {
	return fmt.Errorf("a record of type %d belongs to another kind of group", key.APIKey())
}
