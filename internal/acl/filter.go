package acl

import (
	"iter"
	"math"
)

// Filter chooses ACLs, as DescribeAcls and DeleteAcls do. Any and nil stand for everything.
type Filter struct {
	Type                  ResourceType
	Pattern               Pattern
	Name, Principal, Host *string
	Operation             Operation
	Permission            Permission
}

// Known reports whether all codes mean something in a filter.
func (f Filter) Known() bool {
	return within(f.Type, Any, User) && within(f.Pattern, Any, Prefixed) && within(f.Operation, Any, TwoPhaseCommit) && within(f.Permission, Any, Allow)
}

func (f *Filter) matches(e *Entry) bool {
	named := isCode(f.Pattern, e.Pattern) && isText(f.Name, e.Name)
	if f.Pattern == Match {
		named = f.Name == nil || e.covers(*f.Name)
	}
	return named && isCode(f.Type, e.Type) && isText(f.Principal, e.Principal) && isText(f.Host, e.Host) &&
		isCode(f.Operation, e.Operation) && isCode(f.Permission, e.Permission)
}

func isCode[T ~int8](want, got T) bool     { return want == Any || want == got }
func isText(want *string, got string) bool { return want == nil || *want == got }

// All yields every rule, those of one resource side by side. They must not be changed.
func (s Set) All() iter.Seq[*Rule] { return s.from(Entry{Type: math.MinInt8, Pattern: math.MinInt8}) }

// Matching yields those of All that f chooses. A filter that names one resource does not look at others.
func (s Set) Matching(f Filter) iter.Seq[*Rule] {
	rules := s.All()
	if f.Type != Any && f.Pattern >= Literal && f.Name != nil {
		rules = s.on(&Entry{Type: f.Type, Pattern: f.Pattern, Name: *f.Name}, f.Principal)
	}
	return func(yield func(*Rule) bool) {
		for r := range rules {
			if f.matches(&r.Entry) && !yield(r) {
				return
			}
		}
	}
}

// on yields the rules with the type, pattern and name of e that name a principal; nil: whichever.
func (s Set) on(e *Entry, principal *string) iter.Seq[*Rule] {
	return func(yield func(*Rule) bool) {
		first := Entry{Type: e.Type, Pattern: e.Pattern, Name: e.Name}
		if principal != nil {
			first.Principal = *principal
		}
		s.root.ascend(&first, func(r *Rule) bool {
			return compareResources(&r.Entry, e) == 0 && isText(principal, r.Principal) && yield(r)
		})
	}
}
