package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// Fate is what the next start of a broker makes of a partition's directory.
type Fate int8

// The fates.
const (
	// Served: its log is the partition's.
	Served Fate = iota
	// SetAside: it is renamed to …-stray and left there; where the metadata has the partition, an empty one begins.
	SetAside
	// Offline: it is neither opened nor changed, and the partition cannot be used until somebody has mended that.
	Offline
	// LeftAlone: it is passed over.
	LeftAlone
	// Deleted: it is removed when its delay is over.
	Deleted
	// Moving: it is the copy of a partition that moves here.
	Moving
)

// Reason says why a directory does not have the fate that its name promises.
type Reason string

// The reasons.
const (
	UnknownTopic Reason = "the metadata log has no such topic"
	NoPartition  Reason = "the topic has no partition of that number"
	AnotherID    Reason = "the metadata log has the topic with another id"
	NotHere      Reason = "the metadata log has the partition on other nodes"
	NoID         Reason = "it does not tell its topic's id"
	Twice        Reason = "it stands in several places"
	UnreadableID Reason = "its topic id cannot be read"
	NoLog        Reason = "it holds no segment"
	NoDirectory  Reason = "it is a file"
)

// PassedOver is what becomes of a directory whose name is no partition's.
const PassedOver = "Samsa leaves it alone, an Apache Kafka may refuse to start"

// Place is a partition's directory, and what becomes of it.
type Place struct {
	// Dir is the log directory, Name that of the partition's in it.
	Dir, Name string
	// Of is what the name says, ID the topic id in it; zero: none.
	Of  layout.Dir
	ID  record.UUID
	Is  Fate
	Why Reason
}

// Path is that of the directory.
func (p *Place) Path() string { return filepath.Join(p.Dir, p.Name) }

// Begun is a partition that the metadata has here and of which there is no log: the next start makes an empty one.
type Begun struct {
	record.TopicPartition
	ID record.UUID
	// Dir is the log directory that the metadata names, or the first.
	Dir string
}

// Forecast is what the next start of a broker makes of log directories.
type Forecast struct {
	Places []Place
	Begun  []Begun
}

// Foretell says what a broker with this metadata makes of the log directories of a node. all: there are no others; otherwise
// partitions that the metadata has in others are none of these directories' business.
func (m *Metadata) Foretell(fsys vfs.FS, dirs []string, node int32, all bool) (*Forecast, error) {
	f := &Forecast{}
	places, files := map[record.TopicPartition]int{}, map[record.TopicPartition]Place{}
	for _, dir := range dirs {
		entries, err := fsys.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if of, err := layout.ParseDir(e.Name()); err == nil && !e.IsDir() && of.Kind == layout.Current {
				files[of.TopicPartition] = Place{Dir: dir, Name: e.Name(), Of: of, Is: Offline, Why: NoDirectory}
			}
		}
		for _, name := range Partitions(entries) {
			of, err := layout.ParseDir(name)
			if err != nil || name == layout.MetadataTopic+"-0" {
				continue
			}
			f.Places = append(f.Places, Place{Dir: dir, Name: name, Of: of})
			if of.Kind == layout.Current {
				places[of.TopicPartition]++
			}
		}
	}
	topics := map[string]*Topic{}
	for i := range m.Topics {
		topics[m.Topics[i].Name] = &m.Topics[i]
	}
	taken := map[record.TopicPartition]bool{}
	for i := range f.Places {
		p := &f.Places[i]
		p.judge(fsys, topics[p.Of.TopicPartition.Topic], node, places[p.Of.TopicPartition] > 1)
		if p.Of.Kind == layout.Current && (p.Is == Served || p.Is == Offline) {
			taken[p.Of.TopicPartition] = true
		}
	}
	f.begun(fsys, m, dirs, node, all, taken)
	f.Begun = slices.DeleteFunc(f.Begun, func(b Begun) bool {
		file, blocked := files[b.TopicPartition]
		if blocked {
			f.Places = append(f.Places, file)
		}
		return blocked
	})
	return f, nil
}

