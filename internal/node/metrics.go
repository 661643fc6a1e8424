package node

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/samsalog/samsa/internal/console"
	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/storage/logdir"
)

// openConsole serves health and metrics, if that is asked for. It comes first, so that whoever watches the process
// sees it alive while its logs are loaded.
func (n *Node) openConsole(ctx context.Context) error {
	addr := n.layers(nil).String("samsa.http.listen")
	if addr == "" {
		return nil
	}
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("samsa.http.listen=%s: %w", addr, err)
	}
	n.times = console.NewRequestTimes()
	o := console.Options{
		Profiles: n.layers(nil).Bool("samsa.http.profiles"), MaxConnections: n.descriptors().console, RequestTimes: n.times,
		Authorizer: n.authorizer, Guard: n.guard,
	}
	if n.isMember() {
		o.Replicas = n.showReplicas
	}
	n.console = console.Start(l, view{n}, o)
	n.undos = append(n.undos, func() { _ = n.console.Close(context.WithoutCancel(ctx)) })
	n.log.Info("serving health and metrics over HTTP", "address", l.Addr().String())
	return nil
}

// requestObserver times requests; nil without a console, so that no clock is read for it.
func (n *Node) requestObserver() func(wire.Observation) {
	if n.times == nil {
		return nil
	}
	return func(o wire.Observation) { n.times.Observe(o.API(), o.Queued, o.Handled, o.Waited, o.Sent) }
}

// HTTPAddr is the host:port of /livez, /readyz and /metrics; "" without samsa.http.listen.
func (n *Node) HTTPAddr() string {
	if n.console == nil {
		return ""
	}
	return n.console.Addr()
}

// view shows a node to the console, from its first moment on.
type view struct{ *Node }

// State implements console.Node.
func (v view) State() console.State {
	switch {
	case v.stopping.Load():
		return console.Stopping
	case v.ready.Load():
		return console.Serving
	case v.opened.Load() != nil:
		return console.Loading
	default:
		return console.Starting
	}
}

// Loading implements console.Node.
func (v view) Loading() []console.Directory {
	m := v.opened.Load()
	if m == nil {
		return nil
	}
	var list []console.Directory
	for _, p := range m.Progress() {
		d := console.Directory{Path: p.Dir, Done: p.Done, Partitions: p.Partitions, Loaded: p.Loaded, Bytes: p.Bytes, Read: p.Read, ETA: -1}
		if p.Err != nil {
			d.Offline = p.Err.Error()
		}
		if p.Current.Topic != "" {
			d.Current = p.Current.String()
		}
		if p.ETA >= 0 {
			d.ETA = p.ETA.Seconds()
		}
		list = append(list, d)
	}
	return list
}

// Counts implements console.Node.
func (v view) Counts() console.Counts {
	if !v.ready.Load() {
		return console.Counts{}
	}
	stats := v.server.Stats()
	c := console.Counts{
		Connections: stats.Connections, Accepted: stats.Accepted, Refused: stats.Refused, Invalid: stats.Invalid,
		OpenFiles: v.dirs.Handles().OpenCount(), MaxOpenFiles: v.descriptors().files,
	}
	for _, r := range stats.Requests {
		c.Requests = append(c.Requests, console.RequestCount{API: r.API(), Version: r.Version, Count: r.Count})
	}
	v.countCoordinators(&c)
	c.Share = v.countShares()
	c.Throttled = v.quotas.Throttled()
	c.Scrub = v.countScrub()
	c.Logins = v.countLogins()
	for _, t := range v.dirs.Tasks() {
		c.Tasks = append(c.Tasks, console.TaskCounts{Name: t.Name, Runs: t.Runs, Failures: t.Failures, LastRun: t.LastRun})
	}
	countLogs(&c, v.dirs.Dirs())
	return c
}

// countLogs sums the sizes of logs by directory and by topic.
func countLogs(c *console.Counts, dirs []logdir.DirInfo) {
	topics := map[string]*console.TopicCounts{}
	for _, d := range dirs {
		dc := console.DirCounts{Path: d.Path, Online: d.Err == nil, Logs: len(d.Logs), Total: d.Total, Usable: d.Usable}
		for _, l := range d.Logs {
			name, size := l.TopicPartition().Topic, l.SizeInBytes()
			dc.LogSize += size
			t := topics[name]
			if t == nil {
				t = &console.TopicCounts{Name: name}
				topics[name] = t
			}
			t.Partitions++
			t.LogSize += size
			if _, held := l.Held(); held {
				t.Held++
			}
		}
		c.Dirs = append(c.Dirs, dc)
	}
	for _, t := range topics {
		c.Topics = append(c.Topics, *t)
	}
	slices.SortFunc(c.Topics, func(a, b console.TopicCounts) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})
}

