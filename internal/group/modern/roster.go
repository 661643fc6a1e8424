package modern

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Member is what a Roster asks of a member; it is a pointer, nil for nobody.
type Member interface {
	comparable
	// Key is the member's id.
	Key() string
	// Instance is the instance id of a static member, nil for a dynamic one.
	Instance() *string
}

// Roster is who the members of a group are.
type Roster[M Member] struct {
	Members *Map[string, M]
	// static maps instance ids to member ids (MODERN-2).
	static *Map[string, string]
}

// NewRoster returns one without members.
func NewRoster[M Member]() Roster[M] {
	return Roster[M]{Members: NewMap[string, M](), static: NewMap[string, string]()}
}

func (r Roster[M]) fork() Roster[M] {
	return Roster[M]{Members: r.Members.Fork(), static: r.static.Fork()}
}

// MemberIDs are the ids of the members, in order.
func (r Roster[M]) MemberIDs() []string { return slices.Sorted(r.Members.Keys()) }

// InOrder are the members by id.
func (r Roster[M]) InOrder() []M {
	out := make([]M, 0, r.Members.Len())
	for _, id := range r.MemberIDs() {
		out = append(out, r.Members.Get(id))
	}
	return out
}

// Static is the member of an instance id; nil if there is none.
func (r Roster[M]) Static(instance string) M { return r.Members.Get(r.static.Get(instance)) }

// Admit gives a member its place, and returns who had it before; nil if nobody did.
func (r Roster[M]) Admit(m M) (before M) {
	before = r.Dismiss(m.Key())
	r.Members.Set(m.Key(), m)
	if i := m.Instance(); i != nil {
		r.static.Set(*i, m.Key())
	}
	return before
}

// Dismiss takes the place of a member id away, and returns who had it; nil if nobody did.
func (r Roster[M]) Dismiss(id string) (before M) {
	var nobody M
	if before = r.Members.Get(id); before == nobody {
		return nobody
	}
	if i := before.Instance(); i != nil && r.static.Get(*i) == id {
		r.static.Delete(*i)
	}
	r.Members.Delete(id)
	return before
}

// Named finds the member that a request names by its id, a static one by its instance id besides.
func (r Roster[M]) Named(id string, instance *string) (M, *kerr.Error) {
	var nobody M
	m := r.Members.Get(id)
	if instance != nil {
		m = r.Static(*instance)
	}
	switch {
	case m == nobody:
		return nobody, kerr.UnknownMemberID
	case m.Key() != id:
		return nobody, kerr.FencedInstanceID
	}
	return m, nil
}

// ToChange is a copy of a member, or a fresh one.
func ToChange[M any](members *Map[string, *M], id string, fresh func(id string) *M) *M {
	if old := members.Get(id); old != nil {
		return new(*old)
	}
	return fresh(id)
}
