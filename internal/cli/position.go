package cli

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/spoken"
)

// positionHelp explains positions in --help.
const positionHelp = `A position is one of
  earliest          the first record there is
  latest, end       after the last record there is now
  42                an offset
  -10               ten records before the end
  @2026-01-31       the first record at or after a time

` + timeHelp

// timeHelp explains times in --help, wherever one can be given.
const timeHelp = `A time is a date with or without a time of day (2026-01-31T15:04:05Z), in ` + spoken.Zone + `
unless it names another zone (+01:00); now, today, yesterday; how long ago
(15m, 7d); or a number since 1970 (@1767225600), in seconds or milliseconds.`

type positionKind int

const (
	positionEarliest positionKind = iota
	positionLatest
	positionOffset   // value is the offset
	positionFromEnd  // value is how many offsets before the end
	positionFromTime // value is a timestamp in milliseconds
)

// position is a place in a partition, given in one of the ways that positionHelp tells.
type position struct {
	kind  positionKind
	value int64
}

// parsePosition reads the text of a position; "how long ago" counts from now.
func parsePosition(s string, now time.Time) (position, error) {
	switch s {
	case "earliest", "start", "beginning":
		return position{kind: positionEarliest}, nil
	case "latest", "end":
		return position{kind: positionLatest}, nil
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		if strings.HasPrefix(s, "-") {
			return position{kind: positionFromEnd, value: -n}, nil
		}
		return position{kind: positionOffset, value: n}, nil
	}
	at, err := spoken.Time(s, now)
	switch {
	case err == nil:
		return position{kind: positionFromTime, value: at.UnixMilli()}, nil
	case strings.HasPrefix(s, "@"):
		return position{}, usagef("%w", err)
	default:
		return position{}, usagef("%q is not a position\n%s", s, positionHelp)
	}
}

// resolve turns the position into an offset for every partition of topics, within the partition's bounds.
func (p position) resolve(ctx context.Context, cl *kgo.Client, topics kadm.TopicsSet, committed bool) (partitionOffsets, error) {
	if p.kind == positionEarliest {
		return listOffsets(ctx, cl, topics, timestampEarliest, committed)
	}
	ends, err := listOffsets(ctx, cl, topics, timestampLatest, committed)
	if err != nil || p.kind == positionLatest {
		return ends, err
	}
	starts, err := listOffsets(ctx, cl, topics, timestampEarliest, committed)
	if err != nil {
		return nil, err
	}
	var at partitionOffsets
	if p.kind == positionFromTime {
		if at, err = listOffsets(ctx, cl, topics, p.value, committed); err != nil {
			return nil, err
		}
	}
	resolved := partitionOffsets{}
	for topic, partitions := range ends {
		for partition, end := range partitions {
			offset := end
			switch p.kind {
			case positionOffset:
				offset = p.value
			case positionFromEnd:
				offset = end - p.value
			case positionFromTime:
				if found := at.offset(topic, partition); found >= 0 {
					offset = found
				}
			}
			resolved.set(topic, partition, min(max(offset, starts.offset(topic, partition)), end))
		}
	}
	return resolved, nil
}
