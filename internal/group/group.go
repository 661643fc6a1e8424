package group

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/coord"
)

// group is what a shard asks of a group of any kind. Requests of one protocol find their own kind with classicOf and its like.
type group interface {
	kind() kind
	// summary is what ListGroups says.
	summary() (protocolType, state string)
	isEmpty() bool
	// Tombstones remove the group's own records.
	Tombstones() []coord.Record

	// IsSubscribed reports whether members may need the offsets of a topic.
	IsSubscribed(topic string) bool
	acceptCommit(m *machine, c committing) *kerr.Error
	mayFetch(f fetching) *kerr.Error
	mayDeleteOffsets() *kerr.Error
	// retainedSince is when the retention of an offset began that no member needs; false while it is kept whatever its age.
	retainedSince(c committed) (ms int64, running bool)
	// expires reports whether the group goes when it has no offsets.
	expires() bool

	// start winds the timers of a group that was read; stop ends them when it leaves the shard.
	start(m *machine)
	stop(m *machine)
	// count adds the group as it stands to the gauges (by 1), or takes it out (by -1).
	count(c *counters, by int64)
}

// find is the group of an id if it is a G; nil otherwise.
func find[G group](m *machine, id string) G {
	g, _ := m.groups[id].(G)
	return g
}

func (m *machine) classicOf(id string) *classicGroup   { return find[*classicGroup](m, id) }
func (m *machine) consumerOf(id string) *consumerGroup { return find[*consumerGroup](m, id) }
func (m *machine) shareOf(id string) *shareGroup       { return find[*shareGroup](m, id) }
func (m *machine) streamsOf(id string) *streamsGroup   { return find[*streamsGroup](m, id) }

// taken reports whether an id belongs to a group.
func (m *machine) taken(id string) bool { return m.groups[id] != nil }

// insert gives an id to a group, in the place of whichever had it (GROUP-5).
func (m *machine) insert(id string, g group) {
	m.remove(id)
	m.groups[id] = g
	g.count(&m.env.counters, 1)
}

// remove takes the group of an id out of the shard, if there is one.
func (m *machine) remove(id string) {
	if g := m.groups[id]; g != nil {
		delete(m.groups, id)
		g.count(&m.env.counters, -1)
		g.stop(m)
	}
}
