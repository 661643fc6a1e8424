package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Replicas is how many brokers a cluster has. Each has a replica of every partition.
const Replicas = 3

const controllerID = 100

// Cluster is brokers of one peer under a controller of Apache Kafka.
type Cluster struct {
	// Brokers are indexed by node id.
	Brokers    []*Running
	controller *Running
}

// MissingForCluster says why there can be no cluster of a peer that runs alone; "" if there can.
func (l *Launcher) MissingForCluster(ctx context.Context, n Name) string {
	if reason := l.Missing(Kafka); reason != "" {
		return "the controller is Apache Kafka's: " + reason
	}
	if n.IsSamsa() {
		// The command came with the broker role. Any other failure shows when the cluster starts.
		out, err := exec.CommandContext(ctx, l.Binaries[n], "help", "format").CombinedOutput()
		if err != nil && strings.Contains(string(out), "unknown command") {
			return "this revision cannot be a member of a cluster"
		}
	}
	return ""
}

// StartCluster formats and starts a cluster below dir, and waits until all brokers know each other.
func (l *Launcher) StartCluster(ctx context.Context, n Name, dir string) (_ *Cluster, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("start %s: %w", n, err)
	}
	c := &Cluster{}
	if c.controller, err = l.launchNode(ctx, Kafka, dir, controllerID, ""); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			c.Kill()
		}
	}()
	for id := range Replicas {
		r, err := l.launchNode(ctx, n, dir, id, c.controller.Addr)
		if err != nil {
			return nil, err
		}
		c.Brokers = append(c.Brokers, r)
	}
	return c, c.joined(ctx)
}

// launchNode formats and launches a broker of the controller at quorum, or the controller itself.
func (l *Launcher) launchNode(ctx context.Context, n Name, below string, id int, quorum string) (*Running, error) {
	port, err := l.port()
	if err != nil {
		return nil, err
	}
	addr, dir := fmt.Sprintf("127.0.0.1:%d", port), filepath.Join(below, fmt.Sprint(id))
	lines := []string{"process.roles=broker", "listeners=PLAINTEXT://" + addr, "inter.broker.listener.name=PLAINTEXT"}
	var voters []string
	if id == controllerID {
		lines, quorum, voters = []string{"process.roles=controller", "listeners=CONTROLLER://" + addr}, addr, []string{"--standalone"}
	}
	lines = append(lines, fmt.Sprintf("node.id=%d", id), "log.dirs="+dir, "controller.quorum.bootstrap.servers="+quorum,
		"controller.listener.names=CONTROLLER", "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
		"min.insync.replicas=2", "auto.leader.rebalance.enable=false") // leaders move only when a row says so
	config := dir + ".properties"
	if err := os.WriteFile(config, []byte(properties(lines, l.Settings)), 0o644); err != nil {
		return nil, fmt.Errorf("start %s: %w", n, err)
	}
	if err := l.format(ctx, n, config, voters...); err != nil {
		return nil, err
	}
	return spawn(n, addr, dir, l.serveCommand(n, config))
}

// Relaunch starts a broker that has ended again, and returns at once.
func (c *Cluster) Relaunch(id int) error {
	old := c.Brokers[id]
	r, err := spawn(old.Name, old.Addr, old.Dir, old.cmd.Args)
	if err == nil {
		c.Brokers[id] = r
	}
	return err
}

// Kill ends all processes.
func (c *Cluster) Kill() {
	for _, r := range c.nodes() {
		r.Kill()
	}
}

func (c *Cluster) nodes() []*Running { return append(slices.Clone(c.Brokers), c.controller) }

// Await calls check, with pauses, until it returns nil. It gives up when ctx or a node has ended.
func (c *Cluster) Await(ctx context.Context, pause time.Duration, check func() error) error {
	for {
		err := check()
		if err == nil {
			return nil
		}
		for _, r := range c.nodes() {
			select {
			case <-r.done:
				return fmt.Errorf("%s at %s ended:\n%s", r.Name, r.Addr, r.lastLines())
			default:
			}
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(pause):
		}
	}
}
