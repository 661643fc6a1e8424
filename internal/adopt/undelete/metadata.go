package undelete

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// metadata plans one batch for the metadata log, so that all topics and settings change at once.
func (p *planner) metadata() error {
	var records []stored.Message
	var told []string
	for _, t := range slices.Backward(p.topics) {
		if t.anew && p.alive(t.life) {
			records = append(records, configRecords(t.name, t.values, nil)...) // Kafka may keep them beyond their topic
			records = append(records, &stored.RemoveTopicRecord{TopicID: t.id})
		}
		if t.as == "" {
			continue
		}
		values, changed := p.keeping(t)
		was := t.values
		if t.anew {
			records, told, was = append(records, p.topicRecords(t)...), append(told, t.describe(values)), nil
		}
		records, told = append(records, configRecords(t.as, was, values)...), append(told, changed...)
	}
	if len(records) == 0 {
		return nil
	}
	return p.append(records, strings.Join(told, "; "))
}

// width is the number of partitions that the topic had.
func (t *topic) width() int {
	return max(len(t.homes), int(t.partitions[len(t.partitions)-1].number())+1)
}

func (t *topic) describe(values map[string]string) string {
	text := "topic " + t.name + " comes back"
	if t.as != t.name {
		text = fmt.Sprintf("the topic %s that was made after the deletion goes on as %s", t.name, t.as)
	}
	text += fmt.Sprintf(" with %s in %s", count(t.records(), "record"), count(int64(t.width()), "partition"))
	if missing := t.width() - len(t.partitions); missing > 0 {
		text += fmt.Sprintf(" (%d not found, and empty)", missing)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		text += fmt.Sprintf(", %s=%s", key, values[key])
	}
	return text + ", without the offsets that groups had committed"
}

// topicRecords make a topic as an orderly stop leaves it: the node leads it once it is up.
func (p *planner) topicRecords(t *topic) []stored.Message {
	// Clients take no epoch that is lower than one they have seen under the name.
	epoch, homes := record.LeaderEpoch(0), slices.Repeat([]record.UUID{record.UnassignedDirID}, t.width())
	for other, x := range p.each {
		if epoch = max(epoch, other.epoch, x.epoch()); other == t {
			homes[x.number()] = x.dir.DirectoryID
		}
	}
	out, node := []stored.Message{&stored.TopicRecord{Name: t.as, TopicID: t.id}}, []int32{p.home.NodeID}
	for n, home := range homes {
		m := stored.NewPartitionRecord()
		m.TopicID, m.PartitionID, m.Directories = t.id, int32(n), []record.UUID{home}
		m.Leader, m.LeaderEpoch, m.PartitionEpoch = stored.NoLeader, int32(epoch+1), 0
		m.Replicas, m.ISR, m.AddingReplicas, m.RemovingReplicas = node, node, []int32{}, []int32{}
		if p.found.Image.Features[metadata.ELRVersionFeature] > 0 {
			m.ISR, m.EligibleLeaderReplicas, m.LastKnownELR = []int32{}, node, node
		}
		out = append(out, &m)
	}
	return out
}

// configRecords lead from one set of a topic's settings to another.
func configRecords(topic string, was, now map[string]string) (out []stored.Message) {
	for _, key := range slices.Sorted(maps.Keys(was)) {
		if _, stays := now[key]; !stays {
			out = append(out, &stored.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: topic, Name: key})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(now)) {
		if old, had := was[key]; !had || old != now[key] {
			out = append(out, &stored.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: topic, Name: key, Value: new(now[key])})
		}
	}
	return out
}

// append plans records as the last batch of the last leader, in place of a torn end. Nobody else has a copy that could differ.
func (p *planner) append(records []stored.Message, why string) error {
	file, at := layout.FileName(record.Offset(p.tail.Base), layout.LogSuffix), p.tail.Log
	cut := p.found.Cut
	if cut != nil {
		at = cut.Position
	}
	atEnd := p.last.NextOffset() == p.found.EndOffset || at == 0 && record.Offset(p.tail.Base) == p.found.EndOffset
	if p.found.New || p.found.OpenTransaction() || !atEnd || cut != nil && filepath.Base(cut.File) != file {
		return fmt.Errorf("%s is unfinished or damaged at its end, so nothing can be added to it", filepath.Join(p.home.path, metadataLog))
	}
	o := record.DefaultBuilderOptions()
	o.BaseOffset, o.LeaderEpoch = p.found.EndOffset, p.found.Image.Epoch
	b := record.NewBuilder(o)
	for _, m := range records {
		version, _ := stored.WrittenVersion(m, p.found.Image.MetadataVersion()) // every release has these records
		b.Append(p.Now.UnixMilli(), nil, stored.AppendFrameUnchecked(nil, m, version), nil)
	}
	if b.Size() > maxBatchBytes {
		return metadata.ErrTooLarge
	}
	p.changes = append(p.changes, repair.Change{Kind: "append", Dir: p.home.path, Path: filepath.Join(metadataLog, file), Position: at, Content: b.Build(), Why: why})
	return nil
}
