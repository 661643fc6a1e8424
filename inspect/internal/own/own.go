package own

import (
	"fmt"
	"path/filepath"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// maxRecordBytes bounds a record that is unpacked to be judged.
const maxRecordBytes = 64 << 20

// Log is one partition of such a topic.
type Log struct {
	check stored.Check
	// Metadata: it is the metadata log.
	Metadata bool
}

// At returns the Log in a partition directory; nil if the topic is a user's.
func At(dir string) *Log {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	name, err := layout.ParseDir(filepath.Base(dir))
	topic := name.TopicPartition.Topic
	if check := stored.CheckOf(topic); err == nil && check != nil {
		return &Log{check: check, Metadata: topic == layout.MetadataTopic}
	}
	return nil
}

// Fault is a record that cannot be read.
type Fault struct {
	Offset record.Offset
	Err    error
	// Removable: Without takes it out.
	Removable bool
}

// Faults lists the unreadable records of a batch. A batch that does not fall into records is damage of another kind.
func (l *Log) Faults(b record.Batch) (faults []Fault) {
	if b.Magic() != 2 || b.Attributes().IsControl() {
		return nil
	}
	records := b.Records(maxRecordBytes)
	defer records.Close()
	for records.Next() {
		if f := l.judge(records.Record()); f.Err != nil {
			faults = append(faults, f)
		}
	}
	if records.Err() != nil {
		return nil
	}
	return faults
}

func (l *Log) judge(r record.Record) Fault {
	f := Fault{Offset: r.Offset, Err: l.check(r.Key, r.Value)}
	if f.Err == nil || !l.Metadata {
		f.Removable = f.Err != nil
		return f
	}
	switch m, _, _ := stored.DecodeFrame(r.Value); m := m.(type) { // OWN-2
	case *stored.ConfigRecord:
		f.Removable, f.Err = true, fmt.Errorf("the setting %.100q of %.100q: %w", m.Name, m.ResourceName, f.Err)
	case *stored.ClientQuotaRecord, *stored.UserScramCredentialRecord, *stored.RemoveUserScramCredentialRecord:
		f.Removable = true
	}
	return f
}

// Without returns the batch without its removable records, as compaction would leave it. The metadata log has no gaps: there a
// record that does nothing takes the place.
func (l *Log) Without(b record.Batch) record.Batch {
	if len(l.Faults(b)) == 0 {
		return b
	}
	h := b.Header()
	out := record.NewBuilder(like(h))
	records := b.Records(maxRecordBytes)
	defer records.Close()
	for records.Next() {
		switch r := records.Record(); {
		case !l.judge(r).Removable:
			out.AppendAt(r.Offset, r.Timestamp, r.Key, r.Value, r.Headers)
		case l.Metadata:
			out.AppendAt(r.Offset, r.Timestamp, nil, stored.AppendFrameUnchecked(nil, new(stored.NoOpRecord), 0), nil)
		}
	}
	if out.Count() == 0 {
		return record.NewEmptyBatch(h)
	}
	out.ExtendTo(h.LastOffset())
	return out.Build()
}

// like begins a batch with the header of another.
func like(h record.Header) record.BuilderOptions {
	o := record.DefaultBuilderOptions()
	o.BaseOffset, o.LeaderEpoch, o.Codec, o.Level = h.BaseOffset, h.LeaderEpoch, h.Codec(), h.Codec().DefaultLevel()
	o.TimestampType, o.LogAppendTimeMs = h.TimestampType(), h.MaxTimestamp
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = h.ProducerID, h.ProducerEpoch, h.BaseSequence, h.IsTransactional()
	if horizon, ok := h.DeleteHorizon(); ok {
		o.DeleteHorizonMs = horizon
	}
	return o
}