// judge decides as storage/logdir does when it loads a directory.
func (p *Place) judge(fsys vfs.FS, t *Topic, node int32, twice bool) {
	var err error
	p.ID, err = checkpoint.ReadPartitionMetadata(fsys, filepath.Join(p.Path(), layout.PartitionMetadataFile))
	switch p.Of.Kind {
	case layout.Deleted:
		p.Is = Deleted
		return
	case layout.Future:
		p.Is = Moving
		return
	case layout.Stray:
		p.Is = LeftAlone
		return
	}
	none := errors.Is(err, fs.ErrNotExist)
	switch {
	case twice:
		p.Is, p.Why = Offline, Twice
	case none && !holdsLog(fsys, p.Path()):
		p.Is, p.Why = LeftAlone, NoLog
	case (none || errors.Is(err, checkpoint.ErrFormat)) && p.takenByName(fsys, t, node):
		p.Is = Served
	case err != nil && !none:
		p.Is, p.Why = Offline, UnreadableID
	case none && t != nil:
		p.Is, p.Why = SetAside, NoID
	default:
		p.Is, p.Why = p.claim(t, node)
	}
}

// takenByName reports whether a directory that has lost its topic id gets that of t, the topic that has its name.
func (p *Place) takenByName(fsys vfs.FS, t *Topic, node int32) bool {
	if t == nil {
		return false
	}
	fate, _ := (&Place{Of: p.Of, ID: t.ID}).claim(t, node)
	return fate == Served && checkpoint.CouldName(fsys, filepath.Join(p.Path(), layout.PartitionMetadataFile), t.ID)
}

// claim holds the directory against the topic that has its name; nil: there is none.
func (p *Place) claim(t *Topic, node int32) (Fate, Reason) {
	n := p.Of.TopicPartition.Partition
	switch {
	case t == nil:
		return SetAside, UnknownTopic
	case t.ID != p.ID:
		return SetAside, AnotherID
	case int(n) >= len(t.Partitions):
		return SetAside, NoPartition
	}
	if _, here := t.At(n, node); !here {
		return SetAside, NotHere
	}
	return Served, ""
}

// holdsLog reports whether a directory holds a file of a segment, or tells a topic id. One that does not is no log, whatever it
// is called.
func holdsLog(fsys vfs.FS, dir string) bool {
	entries, err := fsys.ReadDir(dir)
	return err != nil || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		_, ok := layout.ParseFile(e.Name())
		return ok || e.Name() == layout.PartitionMetadataFile
	})
}

// begun finds the partitions that the metadata has here and no directory holds.
func (f *Forecast) begun(fsys vfs.FS, m *Metadata, dirs []string, node int32, all bool, taken map[record.TopicPartition]bool) {
	ids := map[record.UUID]string{}
	for _, dir := range dirs {
		if meta, err := ReadMeta(fsys, dir); err == nil && !meta.DirectoryID.IsZero() {
			ids[meta.DirectoryID] = dir
		}
	}
	all = all || !slices.ContainsFunc(m.Brokers[node], func(id record.UUID) bool { return ids[id] == "" && !id.IsReserved() })
	for i := range m.Topics {
		t := &m.Topics[i]
		for n := range t.Partitions {
			tp := record.TopicPartition{Topic: t.Name, Partition: int32(n)}
			id, here := t.At(int32(n), node)
			if !here || taken[tp] || ids[id] == "" && !all {
				continue
			}
			b := Begun{TopicPartition: tp, ID: t.ID, Dir: ids[id]}
			if b.Dir == "" {
				b.Dir = dirs[0]
			}
			f.Begun = append(f.Begun, b)
		}
	}
}

// String is what becomes of the directory, in words.
func (p *Place) String() string {
	what := map[Fate]string{
		Served: "served", SetAside: fmt.Sprintf("renamed to %s.…-stray and left there", p.Of.TopicPartition), LeftAlone: "left where it is",
		Offline: "left where it is; the partition is offline until somebody has mended that",
		Deleted: "removed after file.delete.delay.ms", Moving: "its move to this directory goes on, or it is removed when the partition is here already",
	}[p.Is]
	if p.Why == Twice {
		what = "left where it is; the partition is offline until all but one are moved away"
	}
	return what
}
