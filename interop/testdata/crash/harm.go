package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"
)

// harm is a fault of a cluster; do returns what ends it, after a time between least and most.
type harm struct {
	name        string
	least, most time.Duration
	do          func(*cluster, *load, *node) (heal func() error, err error)
}

func (h *harm) span() time.Duration { return h.least + rand.N(h.most-h.least+1) }

// A broker is fenced 9 s after its last heartbeat, so spans lie on both sides of that.
var harms = []*harm{
	{"kill", 0, 15 * time.Second, kill},
	{"term", 0, 10 * time.Second, term},
	{"pause", 5 * time.Second, 30 * time.Second, func(c *cluster, l *load, n *node) (func() error, error) {
		return func() error { return syscall.Kill(-n.proc.pid, syscall.SIGCONT) }, syscall.Kill(-n.proc.pid, syscall.SIGSTOP)
	}},
	{"cut", 5 * time.Second, 30 * time.Second, wired(func() (out, in time.Duration) { return never, never })},
	{"oneway", 5 * time.Second, 30 * time.Second, wired(func() (out, in time.Duration) {
		if rand.N(2) == 0 {
			return never, 0
		}
		return 0, never
	})},
	{"slow", 5 * time.Second, 30 * time.Second, wired(func() (out, in time.Duration) {
		d := 50*time.Millisecond + rand.N(450*time.Millisecond)
		return d, d
	})},
	{"controller", 0, 15 * time.Second, kill}, // the active one
}

func harmOf(name string) *harm {
	for _, h := range harms {
		if h.name == name {
			return h
		}
	}
	return nil
}

func kill(c *cluster, l *load, n *node) (func() error, error) {
	n.down = true
	n.proc.kill()
	return func() error { return c.launch(n) }, nil
}

func term(c *cluster, l *load, n *node) (func() error, error) {
	n.down = true
	if !n.proc.term(c.cfg.patience) {
		l.v.bad(stuck, "SIGTERM", "node %d not stopped within %s", n.ID, c.cfg.patience)
	}
	return func() error { return c.launch(n) }, nil
}

func wired(how func() (out, in time.Duration)) func(*cluster, *load, *node) (func() error, error) {
	return func(c *cluster, l *load, n *node) (func() error, error) {
		if len(n.Relays) == 0 {
			return nil, fmt.Errorf("node %d has no relays, so its network cannot be harmed", n.ID)
		}
		out, in := how()
		c.wires.set(n.ID, out, in)
		return func() error { c.wires.set(n.ID, 0, 0); return nil }, nil
	}
}

func spare(*cluster, *load, *node) (func() error, error) {
	return func() error { return nil }, nil
}

// victim chooses whom a turn meets.
func (c *cluster) victim(t turn) *node {
	if t.node != nil {
		return t.node
	}
	if t.harm.name == "controller" {
		return c.active
	}
	var brokers []*node
	for _, n := range c.nodes {
		if n.serves() {
			brokers = append(brokers, n)
		}
	}
	if rand.N(3) > 0 { // mostly whoever leads most
		leads := c.leads()
		slices.SortStableFunc(brokers, func(a, b *node) int { return leads[b.ID] - leads[a.ID] })
		return brokers[0]
	}
	return brokers[rand.N(len(brokers))]
}
