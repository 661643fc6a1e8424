package node

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/samsalog/samsa/inspect/scrub"
	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/cluster"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/console"
	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/group"
	"github.com/samsalog/samsa/internal/loglevel"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/quota"
	"github.com/samsalog/samsa/internal/replica"
	sharegroup "github.com/samsalog/samsa/internal/share"
	sharestate "github.com/samsalog/samsa/internal/share/coordinator"
	"github.com/samsalog/samsa/internal/share/deadletter"
	"github.com/samsalog/samsa/internal/txn"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/storage/logdir"
	"github.com/samsalog/samsa/vfs"
)

// Node is one running node. The steps of Start fill it, each with what it has opened.
type Node struct {
	static *config.Static
	log    *slog.Logger
	// levels are those of log by room; admin clients change them while the node runs.
	levels   loglevel.Levels
	fs       vfs.FS
	now      func() time.Time
	readOnly bool
	scratch  string

	// What a node of any role has.
	console *console.Server // nil without samsa.http.listen, and so is times
	times   *console.RequestTimes
	guard   console.Guard // nil where the console is open
	release func() error  // gives the scratch directory up; nil unless read-only
	dirs    *logdir.Manager
	// opened is dirs for goroutines that look while the node comes up.
	opened atomic.Pointer[logdir.Manager]

	// damage has the first unreadable offset of logs, by partition.
	damage sync.Map
	// authorizer is nil without authorizer.class.name.
	authorizer *acl.Authorizer

	store *metadata.Store

	// A node has either the controller role, or the rest of these as a member of a cluster.
	ctl      *controller.Controller
	follower *metadata.Follower
	observer *cluster.Observer
	member   *cluster.Member
	brokers  *cluster.Brokers

	// The broker role.
	replicas   *replica.Manager
	groups     *group.Service
	txns       *txn.Service
	shareState *sharestate.Service
	share      *sharegroup.Manager
	letters    *deadletter.Writer
	scrub      *scrub.Scrubber // nil when it is turned off
	quotas     *quota.Ledger
	server     *wire.Server
	bound      []net.Listener
	// listeners and doors describe bound, one for one.
	doors     []door
	listeners []*wire.Listener
	// epoch is the broker epoch of this registration; -1 before it.
	epoch atomic.Int64

	// undos close what the steps have opened, if a later one fails (NODE-2).
	undos []func()
	// ready is set once Start has succeeded, stopping when Shutdown begins.
	ready, stopping atomic.Bool
	serving         sync.WaitGroup
	stop            sync.Once
	stopErr         error
	done            chan struct{}
	// failed holds the first error that the node cannot go on after.
	failed chan error
}

type step func(context.Context) error

// steps are a start, in order (NODE-1).
func (n *Node) steps() []step {
	anyRole := []step{n.authorize, n.openDoors, n.guardConsole, n.openConsole, n.openOverlay, n.convert, n.openDirectories}
	if n.isMember() {
		return append(anyRole, n.follow, n.bind, n.unbind, n.join, n.whileHeld(n.loadLogs, n.alterDoors, n.warnOfDoors, n.reach, n.host),
			n.bind, n.unfence, n.whileHeld(n.serve))
	}
	asController := []step{n.openMetadata, n.control}
	asBroker := []step{n.loadLogs, n.alterDoors, n.warnOfDoors, n.bind, n.register, n.host, n.serve, n.sweepTokens}
	return slices.Concat(anyRole, asController, asBroker)
}

// Start runs a node and returns when it is ready. ctx bounds the start only.
func Start(ctx context.Context, o Options) (*Node, error) {
	n, warnings, err := newNode(o)
	if err != nil {
		return nil, err
	}
	o.warn(warnings)
	if err := n.run(ctx, n.steps()...); err != nil {
		return nil, err
	}
	n.ready.Store(true)
	return n, nil
}

func newNode(o Options) (*Node, []config.Warning, error) {
	o.setDefaults()
	static, warnings, err := o.static()
	if err != nil {
		return nil, warnings, err
	}
	n := &Node{static: static, fs: o.FS, now: o.Now, readOnly: o.ReadOnly, scratch: o.Scratch, done: make(chan struct{}), failed: make(chan error, 1)}
	n.log = slog.New(n.levels.Handler(o.Logger.Handler()))
	n.epoch.Store(-1)
	return n, warnings, nil
}

// run takes steps, and undoes them all if one fails (NODE-2).
func (n *Node) run(ctx context.Context, steps ...step) error {
	for _, step := range steps {
		if err := cmp.Or(step(ctx), ctx.Err()); err != nil {
			n.disown()
			for _, undo := range slices.Backward(n.undos) {
				undo()
			}
			return err
		}
	}
	return nil
}

// Addr is the host:port that the first listener is bound to.
func (n *Node) Addr() string { return n.bound[0].Addr().String() }

// ClusterID is the id of the cluster that the directories belong to.
func (n *Node) ClusterID() string { return n.store.Image().ClusterID }

// Done is closed when the broker has stopped.
func (n *Node) Done() <-chan struct{} { return n.done }

// Failed delivers the error of a listener that ended by itself. The broker then still has to be shut down.
func (n *Node) Failed() <-chan error { return n.failed }

func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// room is the logger of a room, whose level can be set apart.
func (n *Node) room(name string) *slog.Logger { return n.log.With(loglevel.Room, name) }
