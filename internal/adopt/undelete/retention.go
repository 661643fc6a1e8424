package undelete

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
)

const (
	retentionMs    = "retention.ms"
	retentionBytes = "retention.bytes"
	// grace is how long records that come back are kept at the least.
	grace = 10 * time.Minute
)

// keeping returns the settings of a topic, changed where they would delete its records, and the changes in words.
func (p *planner) keeping(t *topic) (values map[string]string, told []string) {
	values = maps.Clone(t.values)
	until, unexplained := p.Now, p.unexplained(t)
	if slices.ContainsFunc(t.partitions, func(x *partition) bool { return x.total().lost > 0 }) {
		until = until.Add(grace)
	}
	for _, key := range []string{retentionMs, retentionBytes} {
		value, why := "-1", ""
		switch {
		case t.born == 0:
			why = "the metadata log no longer tells its settings"
		case p.deletes(t, key, values[key], until):
			why = "the last value would delete records at once"
			for _, earlier := range t.earlier[key] {
				if !p.deletes(t, key, earlier, until) {
					value, why = earlier, "as before: the last value would delete records at once"
				}
			}
		case unexplained && values[key] == "":
			why = "the broker's own settings may be what deleted the segments"
		default:
			continue
		}
		if values[key] = value; value == "" {
			delete(values, key)
			value = "the broker's"
		}
		told = append(told, fmt.Sprintf("%s of %s becomes %s (%s)", key, t.as, value, why))
	}
	return values, told
}

// unexplained reports whether segments were deleted and nothing here tells why. A server.properties is not in the directories.
func (p *planner) unexplained(t *topic) bool {
	for _, key := range []string{retentionMs, retentionBytes} {
		deletes := func(value string) bool { return p.deletes(t, key, value, p.Now) }
		if deletes(t.values[key]) || slices.ContainsFunc(t.earlier[key], deletes) {
			return false
		}
	}
	return slices.ContainsFunc(t.partitions, func(x *partition) bool {
		// Only DeleteRecords has a log start within a segment.
		asked := slices.ContainsFunc(x.segments, func(s span) bool { return s.around(x.start) || s.around(x.epochsFrom) })
		return x.total().deleted && !asked
	})
}

// deletes reports whether one of the two retentions takes a segment of the topic by some time; the value "" is the broker's.
func (p *planner) deletes(t *topic, key, value string, by time.Time) bool {
	values := maps.Clone(t.values)
	if values[key] = value; value == "" {
		delete(values, key)
	}
	brokers := func(name string) map[string]string {
		return p.found.Image.Config(metadata.ConfigResource{Type: metadata.BrokerResource, Name: name})
	}
	c := config.Layers{NodeID: p.home.NodeID, Cluster: brokers(""), Broker: brokers(strconv.Itoa(int(p.home.NodeID)))}.TopicConfig(values)
	return c.CleanupDelete && slices.ContainsFunc(t.partitions, func(x *partition) bool {
		oldest := slices.IndexFunc(x.segments, func(s span) bool { return s.next > s.base })
		switch {
		case oldest < 0:
			return false
		case key == retentionMs:
			return c.RetentionMs >= 0 && by.UnixMilli()-x.segments[oldest].newestMs > c.RetentionMs
		}
		return c.RetentionBytes >= 0 && x.total().bytes-x.segments[oldest].bytes >= c.RetentionBytes
	})
}
