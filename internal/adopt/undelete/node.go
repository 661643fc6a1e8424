package undelete

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// Options say where to look.
type Options struct {
	FS vfs.FS
	// Dirs are the log directories of a node, each once, with the one that has the metadata log.
	Dirs []string
	// Now is the time of a plan.
	Now time.Time
}

// directory is a log directory.
type directory struct {
	path string
	checkpoint.MetaProperties
}

// node is the directories of a node with what its metadata log says.
type node struct {
	Options
	dirs []*directory
	// home has the metadata log; nil: none has one that can be read, and unread says why. found and history are empty then.
	home   *directory
	unread error
	found  *metadata.Found
	*history
	// partitions are those of each topic on disk. A move between directories leaves a second one of the same number.
	partitions map[*life][]*partition
}

func look(ctx context.Context, o Options) (*node, error) {
	n := &node{
		Options: o, unread: ErrNoMetadata, found: &metadata.Found{Image: &metadata.Image{}},
		history: &history{lives: map[record.UUID]*life{}}, partitions: map[*life][]*partition{},
	}
	for _, path := range o.Dirs {
		d := &directory{path: path}
		d.MetaProperties, _ = verify.ReadMeta(o.FS, path) // records are counted without it, and check refuses a plan
		n.dirs = append(n.dirs, d)
		if n.home == nil && n.exists(d, metadataLog) {
			n.unread = n.readMetadata(ctx, d)
		}
	}
	for _, d := range n.dirs {
		if err := n.list(d); err != nil {
			return nil, err
		}
	}
	return n, nil
}

func (n *node) exists(d *directory, name string) bool {
	_, err := n.FS.Stat(filepath.Join(d.path, name))
	return err == nil
}

func (n *node) readMetadata(ctx context.Context, d *directory) error {
	found, err := metadata.Look(n.FS, d.path, d.ClusterID)
	if err != nil {
		return err
	}
	h, err := readHistory(ctx, n.FS, d.path)
	if err != nil {
		return err
	}
	n.home, n.found, n.history = d, found, h
	return nil
}

// alive reports whether the metadata has the topic now.
func (n *node) alive(l *life) bool { return n.found.Image.Topics.ByID(l.id) != nil }

// list sorts the partitions of a directory by their topics (UND-2).
func (n *node) list(d *directory) error {
	entries, err := n.FS.ReadDir(d.path)
	if err != nil {
		return err
	}
	starts, _ := checkpoint.ReadOffsets(n.FS, filepath.Join(d.path, layout.LogStartFile)) // what cannot be read hides nothing
	for _, e := range entries {
		of, err := layout.ParseDir(e.Name())
		if err != nil || !e.IsDir() || e.Name() == metadataLog || of.Kind == layout.Future {
			continue
		}
		p := &partition{dir: d, name: e.Name(), of: of, start: starts[of.TopicPartition]}
		p.id, _ = checkpoint.ReadPartitionMetadata(n.FS, filepath.Join(p.path(), layout.PartitionMetadataFile)) // or the name tells
		l := n.lifeOf(p)
		removed := !n.alive(l) && (l.born > 0 || of.Kind == layout.Deleted)
		if removed {
			p.start = everything
		}
		if removed || of.Kind == layout.Current {
			n.partitions[l] = append(n.partitions[l], p)
		}
	}
	return nil
}

// lifeOf is the topic of a partition; one is made up where the metadata log does not tell of it.
func (n *node) lifeOf(p *partition) *life {
	id, name := p.id, p.of.TopicPartition.Topic
	if id.IsZero() {
		id = n.idByName(name, p.of.Kind)
	}
	if n.lives[id] == nil {
		n.lives[id] = &life{name: name, id: id, settings: newSettings()}
	}
	return n.lives[id]
}

// idByName is the topic id of a directory that tells none. A new one is the same in every plan until one was carried out.
func (n *node) idByName(name string, kind layout.Kind) record.UUID {
	if t := n.found.Image.Topics.ByName(name); t != nil && kind == layout.Current {
		return t.ID
	}
	if l := n.removed[name]; l != nil && kind != layout.Stray {
		return l.id
	}
	sum := sha256.Sum256(fmt.Append(nil, name, n.found.EndOffset, kind, n.found.Image.ClusterID))
	sum[0] &= 0x7f // ids do not begin with a dash
	return record.UUID(sum[:16])
}

// scan reads the partitions of a topic and returns them by number; of two copies the longer one.
func (n *node) scan(ctx context.Context, l *life, all bool) ([]*partition, error) {
	best := map[int32]*partition{}
	for _, p := range n.partitions[l] {
		if err := p.scan(ctx, n.FS, all); errors.Is(err, fs.ErrNotExist) {
			continue // a broker is running, and was faster
		} else if err != nil {
			return nil, err
		}
		if other := best[p.number()]; other == nil || p.of.Kind == layout.Current || other.of.Kind != layout.Current && p.end() > other.end() {
			best[p.number()] = p
		}
	}
	return slices.SortedFunc(maps.Values(best), func(a, b *partition) int { return int(a.number() - b.number()) }), nil
}