// countCoordinators is what the console shows of groups and transactions.
func (n *Node) countCoordinators(c *console.Counts) {
	g, t := n.groups.Metrics(), n.txns.Metrics()
	c.GroupCoordinator = console.GroupCounts{
		States: n.groups.States(), NumOffsets: g.Offsets, OffsetCommits: g.OffsetCommits, OffsetExpirations: g.OffsetExpirations,
		OffsetDeletions: g.OffsetDeletions, CompletedRebalances: g.CompletedRebalances,
		Rebalances: map[string]int64{"consumer": g.ConsumerRebalances, "share": g.ShareRebalances, "streams": g.StreamsRebalances},
	}
	c.Transactions = console.TxnCounts{
		Verifications: t.Verifications, VerificationFailures: t.VerificationFailures,
		UnknownDestination: t.WithoutMarkers, LogAppendRetry: t.Unrecorded, LatePartitions: n.lateTransactions(n.now()),
	}
	c.Coordinators = map[string]console.CoordinatorCounts{
		"group": shardCounts(g.Shards), "transaction": shardCounts(t.Shards), "share": shardCounts(n.shareState.Shards()),
	}
}

func shardCounts(c coord.Counts) console.CoordinatorCounts {
	return console.CoordinatorCounts{
		Active: c.Active, Loading: c.Loading, Failed: c.Failed, Queued: c.Queued, Loads: c.Loads, LoadTime: c.LoadTime, LongestLoad: c.LongestLoad,
	}
}

// lateGrace is how long after the longest transaction timeout the coordinator must have ended a transaction
// (ProducerStateManager of Kafka).
const lateGrace = 5 * time.Minute

// lateTransactions counts the partitions with a transaction whose newest batch is older than any transaction may be.
func (n *Node) lateTransactions(now time.Time) (count int64) {
	oldest := now.Add(-n.current().Duration("transaction.max.timeout.ms") - lateGrace).UnixMilli()
	for _, d := range n.dirs.Dirs() {
		for _, l := range d.Logs {
			if late(l, oldest) {
				count++
			}
		}
	}
	return count
}

func late(l *storage.Log, oldestMs int64) bool {
	if l.LastStableOffset() >= l.HighWatermark() {
		return false // nothing is open, and nobody need look at the producers
	}
	for _, p := range l.Producers() {
		if p.CurrentTxnFirstOffset >= 0 && p.LastTimestamp < oldestMs {
			return true
		}
	}
	return false
}

// countScrub shows the scrub to the console.
func (n *Node) countScrub() console.ScrubCounts {
	if n.scrub == nil {
		return console.ScrubCounts{}
	}
	s := n.scrub.Status()
	c := console.ScrubCounts{On: true, Bytes: s.Bytes, Segments: s.Segments, Passes: s.Passes, Dirs: map[string]console.ScrubDir{}}
	for dir, p := range s.Dirs {
		d := console.ScrubDir{Running: p.Current != nil, Ended: p.Ended}
		d.Warnings, d.Errors = p.Findings()
		c.Dirs[dir] = d
	}
	return c
}

// countShares is what the console shows of share groups.
func (n *Node) countShares() console.ShareCounts {
	m, l := n.share.Metrics(), n.letters.Metrics()
	return console.ShareCounts{
		LettersWritten: l.Written, LettersLost: l.Lost, LetterRequests: l.Requests, LetterFailures: l.Failed,
		Sessions: m.Sessions, Partitions: m.Partitions, InFlight: m.InFlight, Acquired: m.Acquired, Expired: m.Expired, Acknowledged: m.Acknowledged,
	}
}

// showReplicas is what the console shows of the cluster.
func (n *Node) showReplicas() *console.Replicas {
	if !n.ready.Load() {
		return nil
	}
	image, progress := n.store.Image(), n.observer.Progress()
	self := image.Brokers[n.nodeID()]
	r := &console.Replicas{
		Broker: n.nodeID(), Fenced: self == nil || self.Fenced, Controller: progress.Controller, ControllerSilence: time.Since(progress.Heard).Seconds(),
		MetadataOffset: int64(image.Offset), Partitions: image.Reports(n.current().Int("min.insync.replicas")),
	}
	r.ISRShrinks, r.ISRExpands = n.replicas.ISRChanges()
	for i, report := range r.Partitions {
		if p, err := n.replicas.Partition(report.Topic, report.Partition); err == nil {
			r.Partitions[i].Lag = p.Lag()
		}
	}
	return r
}
