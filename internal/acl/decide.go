package acl

import "slices"

// Policy is what the settings add to the ACLs.
type Policy struct {
	// SuperUsers are the principals of super.users.
	SuperUsers []string
	// AllowIfNoACL is allow.everyone.if.no.acl.found.
	AllowIfNoACL bool
}

// Decision is an answer with its reason.
type Decision struct {
	Allowed bool
	// ACL is the one that decided; nil where none did.
	ACL   *Entry
	super bool
}

// Rule names what decided: the ACL, or in Kafka's words SuperUser, DefaultAllow or DefaultDeny.
func (d Decision) Rule() string {
	switch {
	case d.ACL != nil:
		return d.ACL.String()
	case d.super:
		return "SuperUser"
	case d.Allowed:
		return "DefaultAllow"
	}
	return "DefaultDeny"
}

// Decide says whether w may do op to the resource of that type and name.
func (p Policy) Decide(s Set, w Who, op Operation, t ResourceType, name string) Decision {
	d := Decision{Allowed: p.allowed(s, &w, t, name).has(op), super: p.isSuper(&w)}
	s.visit(&w, t, name, func(r *Rule) {
		if !d.super && d.ACL == nil && r.operations().has(op) && (r.Permission == Allow) == d.Allowed {
			d.ACL = &r.Entry
		}
	})
	return d
}

func (p Policy) isSuper(w *Who) bool { return slices.Contains(p.SuperUsers, w.principal) }

// allowed is all that w may do to a resource.
func (p Policy) allowed(s Set, w *Who, t ResourceType, name string) operations {
	if p.isSuper(w) {
		return everything
	}
	var allowed, denied operations
	found := s.visit(w, t, name, func(r *Rule) {
		if r.Permission == Allow {
			allowed |= r.operations()
		} else {
			denied |= r.operations()
		}
	})
	if !found && p.AllowIfNoACL {
		return everything
	}
	return allowed &^ denied
}

// visit calls f with the rules of a resource that are for w, and reports whether it has any, for whomever.
func (s Set) visit(w *Who, t ResourceType, name string, f func(*Rule)) (found bool) {
	for pattern := range s.patterns(t, name) {
		found = true
		for _, principal := range [...]string{w.principal, Everybody} {
			for r := range s.on(&pattern.Entry, &principal) {
				if w.comesFrom(r) {
					f(r)
				}
			}
		}
	}
	return found
}

// probe is the topic that Kafka tries first (Authorizer.authorizeByResourceType). That lets in super users, and with AllowIfNoACL
// everybody while no ACL covers this name.
const probe = "hardcode"

// writesSomeTopic reports whether an ACL lets w write to topics and no other takes all of them away (KIP-679).
func (p Policy) writesSomeTopic(s Set, w *Who) bool {
	if p.allowed(s, w, Topic, probe).has(Write) {
		return true
	}
	for r := range s.Matching(Filter{Type: Topic, Pattern: Any, Operation: Any, Permission: Allow}) {
		mine := (r.Principal == w.principal || r.Principal == Everybody) && w.comesFrom(r)
		if mine && r.operations().has(Write) && !s.overruled(w, r) {
			return true
		}
	}
	return false
}

// overruled reports whether w is denied writing to all that a rule covers.
func (s Set) overruled(w *Who, allow *Rule) (denied bool) {
	s.visit(w, Topic, allow.Name, func(r *Rule) {
		denied = denied || r.Permission != Allow && r.operations().has(Write) && r.breadth() >= allow.breadth()
	})
	return denied
}

// breadth ranks ACLs that cover the same name: that name alone, a prefix, everything.
func (e *Entry) breadth() int {
	switch {
	case e.Pattern == Prefixed:
		return 1
	case e.Name == Wildcard:
		return 2
	}
	return 0
}
