package repair

import (
	"fmt"
	"path/filepath"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// metadataTopicID is the id that every cluster's metadata log has.
func metadataTopicID() record.UUID { return record.UUID{15: 1} }

// known is Metadata by name and id, and whose directory this is: checkpoint.NoNodeID and zero when it does not tell.
type known struct {
	*verify.Metadata
	byName map[string]*verify.Topic
	byID   map[record.UUID]*verify.Topic
	node   int32
	dir    record.UUID
}

// ask asks what the metadata log says.
func (p *planner) ask() error {
	if p.o.Known == nil {
		return nil
	}
	m, err := p.o.Known()
	if err != nil {
		p.tell(verify.Unread(filepath.Join(p.o.Dir, layout.MetadataDir), fmt.Errorf("topics cannot be looked up: %w", err)))
		return nil
	}
	if m == nil {
		return nil
	}
	p.known = index(m)
	if meta, err := verify.ReadMeta(p.o.FS, p.o.Dir); err == nil {
		p.known.node, p.known.dir = meta.NodeID, meta.DirectoryID
	}
	return nil
}

func index(m *verify.Metadata) *known {
	k := &known{Metadata: m, node: checkpoint.NoNodeID, byName: map[string]*verify.Topic{}, byID: map[record.UUID]*verify.Topic{}}
	for i := range m.Topics {
		k.byName[m.Topics[i].Name], k.byID[m.Topics[i].ID] = &m.Topics[i], &m.Topics[i]
	}
	return k
}

func (p *planner) tell(f verify.Finding) { p.plan.Findings = append(p.plan.Findings, f) }

// belongs reports whether partition n of a topic has its replica in this directory.
func (k *known) belongs(t *verify.Topic, n int32) bool {
	return t.Belongs(n, k.node, k.dir)
}

// idOf is the id of the topic of a partition directory: what the metadata log says, or else what the directories of other
// partitions of the topic do.
func (p *planner) idOf(n layout.Dir) (id record.UUID, from string) {
	if n.TopicPartition.Topic+"-0" == layout.MetadataDir {
		return metadataTopicID(), "which is the same everywhere"
	}
	if p.known != nil {
		if t := p.known.byName[n.TopicPartition.Topic]; t != nil {
			return t.ID, "as the metadata log says"
		}
		return record.UUID{}, ""
	}
	for _, s := range p.states {
		other, err := layout.ParseDir(filepath.Base(s.List.Dir))
		if err != nil || other.Kind != layout.Current || other.TopicPartition.Topic != n.TopicPartition.Topic || s.BadMetadata {
			continue
		}
		have, err := checkpoint.ReadPartitionMetadata(p.o.FS, filepath.Join(s.List.Dir, layout.PartitionMetadataFile))
		if err != nil || !id.IsZero() && have != id {
			return record.UUID{}, ""
		}
		id = have
	}
	return id, "as in the other partitions of the topic"
}

// identity gives a partition its topic id again.
func (p *planner) identity(s *verify.State) {
	n, err := layout.ParseDir(filepath.Base(absolute(s.List.Dir)))
	if !s.BadMetadata || err != nil || n.Kind != layout.Current || p.cleared[s.List.Dir] {
		return
	}
	if id, from := p.idOf(n); !id.IsZero() {
		p.setID(s.List.Dir, id, from)
	}
}

func (p *planner) setID(dir string, id record.UUID, from string) {
	path := filepath.Join(dir, layout.PartitionMetadataFile)
	p.mended[path] = true
	p.add("replace", path, -1, -1, fmt.Sprintf("the topic id is %v, %s", id, from), func(j *journal) error {
		return j.replace(path, "topic id", checkpoint.PartitionMetadata(id))
	})
}
