package group

import (
	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
)

// modernGroup is a consumer, share or streams group: it changes by its records alone (GROUP-9).
type modernGroup interface {
	group
	Apply(key, value stored.Message) error
	Standing() modern.Progress
	// forget lets go of what is kept beside the records of a member that has gone.
	forget(member string)
	// noteTopics tells of topics that have changed; listChanged: some have come or gone.
	noteTopics(m *machine, names map[string]struct{}, listChanged bool)
}

func newModernGroup(k kind, id string) modernGroup {
	switch k {
	case consumerKind:
		return newConsumerGroup(id)
	case shareKind:
		return newShareGroup(id)
	default:
		return newStreamsGroup(id)
	}
}

// replayModern applies a record of a group of kind k.
func (m *machine) replayModern(k kind, id string, key, value stored.Message) error {
	g, ok := m.groups[id].(modernGroup)
	if !ok || g.kind() != k {
		if value == nil {
			return nil
		}
		g = newModernGroup(k, id)
		m.insert(id, g)
	}
	before, wasEmpty := g.Standing(), g.isEmpty()
	if err := g.Apply(key, value); err != nil {
		return err
	}
	m.env.counters.modern[k].changed(g.Standing().Epoch > before.Epoch, wasEmpty, g.isEmpty())
	if part, member := modern.About(key); part == modern.InfoPart && value == nil {
		g.forget(member)
	}
	if g.Standing().Dead {
		m.remove(id)
	}
	return nil
}

// watched is what a shard keeps beside the records of a modernGroup with members of type M.
type watched[M any] struct {
	// refresh is set when topics that the group needs may have changed.
	refresh bool
	members map[string]*clocks[M]
}

func newWatched[M any]() watched[M] {
	return watched[M]{refresh: true, members: map[string]*clocks[M]{}}
}

func (w *watched[M]) forget(member string) {
	if c := w.members[member]; c != nil {
		c.stop()
		delete(w.members, member)
	}
}

func (w *watched[M]) stopClocks() {
	for _, c := range w.members {
		c.stop()
	}
}

func (*watched[M]) retainedSince(c committed) (int64, bool) { return c.commitMs, true }

// topicsChanged tells the groups that read them of new, grown and deleted topics.
func (s *Service) topicsChanged(d *metadata.Delta) {
	if c := &s.env.counters.modern; c[consumerKind].groups.Load()+c[streamsKind].groups.Load()+c[shareKind].groups.Load() == 0 {
		return // groups that are read later look for themselves
	}
	names := map[string]struct{}{}
	for _, t := range d.CreatedTopics {
		names[t.Name] = struct{}{}
	}
	for _, t := range d.DeletedTopics {
		names[t.Name] = struct{}{}
	}
	listChanged := len(names) > 0
	for _, p := range d.ChangedPartitions {
		names[p.Topic] = struct{}{}
	}
	if len(names) == 0 {
		return
	}
	for _, p := range s.runtime.Partitions() {
		// A shard that is gone has nothing to look at.
		_ = s.runtime.Submit(p, coord.Op[*machine]{Patient: true, Shares: true, Run: func(m *machine) coord.Result {
			m.noteTopics(names, listChanged)
			return coord.None()
		}})
	}
}

func (m *machine) noteTopics(names map[string]struct{}, listChanged bool) {
	for _, g := range m.groups {
		if g, ok := g.(modernGroup); ok {
			g.noteTopics(m, names, listChanged)
		}
	}
}
