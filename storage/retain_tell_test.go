package storage

import (
	"slices"
	"strings"
	"testing"
)

// rolledAt writes one segment for each timestamp.
func (w *world) rolledAt(timestamps ...int64) *Log {
	l := w.open()
	w.t.Cleanup(l.Abandon)
	for _, ts := range timestamps {
		w.append(l, batchOf(ts, "v"), AppendOptions{})
		if err := l.Roll(); err != nil {
			w.t.Fatal(err)
		}
	}
	l.SetHighWatermark(l.LogEndOffset())
	return l
}

// retentionLines runs retention twice and returns all that was told.
func (w *world) retentionLines(l *Log) (lines []string) {
	for range 2 {
		if _, err := l.DeleteOldSegments(); err != nil {
			w.t.Fatal(err)
		}
	}
	for _, e := range w.events {
		lines = append(lines, e.String())
	}
	return lines
}

func TestRetentionSaysWhatAndWhy(t *testing.T) {
	w := newWorld(t)
	w.config.RetentionMs, w.config.RetentionBytes = 1000, 3*69
	l := w.rolledAt(startMs, startMs, startMs, startMs-5000, startMs-9000, startMs)
	if err := l.DeleteRecords(1); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"t-0: retention deleted offsets 0 to 0 (69 bytes): they lie below the log start offset 1",
		"t-0: retention deleted offsets 1 to 2 (138 bytes) by size: the partition was larger than retention.bytes=207",
		"t-0: retention deleted offsets 3 to 4 (138 bytes) by time: the newest is of 2023-11-14T22:13:15Z, older than retention.ms=1000",
	}
	if got := w.retentionLines(l); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestTimestampsInOtherUnitsAreTold(t *testing.T) {
	for unit, c := range map[string]struct {
		ts   int64
		then string
	}{"seconds": {startMs / 1e3, "segments deleted"}, "microseconds": {startMs * 1e3, "retention held"}, "nanoseconds": {startMs * 1e6, "retention held"}} {
		w := newWorld(t)
		w.config.TimestampAfterMaxMs = 1<<63 - 1
		for _, line := range w.retentionLines(w.rolledAt(c.ts, c.ts)) {
			if !strings.Contains(line, "looks like "+unit+" (2023-11-14T22:13:20Z)") {
				t.Error(line)
			}
		}
		if got := w.kinds(); got != "timestamp unit, "+c.then {
			t.Errorf("%s: %s", unit, got)
		}
	}
}
