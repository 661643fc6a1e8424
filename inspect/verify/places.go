package verify

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/samedir"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// places holds the partitions of a log directory against the metadata log. only: the one partition directory that is asked
// about, "" for all. batches are how many each directory has.
func (o *Options) places(only string, facts *dirFacts, batches map[string]int64, emit func(Finding)) error {
	if o.Metadata == nil {
		return nil
	}
	dir := o.Path
	if only != "" {
		dir = filepath.Dir(only)
	}
	meta, err := ReadMeta(o.FS, dir)
	if err != nil || meta.NodeID == checkpoint.NoNodeID {
		return nil // told already
	}
	// A broker writes the metadata first and changes its directories then: what two looks find is so.
	return o.settled(func() string { return signature(o.FS, dir) }, func(out func(Finding)) error {
		m, err := o.Metadata()
		if err != nil {
			out(about(Unreadable, Warning, filepath.Join(dir, layout.MetadataTopic+"-0"), err.Error(), "The partitions were not held against it"))
			return nil
		}
		if m == nil {
			return nil
		}
		dirs := []string{dir}
		for _, other := range o.Others {
			if same, err := ReadMeta(o.FS, other); err == nil && same.ClusterID == meta.ClusterID && same.NodeID == meta.NodeID {
				dirs = append(dirs, other)
			}
		}
		f, err := m.Foretell(o.FS, samedir.Once(o.FS, dirs...), meta.NodeID, false)
		if err != nil {
			return err
		}
		h := &holder{m: m, f: f, facts: facts, batches: batches, node: meta.NodeID, id: meta.DirectoryID, out: func(f Finding) {
			if only == "" || f.File == only {
				out(f)
			}
		}}
		for i := range f.Places {
			if p := &f.Places[i]; p.Dir == dir {
				h.place(p)
			}
		}
		for _, b := range f.Begun {
			if b.Dir == dir {
				h.begun(b)
			}
		}
		return nil
	}, emit)
}

// holder holds a log directory against the metadata.
type holder struct {
	m       *Metadata
	f       *Forecast
	facts   *dirFacts
	batches map[string]int64
	node    int32
	id      record.UUID // of the directory
	out     func(Finding)
}

const (
	meansAside = "The next start of a broker sets the directory aside, and its records are no longer served"
	meansTwice = "A broker leaves the partition offline, and an Apache Kafka does not start, until all but one are moved away"
)

func (h *holder) place(p *Place) {
	topic := h.topic(p.Of.TopicPartition.Topic)
	switch {
	case p.Why == Twice:
		h.out(about(PartitionPlace, Error, p.Path(), fmt.Sprintf("%v stands in several places: %s", p.Of.TopicPartition, h.places(p.Of.TopicPartition)), meansTwice))
	case p.Why == NoDirectory:
		h.out(about(PartitionPlace, Error, p.Path(), "it is a file, where the metadata log has a partition's directory", "The partition is offline until the file is moved away, and an Apache Kafka takes the whole directory offline"))
	case p.Of.Kind == layout.Stray:
		if t := h.byID(p.ID); t != nil && h.batches[p.Name] > 0 && t.Belongs(p.Of.TopicPartition.Partition, h.node, h.id) {
			h.out(about(PartitionPlace, Error, p.Path(), fmt.Sprintf("the metadata log has %s-%d here, with this topic id %v", t.Name, p.Of.TopicPartition.Partition, p.ID), "Its records are not served while it has this name"))
		}
	case p.Is != SetAside || p.Why == NoID: // a missing id has its own rule
	case p.Why == NotHere, h.batches[p.Name] == 0, h.m.Gone(p.ID) != nil:
		h.out(about(PartitionPlace, Note, p.Path(), string(p.Why), "The next start of a broker sets the directory aside"))
	case p.Why == AnotherID:
		h.out(about(PartitionPlace, Error, p.Path(), fmt.Sprintf("the topic id in it is %v, the metadata log has %s with %v", p.ID, topic.Name, topic.ID), meansAside+"; an empty partition begins in its place"))
	case p.Why == NoPartition:
		h.out(about(PartitionPlace, Error, p.Path(), fmt.Sprintf("the metadata log has %d partitions of %s (topic id %v)", len(topic.Partitions), topic.Name, topic.ID), meansAside))
	default:
		h.out(about(PartitionPlace, Error, p.Path(), fmt.Sprintf("%s (topic id %v)", p.Why, p.ID), meansAside))
	}
}

func (h *holder) places(tp record.TopicPartition) string {
	var all string
	for i := range h.f.Places {
		if p := &h.f.Places[i]; p.Why == Twice && p.Of.TopicPartition == tp {
			all += ", " + p.Path()
		}
	}
	return all[2:]
}

// begun tells of a partition that is missing. The checkpoints know whether it had records; after an orderly stop they know all.
func (h *holder) begun(b Begun) {
	end := max(h.facts.recovery[b.TopicPartition], h.facts.highWatermark[b.TopicPartition])
	path := filepath.Join(b.Dir, b.TopicPartition.String())
	what := fmt.Sprintf("the metadata log has the partition here (topic id %v), and there is no log", b.ID)
	switch {
	case slices.ContainsFunc(h.f.Places, func(p Place) bool { return p.Path() == path && p.Is == SetAside && h.batches[p.Name] > 0 }): // told there
	case end > 0:
		h.out(about(PartitionPlace, Error, path, what, fmt.Sprintf("A broker begins an empty one; the records up to offset %d are missing", end-1)).offsets(0, int64(end)-1))
	case h.facts.clean:
		h.out(about(PartitionPlace, Note, path, what, "A broker begins an empty one; it had no records at the last orderly stop"))
	default:
		h.out(about(PartitionPlace, Warning, path, what, "A broker begins an empty one; if the partition had records, they are missing"))
	}
}

func (h *holder) topic(name string) *Topic {
	return find(h.m.Topics, func(t *Topic) bool { return t.Name == name })
}
func (h *holder) byID(id record.UUID) *Topic {
	return find(h.m.Topics, func(t *Topic) bool { return t.ID == id && !id.IsZero() })
}

// Gone is the topic with an id that was deleted, nil if the log does not tell of it.
func (m *Metadata) Gone(id record.UUID) *Topic {
	return find(m.Removed, func(t *Topic) bool { return t.ID == id })
}

func find(topics []Topic, is func(*Topic) bool) *Topic {
	for i := range topics {
		if is(&topics[i]) {
			return &topics[i]
		}
	}
	return nil
}
