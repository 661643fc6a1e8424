package explain

import (
	"math"
	"time"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/producer"
)

// Answer is an answer in both its forms.
type Answer struct {
	// Text is for people.
	Text string
	// Facts are for JSON: names in lowerCamelCase, durations in ms. Names that were once spelt otherwise are there in both ways.
	Facts map[string]any
}

// facts is a JSON object.
type facts = map[string]any

// facts are what answers about the whole partition begin with.
func (p *Partition) facts() facts {
	open := []openFacts{}
	for _, e := range p.Open {
		open = append(open, openFacts{e, spelledEntry(e)})
	}
	return facts{
		"partition": p.Name, "dir": p.Dir, "bytes": p.Bytes, "segments": append([]Segment{}, p.Segments...), "openTransactions": open,
		"logStart": p.LogStart, "highWatermark": p.HighWatermark, "logEnd": p.LogEnd, "cleaned": p.Cleaned, "lastData": p.LastData,
		"LogStart": p.LogStart, "HighWatermark": p.HighWatermark, "LogEnd": p.LogEnd, "Cleaned": p.Cleaned, "LastData": p.LastData,
	}
}

// openFacts is an open transaction in both spellings.
type openFacts struct {
	producer.Entry
	spelledEntry
}

type spelledEntry struct {
	ProducerID            record.ProducerID    `json:"producerId"`
	ProducerEpoch         record.ProducerEpoch `json:"producerEpoch"`
	LastSequence          record.Sequence      `json:"lastSequence"`
	LastOffset            record.Offset        `json:"lastOffset"`
	OffsetDelta           int32                `json:"offsetDelta"`
	LastTimestamp         int64                `json:"lastTimestamp"`
	CoordinatorEpoch      int32                `json:"coordinatorEpoch"`
	CurrentTxnFirstOffset record.Offset        `json:"currentTxnFirstOffset"`
}

// settingsFacts has durations in the unit of the settings too.
type settingsFacts struct {
	Settings
	RetentionMs        int64 `json:"retentionMs"`
	SegmentMs          int64 `json:"segmentMs"`
	MinCompactionLagMs int64 `json:"minCompactionLagMs"`
	MaxCompactionLagMs int64 `json:"maxCompactionLagMs"`
}

func (s Settings) facts() settingsFacts {
	return settingsFacts{s, inMs(s.Retention), inMs(s.SegmentAge), inMs(s.MinCompactionLag), inMs(s.MaxCompactionLag)}
}

// inMs is a duration as settings have it.
func inMs(d time.Duration) int64 {
	switch {
	case d < 0:
		return -1
	case d == math.MaxInt64:
		return math.MaxInt64
	}
	return d.Milliseconds()
}

// keptFacts says "never" with null, where At says it with the year 1.
type keptFacts struct {
	Kept
	GoesAt *time.Time `json:"goesAt"`
}

// Answer is a in both forms.
func (a RetentionAnswer) Answer() Answer {
	segments := make([]keptFacts, len(a.Segments))
	for i, k := range a.Segments {
		if segments[i].Kept = k; !k.At.IsZero() {
			segments[i].GoesAt = &k.At
		}
	}
	return Answer{a.String(), facts{"partition": a.Partition, "bytes": a.Bytes, "segments": segments, "worstCaseBytes": a.Worst, "settings": a.Settings.facts()}}
}
