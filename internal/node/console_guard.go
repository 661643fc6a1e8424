package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/console"
)

const securedAs = "samsa.http.secured.as"

// guardConsole has the console let in whom the listener of samsa.http.secured.as does.
func (n *Node) guardConsole(context.Context) error {
	l := n.layers(nil)
	if l.String("samsa.http.listen") == "" {
		return nil
	}
	name := l.String(securedAs)
	if name == "" {
		if n.authorizer != nil && !l.IsSet(securedAs) {
			n.log.Warn("whoever reaches the HTTP address sees the names of topics, groups and users", "guard_with", securedAs+"=LISTENER")
		}
		return nil
	}
	at := slices.IndexFunc(n.doors, func(d door) bool { return strings.EqualFold(d.Name, name) && d.keys != nil })
	if at < 0 {
		return fmt.Errorf("%s=%s names no listener with TLS; an empty value leaves the HTTP pages open", securedAs, name)
	}
	n.guard = consoleGuard{Node: n, at: at, early: n.doors[at], failures: new(failures)}
	return nil
}

type consoleGuard struct {
	*Node
	at int // in doors
	// early serves probes during the start, which may still replace the door.
	early    door
	failures *failures
}

// failures counts wrong passwords, and has the Unix time of the last line about them.
type failures struct{ count, logged atomic.Int64 }

// logFailure writes a line in ten seconds at most. The user is left out: it may be a password in the wrong place.
func (g consoleGuard) logFailure(v console.Visitor) {
	count, last, now := g.failures.count.Add(1), g.failures.logged.Load(), time.Now().Unix()
	if now-last >= 10 && g.failures.logged.CompareAndSwap(last, now) {
		g.log.Warn("wrong user or password for an HTTP page", "from", v.IP, "since_start", count)
	}
}

// TLS implements console.Guard.
func (g consoleGuard) TLS() *tls.Config {
	if !g.ready.Load() {
		return g.early.keys.Config()
	}
	return g.doors[g.at].keys.Config()
}

// Admit implements console.Guard.
func (g consoleGuard) Admit(v console.Visitor, op acl.Operation) error {
	if !g.ready.Load() {
		return console.ErrTooEarly
	}
	principal, known := g.doors[g.at].identify(v)
	if !known {
		if v.User+v.Password != "" {
			g.logFailure(v)
		}
		return console.ErrUnknown
	}
	if a := g.authorizer; a != nil && !a.Policy.Decide(a.ACLs(), acl.NewWho(principal, v.IP), op, acl.Cluster, acl.ClusterName).Allowed {
		return console.ErrNoRight
	}
	return nil
}

func (d door) identify(v console.Visitor) (principal string, known bool) {
	if d.logins != nil {
		return "User:" + v.User, d.logins.CheckPassword(v.User, v.Password)
	}
	principal, err := d.keys.Principal(v.TLS)
	return principal, err == nil
}
