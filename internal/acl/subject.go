package acl

import (
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
)

// What a Subject remembers (ACL-3).
const (
	mostVerdicts = 1024
	longestName  = 255
)

// Subject is the rights of one connection. A nil Subject is a client of a node without an authorizer, and may do everything.
type Subject struct {
	a   *Authorizer
	who Who
	// last spares a client that stays with one resource the lock and the hash.
	last atomic.Pointer[verdict]
	mu   struct {
		sync.Mutex
		by       Set
		verdicts map[resource]*verdict
	}
}

type resource struct {
	kind ResourceType
	name string
}

// verdict is what a Set allows on a resource.
type verdict struct {
	resource
	by      Set
	allowed operations
}

// Subject returns the rights of w, which follow the ACLs as they change.
func (a *Authorizer) Subject(w Who) *Subject { return &Subject{a: a, who: w} }

// ACLs are those in force now.
func (s *Subject) ACLs() Set { return s.a.ACLs() }

// May decides on what a request with that API key asks for, and tells the audit log.
func (s *Subject) May(api int16, op Operation, t ResourceType, name string) bool {
	if s == nil {
		return true
	}
	set := s.ACLs()
	ok := s.remembered(set, resource{t, name}).has(op)
	switch {
	case !ok:
		s.a.refused(set, question{s.who, api, op, resource{t, name}})
	case s.a.logs(slog.LevelDebug):
		s.a.tell(slog.LevelDebug, set, question{s.who, api, op, resource{t, name}})
	}
	return ok
}

// Could is May where no is not a refusal: a list is shortened, or another right may serve. It remembers nothing, lest a list
// of all topics push out those in use.
func (s *Subject) Could(api int16, op Operation, t ResourceType, name string) bool {
	if s == nil {
		return true
	}
	set := s.ACLs()
	ok, level := s.a.Policy.allowed(set, &s.who, t, name).has(op), levelTrace
	if ok {
		level = slog.LevelDebug
	}
	if s.a.logs(level) {
		s.a.tell(level, set, question{s.who, api, op, resource{t, name}})
	}
	return ok
}

// MayCreate decides on a new topic, for which the right on the cluster serves too.
func (s *Subject) MayCreate(api int16, topic string) bool {
	return s.Could(api, Create, Cluster, ClusterName) || s.May(api, Create, Topic, topic)
}

// MayProduce decides on an id for a producer without transactions.
func (s *Subject) MayProduce(api int16) bool {
	return s.Could(api, IdempotentWrite, Cluster, ClusterName) || s.a.Policy.writesSomeTopic(s.ACLs(), &s.who) ||
		s.May(api, IdempotentWrite, Cluster, ClusterName) // for the audit log
}

// Operations is the bit field of authorized operations on a topic, a group or the cluster (KIP-430).
func (s *Subject) Operations(t ResourceType, name string) int32 {
	ops := operations(1<<Describe | 1<<DescribeConfigs | 1<<AlterConfigs)
	switch t {
	case Topic:
		ops |= 1<<Read | 1<<Write | 1<<Create | 1<<Delete | 1<<Alter
	case Group:
		ops |= 1<<Read | 1<<Delete
	default:
		ops |= 1<<Create | 1<<Alter | 1<<ClusterAction | 1<<IdempotentWrite
	}
	if s != nil {
		ops &= s.a.Policy.allowed(s.ACLs(), &s.who, t, name)
	}
	if !ops.has(Describe) {
		return 0
	}
	return int32(ops)
}

// remembered is Policy.allowed, worked out once for each Set (ACL-2).
func (s *Subject) remembered(set Set, r resource) operations {
	if v := s.last.Load(); v != nil && v.by == set && v.resource == r {
		return v.allowed
	}
	if len(r.name) > longestName {
		return s.a.Policy.allowed(set, &s.who, r.kind, r.name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.verdicts == nil || s.mu.by != set {
		s.mu.by, s.mu.verdicts = set, map[resource]*verdict{}
	}
	v := s.mu.verdicts[r]
	if v == nil {
		for old := range s.mu.verdicts {
			if len(s.mu.verdicts) < mostVerdicts {
				break
			}
			delete(s.mu.verdicts, old)
		}
		v = &verdict{resource{r.kind, strings.Clone(r.name)}, set, s.a.Policy.allowed(set, &s.who, r.kind, r.name)}
		s.mu.verdicts[v.resource] = v
	}
	s.last.Store(v)
	return v.allowed
}
