package acl

import (
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/samsalog/samsa/internal/longtest"
)

// hostsOf lists, for each address of a client, the hosts of ACLs that mean it.
var hostsOf = map[string][]string{
	"10.1.2.3":        {"*", "10.1.2.3", "10.9.9.9/8", "010.001.0.0/16", "0.0.0.0/0"},
	"::ffff:10.2.0.1": {"*", "10.2.0.1", "10.9.9.9/8", "0.0.0.0/0"},
	"::1":             {"*", "0:0:0:0:0:0:0:1", "::/0"},
}

var (
	someName = rapid.SampledFrom([]string{"a", "aa", "ab", "abb", "aba", "b", "ba", "h", "*", "a*", "*a"})
	someOp   = rapid.SampledFrom([]Operation{Write, Describe, Read, Create, Delete, Alter, DescribeConfigs, AlterConfigs, TwoPhaseCommit})
	someType = rapid.SampledFrom([]ResourceType{Topic, Topic, Group})
	someACL  = rapid.Custom(func(t *rapid.T) Entry {
		return Entry{
			someType.Draw(t, "type"), oneOf(t, Literal, Prefixed), someName.Draw(t, "name"),
			oneOf(t, "User:a", "User:*", "User:ab", "User:root", "User:a*", "Group:a"),
			oneOf(t, "*", oneOf(t, "10.1.2.3", "10.2.0.1", "10.9.9.9/8", "010.001.0.0/16", "0.0.0.0/0", "::/0", "::1", "0:0:0:0:0:0:0:1", "localhost")),
			oneOf(t, someOp.Draw(t, "operation"), Write, All), oneOf(t, Allow, Allow, Deny),
		}
	})
)

func oneOf[T any](t *rapid.T, values ...T) T { return rapid.SampledFrom(values).Draw(t, "one of") }

// model is the rules in plain words, for one client.
type model struct {
	acls               *[]Rule
	open               bool
	principal, address string
}

func (m model) some(f func(Entry) bool) bool {
	return slices.ContainsFunc(*m.acls, func(r Rule) bool { return f(r.Entry) })
}

func bears(e Entry, t ResourceType, name string) bool {
	return e.Type == t && (e.Pattern == Literal && (e.Name == name || e.Name == "*") || e.Pattern == Prefixed && strings.HasPrefix(name, e.Name))
}

func (m model) says(e Entry, p Permission, op Operation) bool {
	implied := op == Describe && slices.Contains([]Operation{Read, Write, Delete, Alter}, e.Operation) || op == DescribeConfigs && e.Operation == AlterConfigs
	return e.Permission == p && (e.Principal == m.principal || e.Principal == "User:*") && slices.Contains(hostsOf[m.address], e.Host) &&
		(e.Operation == op || e.Operation == All || p == Allow && implied)
}

// decide returns the answer and the rules that may be named for it.
func (m model) decide(op Operation, t ResourceType, name string) (allowed bool, rules []string) {
	if m.principal == "User:root" {
		return true, []string{"SuperUser"}
	}
	for _, p := range []Permission{Deny, Allow} {
		for _, r := range *m.acls {
			if bears(r.Entry, t, name) && m.says(r.Entry, p, op) {
				rules = append(rules, r.String())
			}
		}
		if rules != nil {
			return p == Allow, rules
		}
	}
	if m.open && !m.some(func(e Entry) bool { return bears(e, t, name) }) {
		return true, []string{"DefaultAllow"}
	}
	return false, []string{"DefaultDeny"}
}

func (m model) writesSomeTopic() bool {
	probed, _ := m.decide(Write, Topic, "hardcode")
	star := func(e Entry) bool { return e.Pattern == Literal && e.Name == "*" }
	return probed || m.some(func(a Entry) bool {
		return a.Type == Topic && m.says(a, Allow, Write) && !m.some(func(d Entry) bool {
			return d.Type == Topic && m.says(d, Deny, Write) &&
				(star(d) || !star(a) && (d.Pattern == a.Pattern && d.Name == a.Name || d.Pattern == Prefixed && strings.HasPrefix(a.Name, d.Name)))
		})
	})
}

