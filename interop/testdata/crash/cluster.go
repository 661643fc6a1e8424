package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// node is one process of a cluster, as the nodes file has it.
type node struct {
	ID     int32
	Client string            // where clients reach it; none for a controller
	Data   string            // its log directory
	Log    string            // file for its output
	Relays map[string]string // address which the other nodes are told -> address where it listens
	Start  string

	proc *process
	down bool // stopped by us
	out  *os.File
	cl   *kgo.Client // talks to this broker alone
}

func (n *node) serves() bool { return n.Client != "" }

type cluster struct {
	cfg   *config
	nodes []*node
	wires *wires
	ctx   context.Context
	stop  context.CancelFunc

	// As it was when the cluster was last found whole:
	topics  []kmsg.MetadataResponseTopic
	leaders string // of all partitions, with their epochs
	active  *node  // the active controller
}

// strike is one fault and what it cost.
type strike struct {
	Round   int
	Fault   string
	Node    int32
	HeldMs  int64 // from the fault to its end
	WholeMs int64 // from there until every replica was in sync
	// The longest that a write waited, from its first try to its acknowledgement: before the fault, and from it on.
	UsualMs, FailoverMs int64
}

func nodesOf(file string) (ns []*node, err error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var f struct{ Nodes []*node }
	if err := json.Unmarshal(b, &f); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	for _, n := range f.Nodes {
		if n.Start == "" || n.Data == "" || n.Log == "" {
			return nil, fmt.Errorf("%s: node %d needs start, data and log", file, n.ID)
		}
	}
	return f.Nodes, nil
}

func (c *cluster) node(id int32) *node {
	for _, n := range c.nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

func newCluster(cfg *config) *cluster {
	c := &cluster{cfg: cfg, nodes: cfg.nodes}
	c.ctx, c.stop = context.WithCancel(context.Background())
	c.wires = newWires(func(local, remote int) int32 {
		if s := inode(local, remote); s != "" {
			for _, n := range c.nodes {
				if p := n.proc; p != nil && holds(p.pid, s) {
					return n.ID
				}
			}
		}
		return -1
	})
	return c
}

func (c *cluster) start(ctx context.Context) error {
	for _, n := range c.nodes {
		for at, to := range n.Relays {
			if err := c.wires.relay(c.ctx, n.ID, at, to); err != nil {
				return err
			}
		}
		var err error
		if n.out, err = os.OpenFile(n.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err != nil {
			return err
		}
		if n.serves() {
			cl, err := kgo.NewClient(kgo.SeedBrokers(n.Client), kgo.DialTimeout(2*time.Second), kgo.RequestTimeoutOverhead(5*time.Second), kgo.RequestRetries(0))
			if err != nil {
				return err
			}
			n.cl = cl
		}
	}
	for _, n := range c.nodes {
		if err := c.launch(n); err != nil {
			return err
		}
	}
	return c.whole(ctx)
}

func (c *cluster) launch(n *node) (err error) {
	if n.proc, err = launch(n.Start, n.out); err == nil {
		n.down = false
	}
	return err
}

func (c *cluster) died() string {
	for _, n := range c.nodes {
		if !n.down && n.proc.left() {
			return fmt.Sprintf("node %d left by itself: %s", n.ID, n.proc.exit)
		}
	}
	return ""
}

func (c *cluster) killAll() {
	for _, n := range c.nodes {
		if n.proc != nil && !n.down {
			n.down = true
			n.proc.kill()
		}
	}
}

func (c *cluster) close() {
	c.killAll()
	c.stop()
	c.wires.close()
	for _, n := range c.nodes {
		if n.cl != nil {
			n.cl.Close()
		}
		n.out.Close()
	}
}

// strike does the turn of round n while the load goes on, and returns when all serves again.
func (c *cluster) strike(l *load, n int) error {
	t := c.cfg.plan[n-1]
	v := c.victim(t)
	s := strike{Round: n, Fault: t.harm.name, Node: v.ID, UsualMs: l.waited.Swap(0)}
	t0 := time.Now()
	if l.cfg.calm {
		l.calm.Lock()
	}
	heal, err := t.harm.do(c, l, v)
	if l.cfg.calm {
		l.calm.Unlock()
	}
	if err != nil {
		return err
	}
	for _, w := range l.workers {
		w.down()
	}
	if err := t.pass(l.ctx); err != nil {
		return err
	}
	if err := heal(); err != nil {
		return err
	}
	t1 := time.Now()
	s.HeldMs = t1.Sub(t0).Milliseconds()
	err = c.whole(l.ctx)
	s.WholeMs = time.Since(t1).Milliseconds()
	if err == nil { // leaders go home, under load
		err = c.elect(l)
	}
	if err == nil {
		err = l.serving(l.ctx)
	}
	l.strikes = append(l.strikes, s)
	if err != nil {
		l.v.bad(stuck, "cluster", "after %s of node %d: %v", s.Fault, s.Node, err)
		return errStop
	}
	return nil
}
