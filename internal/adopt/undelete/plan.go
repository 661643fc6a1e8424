package undelete

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/record"
)

// What keeps records from being brought back. Compare with errors.Is.
var (
	// ErrNoMetadata: topics and their settings cannot be changed.
	ErrNoMetadata = errors.New("none of the directories has the metadata log")
	// ErrNothingLeft: no directory of the topic is there.
	ErrNothingLeft = errors.New("nothing of it is on disk")
	// ErrElsewhere: a partition would be left behind.
	ErrElsewhere = errors.New("a log directory that was not named")
	// ErrNotAlone: other nodes have their own copy of the metadata.
	ErrNotAlone = errors.New("the node is a member of a larger cluster")
)

// topic is one of the topics that have had the name, and what becomes of it.
type topic struct {
	*life
	partitions []*partition
	// as is its name from now on; "": it is empty, and makes way.
	as string
	// anew: the metadata does not have it under that name yet.
	anew bool
}

func (t *topic) records() (n int64) {
	for _, p := range t.partitions {
		n += p.total().records
	}
	return n
}

// planner is a plan on its way.
type planner struct {
	*node
	// topics are the oldest first.
	topics  []*topic
	changes []repair.Change
}

// Plan returns the changes that bring back what is left of a topic, in the order in which they are to be made (UND-3).
func Plan(ctx context.Context, o Options, name string) ([]repair.Change, error) {
	n, err := look(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := n.check(); err != nil {
		return nil, err
	}
	p := &planner{node: n}
	if err := p.gather(ctx, name); err != nil {
		return nil, err
	}
	p.name(name)
	for _, step := range []func() error{p.allHere, p.smallFiles, p.checkpoints, p.directories, p.metadata} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	p.segments()
	return p.changes, nil
}

// check refuses directories whose metadata may not be written to.
func (n *node) check() error {
	if n.home == nil {
		return n.unread
	}
	for _, d := range n.dirs {
		if _, err := verify.ReadMeta(n.FS, d.path); err != nil {
			return fmt.Errorf("%s does not tell whose log directory it is: %w", d.path, err)
		}
		if d.ClusterID != n.home.ClusterID || d.NodeID != n.home.NodeID {
			return fmt.Errorf("%s and %s are not of the same node", n.home.path, d.path)
		}
	}
	nodes := slices.AppendSeq(slices.Clone(n.found.Voters), maps.Keys(n.found.Image.Brokers))
	if slices.ContainsFunc(nodes, func(id int32) bool { return id != n.home.NodeID }) {
		return ErrNotAlone
	}
	return n.found.Check(n.home.NodeID, n.home.DirectoryID)
}

// gather finds the topics of a name: the present one, and deleted ones that hold records. If there are none, the last empty one will do.
func (p *planner) gather(ctx context.Context, name string) error {
	var empty []*topic
	for _, l := range slices.SortedFunc(maps.Values(p.lives), older) {
		if l.name != name {
			continue
		}
		partitions, err := p.scan(ctx, l, true)
		if err != nil {
			return err
		}
		if t := (&topic{life: l, partitions: partitions}); p.alive(l) || t.records() > 0 {
			p.topics = append(p.topics, t)
		} else if len(partitions) > 0 {
			empty = []*topic{t}
		}
	}
	if len(p.topics) == 0 {
		p.topics = empty
	}
	if len(p.topics) == 0 {
		return fmt.Errorf("topic %s: %w", name, ErrNothingLeft)
	}
	return nil
}

// longestStem leaves room for an ending within the 249 bytes of a topic's name.
const longestStem = 235

// name gives the oldest topic its name back. Later ones were made by clients that missed it (UND-4).
func (p *planner) name(name string) {
	first, n := p.topics[0], 0
	first.as, first.anew = name, !p.alive(first.life)
	for _, t := range p.topics[1:] {
		t.anew = true
		for t.records() > 0 && (t.as == "" || len(p.found.Image.Topics.Colliding(t.as)) > 0 || p.found.Image.Topics.ByName(t.as) != nil) {
			n++
			t.as = fmt.Sprintf("%.*s-remade%d", longestStem, name, n)
		}
	}
}

// allHere refuses to go on without a directory of the broker that has a partition of the topic: its records would be lost.
func (p *planner) allHere() error {
	unnamed := map[record.UUID]bool{}
	if b := p.found.Image.Brokers[p.home.NodeID]; b != nil {
		for _, id := range b.LogDirs {
			unnamed[id] = !id.IsReserved()
		}
	}
	for _, d := range p.dirs {
		delete(unnamed, d.DirectoryID)
	}
	for _, l := range p.lives {
		for n, id := range l.homes {
			if l.name == p.topics[0].name && (unnamed[id] || id.IsReserved() && len(unnamed) > 0) {
				return fmt.Errorf("%s-%d may be in %w", l.name, n, ErrElsewhere)
			}
		}
	}
	return nil
}

// each yields all partitions with their topics, those of the newest topic first: it makes way for the older.
func (p *planner) each(yield func(*topic, *partition) bool) {
	for _, t := range slices.Backward(p.topics) {
		for _, x := range t.partitions {
			if !yield(t, x) {
				return
			}
		}
	}
}

func (p *planner) rename(d *directory, from, to, why string) {
	p.changes = append(p.changes, repair.Change{Kind: "rename", Dir: d.path, Path: from, To: to, Why: why})
}

func (p *planner) replace(d *directory, path string, content []byte, why string) {
	p.changes = append(p.changes, repair.Change{Kind: "replace", Dir: d.path, Path: path, Content: content, Why: why})
}
