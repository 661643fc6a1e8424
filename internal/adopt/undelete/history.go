package undelete

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/inspect/logfile"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/logscan"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

const (
	metadataLog = layout.MetadataDir
	// maxBatchBytes is the largest batch of a metadata log.
	maxBatchBytes = 8 << 20
)

// life is a topic from its creation to its deletion, or until now.
type life struct {
	name string
	id   record.UUID
	// born counts the topics that were made up to this one; 0: the metadata log does not reach back to it.
	born int
	// homes are the ids of the log directories of its partitions, by number.
	homes map[int32]record.UUID
	epoch record.LeaderEpoch
	*settings
}

// settings are a topic's own.
type settings struct {
	values map[string]string
	// earlier are the values that each has had before, oldest first; "": none.
	earlier map[string][]string
	// since is the offset of the batch that made the topic.
	since record.Offset
}

func newSettings() *settings {
	return &settings{values: map[string]string{}, earlier: map[string][]string{}}
}

// history is what the metadata log tells of topics, as far back as it reaches. An image has forgotten it.
type history struct {
	lives map[record.UUID]*life
	made  int
	// named are the settings by the name of their topic, before whose record they may stand.
	named map[string]*settings
	// removed is the topic of each name that was deleted last.
	removed map[string]*life
	// last is the newest batch of the log, tail its last segment.
	last record.Header
	tail logfile.Segment
}

// Removed are the topics that the metadata log in a log directory tells of and its image no longer has.
func Removed(ctx context.Context, fsys vfs.FS, dir string, image *metadata.Image) ([]verify.Topic, error) {
	h, err := readHistory(ctx, fsys, dir)
	if err != nil {
		return nil, err
	}
	var out []verify.Topic
	for _, l := range slices.SortedFunc(maps.Values(h.lives), older) {
		if image.Topics.ByID(l.id) == nil {
			out = append(out, verify.Topic{Name: l.name, ID: l.id})
		}
	}
	return out, nil
}

func older(a, b *life) int {
	return cmp.Or(cmp.Compare(a.born, b.born), bytes.Compare(a.id[:], b.id[:]))
}

func readHistory(ctx context.Context, fsys vfs.FS, dir string) (*history, error) {
	h := &history{lives: map[record.UUID]*life{}, named: map[string]*settings{}, removed: map[string]*life{}}
	list, err := logfile.List(fsys, filepath.Join(dir, metadataLog))
	if err != nil || len(list.Segments) == 0 {
		return h, err
	}
	snapshot, from := oldestSnapshot(list)
	if snapshot != "" {
		if err := h.read(ctx, fsys, filepath.Join(list.Dir, snapshot), 0); err != nil {
			return nil, err
		}
	}
	for _, h.tail = range list.Segments {
		if err := h.read(ctx, fsys, list.Path(h.tail.Base, layout.LogSuffix), from); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// oldestSnapshot is the first snapshot from which the log goes on, and where; none for a log that is whole.
func oldestSnapshot(list *logfile.Partition) (string, record.Offset) {
	start := list.Segments[0].Base
	for _, name := range list.Checkpoints {
		digits, _, _ := strings.Cut(name, "-")
		if end, err := strconv.ParseInt(digits, 10, 64); err == nil && start > 0 && end >= start {
			return name, record.Offset(end)
		}
	}
	return "", 0
}

// read takes in the batches of a file from an offset on, up to a torn end.
func (h *history) read(ctx context.Context, fsys vfs.FS, path string, from record.Offset) error {
	return walk(ctx, fsys, path, func(r *logscan.Reader) (bool, error) {
		if !r.Next() || !r.Valid() {
			return false, nil
		}
		if h.last = *r.Header(); h.last.IsControl() || h.last.LastOffset() < from {
			return true, nil
		}
		records := r.Batch().Records(maxBatchBytes)
		defer records.Close()
		for records.Next() {
			m, _, err := stored.DecodeFrame(records.Record().Value)
			if err != nil {
				return false, fmt.Errorf("%s, offset %d: %w", path, records.Record().Offset, err)
			}
			h.apply(m)
		}
		return true, records.Err()
	})
}

func (h *history) apply(m stored.Message) {
	switch m := m.(type) {
	case *stored.TopicRecord:
		if was := h.lives[m.TopicID]; was != nil { // it was brought back
			s := h.settingsOf(m.Name)
			s.earlier = was.earlier
			for key, value := range was.values {
				s.earlier[key] = append(s.earlier[key], value)
			}
		}
		h.made++
		h.lives[m.TopicID] = &life{name: m.Name, id: m.TopicID, born: h.made, homes: map[int32]record.UUID{}, settings: h.settingsOf(m.Name)}
	case *stored.RemoveTopicRecord:
		if l := h.lives[m.TopicID]; l != nil {
			delete(h.named, l.name)
			h.removed[l.name] = l
		}
	case *stored.PartitionRecord:
		if l := h.lives[m.TopicID]; l != nil {
			l.homes[m.PartitionID], l.epoch = cmp.Or(m.Directories...), max(l.epoch, record.LeaderEpoch(m.LeaderEpoch))
		}
	case *stored.PartitionChangeRecord:
		if l := h.lives[m.TopicID]; l != nil && len(m.Directories) > 0 {
			l.homes[m.PartitionID] = m.Directories[0]
		}
	case *stored.ConfigRecord:
		if m.ResourceType != metadata.TopicResource {
			return
		}
		s := h.settingsOf(m.ResourceName)
		// A setting that a topic was made with had no value before.
		if old, had := s.values[m.Name]; had || s.since != h.last.BaseOffset {
			s.earlier[m.Name] = append(s.earlier[m.Name], old)
		}
		if delete(s.values, m.Name); m.Value != nil {
			s.values[m.Name] = *m.Value
		}
	}
}

func (h *history) settingsOf(topic string) *settings {
	if h.named[topic] == nil {
		h.named[topic] = newSettings()
		h.named[topic].since = h.last.BaseOffset
	}
	return h.named[topic]
}
