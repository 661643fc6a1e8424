package repair

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// member is a node that shares logs with others; nil is a single node, or one of which nothing is known.
type member struct {
	node int32
	// known is nil where the metadata cannot be read: then every log may have other replicas.
	known *known
	// home is the log directory with its metadata log; "": it was not named.
	home string
}

// member finds out whether the directory is of a larger cluster. k is nil without metadata.
func (o *Options) member(k *known) *member {
	dirs := append([]string{root(o.FS, o.Dir)}, o.Others...)
	m := &member{node: checkpoint.NoNodeID, known: k}
	for _, dir := range slices.Backward(dirs) {
		if meta, err := verify.ReadMeta(o.FS, dir); err == nil {
			m.node = meta.NodeID
		}
		if exists(o.FS, filepath.Join(dir, layout.MetadataDir)) {
			m.home = dir
		}
	}
	if k != nil && k.severalNodes() || (k == nil || len(k.Voters) > 0 && !m.votes()) && o.ledByAnother(m) {
		return m
	}
	return nil
}

// severalNodes reports whether more than one node votes or has replicas.
func (k *known) severalNodes() bool {
	nodes := map[int32]bool{}
	for id := range k.Voters {
		nodes[id] = true
	}
	for _, t := range k.Topics {
		for _, r := range slices.Concat(t.Partitions...) {
			nodes[r.Node] = true
		}
	}
	return len(nodes) > 1
}

// ledByAnother asks quorum-state, which still tells when the metadata log is damaged.
func (o *Options) ledByAnother(m *member) bool {
	if m.home == "" || m.node == checkpoint.NoNodeID {
		return false
	}
	state := struct{ LeaderID int32 }{-1}
	text, err := readFile(o.FS, filepath.Join(m.home, layout.MetadataDir, layout.QuorumStateFile))
	return err == nil && json.Unmarshal(text, &state) == nil && state.LeaderID >= 0 && state.LeaderID != m.node
}

// shares reports whether a partition may have other replicas.
func (m *member) shares(tp record.TopicPartition) bool {
	if m == nil || m.known == nil {
		return m != nil
	}
	t := m.known.byName[tp.Topic]
	return t != nil && int(tp.Partition) < len(t.Partitions) && len(t.Partitions[tp.Partition]) > 1
}

func (m *member) votes() bool {
	if m.known == nil {
		return false
	}
	_, votes := m.known.Voters[m.node]
	return votes
}

// What to do instead of a repair.
const (
	copyAgain = "If another replica is in sync, move this directory out of the log directory and remove " + layout.CleanShutdownFile +
		": the broker copies it again from the leader. If none is whole, repair it outside of the log directory and put it back"
	fetchAgain = "On a node that is only a broker, move this directory out of the log directory: it is fetched again. " +
		"A controller is treated as one whose disk was replaced"
)

func refusal(dir, what, means string) verify.Finding {
	return verify.Finding{Severity: verify.Warning, Rule: "replicated", File: dir, Position: -1, Length: -1, FirstOffset: -1, LastOffset: -1, What: what, Means: means}
}

// leaves reports whether a log stays as it is for the sake of its other replicas, and says so (REP-7). Replicas compare only
// their ends: a tail that is cut is fetched again, a hole stays for good.
func (p *planner) leaves(s *verify.State) bool {
	n, err := layout.ParseDir(filepath.Base(absolute(s.List.Dir)))
	switch {
	case p.member == nil || err != nil:
		return false
	case s.Facts.Raft:
		return p.leavesMetadata(s)
	case p.member.shares(n.TopicPartition) && (s.Hole || len(s.BadRecords) > 0):
		p.tell(refusal(s.List.Dir, "not repaired: it would lack records that other replicas have, and no broker would notice", copyAgain))
		return true
	}
	return false
}

// leavesMetadata: a broker's copy is never written to, and a voter has promised to keep its records.
func (p *planner) leavesMetadata(s *verify.State) bool {
	records := losesRecords(s) || slices.ContainsFunc(s.Segments, func(g verify.SegmentState) bool { return len(g.Patches) > 0 })
	if p.member.votes() && !records {
		return false
	}
	trial := &planner{o: p.o, plan: &Plan{}, mended: map[string]bool{}}
	if trial.files(s.List.Dir, s); records || s.BadMetadata || len(s.BadCheckpoints)+len(trial.plan.Actions) > 0 {
		p.tell(refusal(s.List.Dir, "not repaired: it is a copy of the cluster's metadata log", fetchAgain))
	}
	return true
}

// losesRecords reports whether a log lacks records that it had, or will after its repair.
func losesRecords(s *verify.State) bool {
	return s.Hole || len(s.BadRecords) > 0 || max(s.Facts.HighWatermark, s.Facts.RecoveryPoint) > s.LogEnd ||
		slices.ContainsFunc(s.Segments, func(g verify.SegmentState) bool { return len(g.Damage) > 0 })
}

// disclaim takes the broker epoch out of the marker of an orderly stop, before all else (REP-8). With it the controller would
// take the broker for one that has all it ever acknowledged, and might elect it (KIP-966). A directory that has no metadata log
// at hand may be a member's too.
func (p *planner) disclaim() error {
	dir := root(p.o.FS, p.o.Dir)
	alone := p.member == nil && (p.known != nil || exists(p.o.FS, filepath.Join(dir, layout.MetadataDir)))
	if !p.lost || alone {
		return nil
	}
	path := filepath.Join(dir, layout.CleanShutdownFile)
	epoch, clean, err := checkpoint.ReadCleanShutdown(p.o.FS, path)
	if err != nil || !clean || epoch < 0 {
		return err
	}
	rest := p.plan.Actions
	p.plan.Actions = nil
	p.add("replace", path, -1, -1, "records are missing: without the broker epoch a controller no longer takes the replicas here for complete", func(j *journal) error {
		return j.replace(path, "broker epoch", fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d}`, checkpoint.UnknownBrokerEpoch))
	})
	p.plan.Actions = append(p.plan.Actions, rest...)
	return nil
}

// witnessed makes the journal of a member tell how far its metadata log is, so that nothing is taken back over what it has
// copied since (REP-6).
func (m *member) witnessed(plan *Plan) {
	if m == nil || m.home == "" || len(plan.Actions) == 0 {
		return
	}
	first := plan.Actions[0].do
	plan.Actions[0].do = func(j *journal) error {
		if err := j.witness(absolute(m.home)); err != nil {
			return err
		}
		return first(j)
	}
}
