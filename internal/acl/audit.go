package acl

import (
	"container/list"
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Bounds on refusals (ACL-3).
const (
	mostRefusals = 1024
	// mostOfOne keeps one principal from pushing out all others.
	mostOfOne = 128
	// In one period the same refusal is logged once, and no more than mostLines are.
	period    = 10 * time.Second
	mostLines = 100
)

const levelTrace = slog.LevelDebug - 4

// Authorizer decides for a running node. Its exported fields are required, and stay as they are.
type Authorizer struct {
	Policy Policy
	// ACLs returns those in force. It is called for every decision.
	ACLs func() Set
	// Log is the audit log: refusals at INFO, permissions at DEBUG, what was left out of lists at TRACE.
	Log *slog.Logger
	Now func() time.Time

	counts [User + 1]atomic.Uint64
	mu     struct {
		sync.Mutex
		refusals refusals
		// lines were logged in the period that began at since.
		since time.Time
		lines int
		// leftOut counts refusals since the last line.
		leftOut uint64
	}
}

// question is who asked for what.
type question struct {
	who Who
	api int16
	op  Operation
	resource
}

// Refusal is who was refused what. Texts are cut after 255 bytes.
type Refusal struct {
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	Request      string `json:"request"`
	Operation    string `json:"operation"`
	ResourceType string `json:"resource_type"`
	Resource     string `json:"resource"`
	// Rule is what decided the last time.
	Rule  string    `json:"rule"`
	Count uint64    `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Refusals are those remembered, the latest first.
func (a *Authorizer) Refusals() []Refusal {
	a.mu.Lock()
	defer a.mu.Unlock()
	out := make([]Refusal, 0, a.mu.refusals.order.Len())
	for e := a.mu.refusals.order.Front(); e != nil; e = e.Next() {
		r := e.Value.(*refusal)
		out = append(out, Refusal{
			r.who.principal, r.who.host, kmsg.NameForKey(r.api), OperationName(r.op), r.kind.String(), r.name,
			clip(r.decision.Rule()), r.count, r.first, r.last,
		})
	}
	return out
}

// Refused counts all refusals on resources of a type, remembered or not.
func (a *Authorizer) Refused(t ResourceType) uint64 { return a.counts[t].Load() }

func (a *Authorizer) logs(level slog.Level) bool { return a.Log.Enabled(context.Background(), level) }

func (a *Authorizer) tell(level slog.Level, s Set, q question, more ...any) {
	d, outcome := a.Policy.Decide(s, q.who, q.op, q.kind, q.name), "denied"
	if d.Allowed {
		outcome = "allowed"
	}
	a.Log.Log(context.Background(), level, outcome, append([]any{
		"principal", clip(q.who.principal), "host", q.who.host, "request", kmsg.NameForKey(q.api), "operation", OperationName(q.op),
		"resource_type", q.kind.String(), "resource", clip(q.name), "rule", d.Rule(),
	}, more...)...)
}

func (a *Authorizer) refused(s Set, q question) {
	a.counts[q.kind].Add(1)
	leftOut, due := a.note(q, a.Policy.Decide(s, q.who, q.op, q.kind, q.name), a.Now())
	switch {
	case !due && a.logs(slog.LevelDebug):
		a.tell(slog.LevelDebug, s, q)
	case due && leftOut > 0:
		a.tell(slog.LevelInfo, s, q, "left_out", leftOut)
	case due:
		a.tell(slog.LevelInfo, s, q)
	}
}

// note remembers a refusal, and reports whether a line is due and how many refusals before it had none.
func (a *Authorizer) note(q question, d Decision, now time.Time) (leftOut uint64, due bool) {
	q.who.principal, q.name = clip(q.who.principal), clip(q.name)
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.mu.refusals.touch(q, now)
	r.decision, r.last = d, now
	r.count++
	if now.Sub(a.mu.since) >= period {
		a.mu.since, a.mu.lines = now, 0
	}
	if now.Sub(r.logged) < period || a.mu.lines == mostLines {
		a.mu.leftOut++
		return 0, false
	}
	a.mu.lines++
	leftOut, a.mu.leftOut, r.logged = a.mu.leftOut, 0, now
	return leftOut, true
}

// clip returns a short copy: a name may lie in the buffer of its request.
func clip(s string) string {
	if len(s) > longestName {
		return strings.ToValidUTF8(s[:longestName], "") + "…"
	}
	return strings.Clone(s)
}

type refusal struct {
	question
	decision            Decision
	count               uint64
	first, last, logged time.Time
}

// refusals are the latest ones, in order.
type refusals struct {
	order       list.List
	byQuestion  map[question]*list.Element
	ofPrincipal map[string]int
}

// touch returns the refusal of q, which becomes the latest.
func (l *refusals) touch(q question, now time.Time) *refusal {
	if l.byQuestion == nil {
		l.byQuestion, l.ofPrincipal = map[question]*list.Element{}, map[string]int{}
	}
	e := l.byQuestion[q]
	if e == nil {
		l.makeRoom(q.who.principal)
		e = l.order.PushFront(&refusal{question: q, first: now})
		l.byQuestion[q] = e
		l.ofPrincipal[q.who.principal]++
	}
	l.order.MoveToFront(e)
	return e.Value.(*refusal)
}

func (l *refusals) makeRoom(principal string) {
	oldest := l.order.Back()
	if l.ofPrincipal[principal] == mostOfOne {
		for oldest.Value.(*refusal).who.principal != principal {
			oldest = oldest.Prev()
		}
	} else if l.order.Len() < mostRefusals {
		return
	}
	q := l.order.Remove(oldest).(*refusal).question
	delete(l.byQuestion, q)
	if l.ofPrincipal[q.who.principal]--; l.ofPrincipal[q.who.principal] == 0 {
		delete(l.ofPrincipal, q.who.principal)
	}
}
