package acl

import (
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/loglevel"
)

func user(name string) Who { return NewWho("User:"+name, netip.MustParseAddr("10.0.0.1")) }

// crowd has n ACLs that let alice write to orders and refunds: half for other users of orders, half for prefixes near it.
func crowd(n int) Set {
	s := Set{}.With([16]byte{}, Entry{Topic, Prefixed, "ord", "User:alice", "*", Write, Allow}).
		With([16]byte{}, Entry{Topic, Literal, "refunds", "User:alice", "*", Write, Allow})
	for i := 1; i < n/2; i++ {
		s = s.With([16]byte{}, Entry{Topic, Literal, "orders", fmt.Sprintf("User:%05d", i), "*", Write, Allow}).
			With([16]byte{}, Entry{Topic, Prefixed, fmt.Sprintf("order%05d", i), "User:alice", "*", Write, Deny})
	}
	return s
}

func TestCostsDoNotGrowWithTheACLs(t *testing.T) {
	set := crowd(10_000)
	s := quietAuthorizer(&set).Subject(user("alice"))
	if n := testing.AllocsPerRun(10, func() {
		if !s.May(0, Write, Topic, "orders") || !s.May(0, Write, Topic, "refunds") || s.Could(0, Write, Topic, "order00007") {
			t.Error("wrong decision")
		}
	}); n > 0 {
		t.Errorf("%v allocations for decisions", n)
	}
	if n := testing.AllocsPerRun(10, func() { set.With([16]byte{}, Entry{Topic, Literal, "orders", "User:02500x", "*", Read, Allow}) }); n > 200 {
		t.Errorf("%v allocations for one more ACL", n)
	}
}

func TestOverlappingRequestsSeeChanges(t *testing.T) {
	var set atomic.Value
	set.Store(crowd(2))
	a := quietAuthorizer(nil)
	a.ACLs = func() Set { return set.Load().(Set) }
	s := a.Subject(user("alice"))
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 200 {
				s.May(0, Write, Topic, "orders")
			}
		})
	}
	for i := range 200 {
		set.Store([]Set{crowd(2), {}}[i%2])
		if s.May(0, Write, Topic, "orders") != (i%2 == 0) {
			t.Errorf("change %d is not in force", i)
		}
	}
	wg.Wait()
}

func TestAFloodOfRefusalsIsBounded(t *testing.T) {
	var log strings.Builder
	now := time.Unix(1e9, 0)
	a := quietAuthorizer(new(Set))
	a.Log, a.Now = slog.New(slog.NewTextHandler(&log, nil)), func() time.Time { return now }
	bob, flood := a.Subject(user("bob")), a.Subject(user("flood"))
	long := "a\n" + strings.Repeat("é", 10_000)
	bob.May(1, Read, Topic, long)
	bob.May(1, Read, Topic, long)
	for i := range 2000 {
		flood.May(3, Describe, Topic, strconv.Itoa(i))
	}
	all := a.Refusals()
	want := Refusal{"User:bob", "10.0.0.1", "Fetch", "READ", "TOPIC", long[:254] + "…", "DefaultDeny", 2, now, now}
	if len(all) != mostOfOne+1 || all[0].Resource != "1999" || all[mostOfOne] != want {
		t.Errorf("%d refusals, from %+v to %+v", len(all), all[0], all[len(all)-1])
	}
	if lines := strings.Count(log.String(), "\n"); lines != mostLines || a.Refused(Topic) != 2002 || len(flood.mu.verdicts) != mostVerdicts {
		t.Errorf("%d lines, %d counted, %d verdicts", lines, a.Refused(Topic), len(flood.mu.verdicts))
	}
	now = now.Add(period)
	for i := range 2000 {
		a.Subject(user(strconv.Itoa(i))).May(3, Describe, Topic, "x")
	}
	if len(a.Refusals()) != mostRefusals || len(a.mu.refusals.ofPrincipal) != mostRefusals || !strings.Contains(log.String(), "left_out=1901") {
		t.Errorf("%d refusals; log:\n%s", len(a.Refusals()), log.String())
	}
}

func BenchmarkRights(b *testing.B) {
	for _, n := range []int{2, 10_000} {
		set := crowd(n)
		a := quietAuthorizer(&set)
		a.Log = slog.New(new(loglevel.Levels).Handler(slog.NewTextHandler(io.Discard, nil))).With(loglevel.Room, "audit")
		s := a.Subject(user("alice"))
		run := func(name string, f func(int)) {
			b.Run(fmt.Sprintf("%s/%d ACLs", name, n), func(b *testing.B) {
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					f(i)
				}
			})
		}
		run("one topic", func(int) { s.May(0, Write, Topic, "orders") })
		run("topics by turns", func(i int) { s.May(0, Write, Topic, [...]string{"orders", "refunds"}[i%2]) })
		run("not remembered", func(int) { s.Could(0, Write, Topic, "orders") })
		run("one more ACL", func(i int) {
			set.With([16]byte{byte(i)}, Entry{Topic, Literal, "orders", "User:02500x", "*", Read, Allow})
		})
	}
}
