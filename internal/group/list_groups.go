package group

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
)

// ListGroups answers a ListGroups request (versions 0 to 5) with the groups of all partitions led here, by name.
// Filters are matched without case; a word that is no state or type matches nothing.
func (s *Service) ListGroups(_ context.Context, _ Caller, req *kmsg.ListGroupsRequest) *kmsg.ListGroupsResponse {
	r := kmsg.NewPtrListGroupsResponse()
	r.Version = req.Version
	type listed struct {
		code   int16
		groups []kmsg.ListGroupsResponseGroup
	}
	states, types := newFilter(req.StatesFilter), newFilter(req.TypesFilter)
	for _, p := range s.runtime.Partitions() {
		got := askPartition(s, p, true, func(m *machine, a *answer[listed]) coord.Result {
			groups := m.list(states, types)
			return coord.After(func(err error) { a.give(listed{code(err), groups}) })
		}, func(c int16) listed { return listed{code: c} })
		switch got.code {
		case 0:
			r.Groups = append(r.Groups, got.groups...)
		case kerr.NotCoordinator.Code: // resigned meanwhile
		default:
			r.ErrorCode, r.Groups = got.code, nil
			return r
		}
	}
	slices.SortFunc(r.Groups, func(a, b kmsg.ListGroupsResponseGroup) int { return strings.Compare(a.Group, b.Group) })
	return r
}

// filter is the words that are let through, in lower case; an empty one lets all through.
type filter map[string]bool

func newFilter(words []string) filter {
	f := make(filter, len(words))
	for _, w := range words {
		f[strings.ToLower(w)] = true
	}
	return f
}

func (f filter) matches(word string) bool { return len(f) == 0 || f[strings.ToLower(word)] }

func (m *machine) list(states, types filter) []kmsg.ListGroupsResponseGroup {
	var out []kmsg.ListGroupsResponseGroup
	for id, g := range m.groups {
		l := kmsg.NewListGroupsResponseGroup()
		l.Group, l.GroupType = id, g.kind().String()
		if l.ProtocolType, l.GroupState = g.summary(); states.matches(l.GroupState) && types.matches(l.GroupType) {
			out = append(out, l)
		}
	}
	return out
}
