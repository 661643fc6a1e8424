package acl

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"iter"
	"net/netip"
	"strings"
)

// Rule is an ACL in a Set.
type Rule struct {
	Entry
	// ID is that of its metadata record.
	ID      [16]byte
	network netip.Prefix
}

// Set is ACLs in order of resource and principal (ACL-1). The zero Set is empty; Sets that are == hold the same.
type Set struct{ root *node }

// With returns s and one more ACL. Equal entries may stand under several ids.
func (s Set) With(id [16]byte, e Entry) Set {
	r := &Rule{e, id, parseNetwork(e.Host)}
	below, above := s.root.split(r)
	return Set{join(join(below, &node{rule: r, rank: maphash.Comparable(rankSeed, *r)}), above)}
}

// Without undoes With.
func (s Set) Without(id [16]byte, e Entry) Set {
	return Set{join(s.root.split(&Rule{Entry: e, ID: id}))}
}

// Has reports whether e is there, under whatever id.
func (s Set) Has(e Entry) bool {
	for r := range s.from(e) {
		return r.Entry == e
	}
	return false
}

// from yields the rules that are not below e, in order.
func (s Set) from(e Entry) iter.Seq[*Rule] {
	return func(yield func(*Rule) bool) { s.root.ascend(&e, yield) }
}

// patterns yields a rule for each pattern and name that bears on a resource.
func (s Set) patterns(t ResourceType, name string) iter.Seq[*Rule] {
	return func(yield func(*Rule) bool) {
		for _, literal := range [...]string{name, Wildcard} {
			if r := s.floor(t, Literal, literal); r != nil && r.Name == literal && !yield(r) {
				return
			}
		}
		// No prefix of name is longer than what name shares with its neighbour below.
		for r := s.floor(t, Prefixed, name); r != nil; r = s.floor(t, Prefixed, name) {
			n := shared(name, r.Name)
			if n == len(r.Name) {
				if !yield(r) || n == 0 {
					return
				}
				n--
			}
			name = name[:n]
		}
	}
}

// shared is how many bytes two texts begin with alike.
func shared(a, b string) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// floor returns a rule of the type and pattern with the greatest name that is not above name; nil if there is none.
func (s Set) floor(t ResourceType, p Pattern, name string) (found *Rule) {
	limit := Entry{Type: t, Pattern: p, Name: name}
	for n := s.root; n != nil; {
		if compareResources(&n.rule.Entry, &limit) > 0 {
			n = n.left
		} else {
			found, n = n.rule, n.right
		}
	}
	if found == nil || found.Type != t || found.Pattern != p {
		return nil
	}
	return found
}

func compareResources(a, b *Entry) int {
	if a.Type != b.Type || a.Pattern != b.Pattern {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Pattern, b.Pattern))
	}
	return strings.Compare(a.Name, b.Name)
}

func compare(a, b *Entry) int {
	if c := compareResources(a, b); c != 0 {
		return c
	}
	return cmp.Or(strings.Compare(a.Principal, b.Principal), strings.Compare(a.Host, b.Host),
		cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Permission, b.Permission))
}

// node is a treap: a search tree by rule and a heap by rank, which is random and so keeps it flat. A change copies its path.
type node struct {
	rule        *Rule
	rank        uint64
	left, right *node
}

var rankSeed = maphash.MakeSeed()

// split returns what is below r and what is above it.
func (n *node) split(r *Rule) (below, above *node) {
	if n == nil {
		return nil, nil
	}
	switch c := cmp.Or(compare(&n.rule.Entry, &r.Entry), bytes.Compare(n.rule.ID[:], r.ID[:])); {
	case c < 0:
		below, above = n.right.split(r)
		return &node{n.rule, n.rank, n.left, below}, above
	case c > 0:
		below, above = n.left.split(r)
		return below, &node{n.rule, n.rank, above, n.right}
	}
	return n.left, n.right
}

func join(below, above *node) *node {
	switch {
	case below == nil || above == nil:
		return cmp.Or(below, above)
	case below.rank > above.rank:
		return &node{below.rule, below.rank, below.left, join(below.right, above)}
	}
	return &node{above.rule, above.rank, join(below, above.left), above.right}
}

func (n *node) ascend(from *Entry, yield func(*Rule) bool) bool {
	for ; n != nil; n = n.right {
		if compare(&n.rule.Entry, from) >= 0 && (!n.left.ascend(from, yield) || !yield(n.rule)) {
			return false
		}
	}
	return true
}
