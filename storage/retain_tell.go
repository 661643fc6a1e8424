package storage

import (
	"fmt"
	"time"

	"github.com/samsalog/samsa/storage/segment"
)

// RetentionRule is what lets a segment go, by the name that operators know.
type RetentionRule string

// The rules.
const (
	ByTime     RetentionRule = "retention.ms"
	BySize     RetentionRule = "retention.bytes"
	ByLogStart RetentionRule = "log start offset"
)

// reason is why a segment goes: a rule, its value, and for ByTime the segment's largest timestamp.
type reason struct {
	rule             RetentionRule
	limit, timestamp int64
}

// noteDeleted tells of the first segments of list, for which there are reasons: once for each run that went for the same.
func (l *Log) noteDeleted(list []*segment.Segment, reasons []reason) {
	var runs []Event
	for i, r := range reasons {
		unit := wrongUnit(r.timestamp, l.nowMs())
		if n := len(runs); n == 0 || runs[n-1].Rule != r.rule || runs[n-1].Unit != unit {
			runs = append(runs, Event{Kind: SegmentsDeleted, Position: -1, From: list[i].Base(), Rule: r.rule, Limit: r.limit, Unit: unit})
		}
		e := &runs[len(runs)-1]
		e.To, e.Bytes = list[i+1].Base(), e.Bytes+list[i].Size()
		if newest := time.UnixMilli(r.timestamp); r.rule == ByTime && newest.After(e.Until) {
			e.Until = newest
		}
	}
	for _, e := range runs {
		l.event(e)
	}
}

// noteUnit tells of the first append whose timestamps are no milliseconds, if retention goes by them: there may still be time
// to save the records, and where nothing is ever deleted nobody else would tell.
func (l *Log) noteUnit(a *appending) {
	unit := wrongUnit(a.maxTimestamp, a.nowMs)
	if unit != 0 && a.config.CleanupDelete && a.config.RetentionMs >= 0 && !l.unitTold.Swap(true) {
		l.event(Event{Kind: TimestampUnit, Position: -1, From: a.first, To: a.last + 1, Until: time.UnixMilli(a.maxTimestamp), Unit: unit,
			Rule: ByTime, Limit: a.config.RetentionMs})
	}
}

// wrongUnit returns the unit in which ts lies between the year 2000 and a year from now, unless that is milliseconds; else 0.
func wrongUnit(ts, nowMs int64) time.Duration {
	const year2000, year = 946684800, 365 * 24 * 3600
	likely := func(seconds int64) bool { return seconds >= year2000 && seconds <= nowMs/1e3+year }
	switch {
	case likely(ts / 1e3):
	case likely(ts):
		return time.Second
	case likely(ts / 1e6):
		return time.Microsecond
	case likely(ts / 1e9):
		return time.Nanosecond
	}
	return 0
}

func (e Event) deleted() string {
	what := fmt.Sprintf("retention deleted offsets %d to %d (%d bytes)", e.From, e.To-1, e.Bytes)
	switch e.Rule {
	case ByTime:
		return fmt.Sprintf("%s by time: the newest is of %s, older than %s=%d", what, date(e.Until), e.Rule, e.Limit)
	case BySize:
		return fmt.Sprintf("%s by size: the partition was larger than %s=%d", what, e.Rule, e.Limit)
	}
	return fmt.Sprintf("%s: they lie below the %s %d", what, e.Rule, e.Limit)
}

func (e Event) misdated() string {
	fate := "will never delete it, nor what follows it"
	if e.Unit == time.Second {
		fate = "takes it for that old"
	}
	return fmt.Sprintf("a new record among offsets %d to %d is dated %s, and %s=%d %s", e.From, e.To-1, date(e.Until), e.Rule, e.Limit, fate)
}

// unitAdvice ends the sentence of an event whose timestamp is in the wrong unit.
func (e Event) unitAdvice() string {
	name, ok := map[time.Duration]string{time.Second: "seconds", time.Microsecond: "microseconds", time.Nanosecond: "nanoseconds"}[e.Unit]
	if !ok {
		return ""
	}
	ts := e.Until.UnixMilli()
	return fmt.Sprintf("; timestamp %d looks like %s (%s) where milliseconds belong: correct the producer, or set message.timestamp.type=LogAppendTime",
		ts, name, date(time.Unix(ts/int64(time.Second/e.Unit), 0)))
}

func date(t time.Time) string { return t.UTC().Format(time.RFC3339) }