func (m model) check(t *rapid.T, s *Subject, op Operation, kind ResourceType, name string) {
	want, rules := m.decide(op, kind, name)
	d := s.a.Policy.Decide(s.ACLs(), s.who, op, kind, name)
	if d.Allowed != want || s.May(0, op, kind, name) != want || s.Could(0, op, kind, name) != want || !slices.Contains(rules, d.Rule()) {
		t.Fatalf("%v: %v on %v %q: %v by %s, want %v by %q", s.who, op, kind, name, d.Allowed, d.Rule(), want, rules)
	}
	if got := s.a.Policy.writesSomeTopic(s.ACLs(), &s.who); got != m.writesSomeTopic() {
		t.Fatalf("%v writes to some topic: %v", s.who, got)
	}
}

func checkFilter(t *rapid.T, set Set, acls []Rule) {
	e := someACL.Draw(t, "like")
	f := Filter{oneOf(t, e.Type, Any), oneOf(t, e.Pattern, Any, Match), oneOf(t, &e.Name, nil), oneOf(t, nil, &e.Principal), nil, Any, Any}
	want, has := 0, false
	for _, r := range acls {
		named := f.Name == nil || r.Name == e.Name || f.Pattern == Match && bears(r.Entry, r.Type, e.Name)
		if named && (f.Pattern < Literal || r.Pattern == e.Pattern) && (f.Type == Any || r.Type == e.Type) && (f.Principal == nil || r.Principal == e.Principal) {
			want++
		}
		has = has || r.Entry == e
	}
	if got := len(slices.Collect(set.Matching(f))); got != want || set.Has(e) != has {
		t.Fatalf("%+v matches %d, want %d; has %v: want %v", f, got, want, e, has)
	}
}

func TestAgainstAModel(t *testing.T) {
	longtest.Check(t, 60, 20_000, func(t *rapid.T) {
		var set Set
		var acls []Rule
		a := quietAuthorizer(&set)
		a.Policy = Policy{[]string{"User:root"}, rapid.Bool().Draw(t, "open")}
		clients, made := map[model]*Subject{}, 0
		for _, principal := range []string{"User:a", "User:ab", "User:root"} {
			for address := range hostsOf {
				clients[model{&acls, a.Policy.AllowIfNoACL, principal, address}] = a.Subject(NewWho(principal, netip.MustParseAddr(address)))
			}
		}
		op, kind, name := Write, Topic, "ab"
		t.Repeat(map[string]func(*rapid.T){
			"create": func(t *rapid.T) {
				for _, e := range rapid.SliceOfN(someACL, 1, 4).Draw(t, "acls") {
					made++
					r := Rule{Entry: e, ID: [16]byte{byte(made), byte(made >> 8)}}
					set, acls = set.With(r.ID, e), append(acls, r)
				}
			},
			"delete": func(t *rapid.T) {
				if len(acls) > 0 {
					i := rapid.IntRange(0, len(acls)-1).Draw(t, "which")
					set = set.Without(acls[i].ID, acls[i].Entry)
					acls = slices.Delete(acls, i, i+1)
				}
			},
			"ask": func(t *rapid.T) {
				op, kind, name = someOp.Draw(t, "op"), someType.Draw(t, "type"), someName.Draw(t, "name")
			},
			"filter": func(t *rapid.T) { checkFilter(t, set, acls) },
			"": func(t *rapid.T) { // the last question again, which the clients remember
				for m, s := range clients {
					m.check(t, s, op, kind, name)
				}
			},
		})
	})
}

func quietAuthorizer(set *Set) *Authorizer {
	return &Authorizer{ACLs: func() Set { return *set }, Log: slog.New(slog.DiscardHandler), Now: time.Now}
}
