package fromlogs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/millis"
	"github.com/samsalog/samsa/storage"
)

// settle works out a topic's settings from its partitions.
func (p *Plan) settle(t *Topic) {
	if t.told != nil {
		p.settleAsTold(t)
		return
	}
	if s := internalSettings(t.Name); s != nil {
		t.set(s, "Kafka's own setting of this topic")
		return
	}
	compacted, evidence := t.compacted()
	t.policy(compacted, evidence)
	switch { // FLG-3
	case t.value("cleanup.policy") == "compact":
	case compacted:
		t.add("retention.ms", "-1", "how long records were kept does not show")
	case p.o.Retention >= 0:
		t.add("retention.ms", "-1", "nothing tells how long records were kept, or whether it was to be compacted")
	}
	if t.all(func(x *Partition) bool { return x.appendTime }) {
		t.add("message.timestamp.type", "LogAppendTime", "the newest batches carry the time of their appending")
	}
	largest := 0
	for _, x := range t.Partitions {
		largest = max(largest, x.largest)
	}
	if largest > storage.DefaultConfig().MaxMessageBytes {
		t.add("max.message.bytes", strconv.Itoa(largest), "there is a batch of that size")
	}
	if !compacted {
		p.segmentBytes(t)
	}
}

func (t *Topic) add(key, value, why string) { t.set(map[string]string{key: value}, why) }

// all reports whether something holds for all partitions that have batches, and there is one.
func (t *Topic) all(holds func(*Partition) bool) bool {
	some := false
	for _, x := range t.Partitions {
		if x.Dir == "" || x.oldest < 0 {
			continue
		}
		if !holds(x) {
			return false
		}
		some = true
	}
	return some
}

// compacted tells whether the cleaner has been at work, and how that shows.
func (t *Topic) compacted() (bool, string) {
	for _, x := range t.Partitions {
		if x.wasCleaned {
			return true, "the cleaner has a checkpoint of it"
		}
	}
	for _, x := range t.Partitions {
		if x.holes {
			return true, "offsets are missing, as compaction leaves them"
		}
	}
	return false, ""
}

func (t *Topic) policy(compacted bool, evidence string) {
	if !compacted {
		return
	}
	for _, x := range t.Partitions {
		if x.base > 0 { // compaction keeps the base of the first segment
			t.add("cleanup.policy", "compact,delete", evidence+", and its first segments were deleted")
			return
		}
	}
	t.add("cleanup.policy", "compact", evidence)
}

// value is that of a setting, "" if the topic has none.
func (t *Topic) value(key string) string {
	for _, s := range t.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

const minInsync = "min.insync.replicas"

// settleAsTold gives a topic the settings that ZooKeeper has. What the broker's own file set for all topics is not among them (FLG-3).
func (p *Plan) settleAsTold(t *Topic) {
	t.set(p.usable(t.Name, config.TopicKeys(), t.told), "from ZooKeeper")
	if v := t.value(minInsync); v != "" && v != "1" {
		t.add(minInsync, "1", "it was "+v+", and there is one node now")
	}
	if t.value("remote.storage.enable") != "" {
		t.add("remote.storage.enable", "", "")
		p.note("%s: remote.storage.enable is left out: there is no tiered storage", t.Name)
	}
	if t.value("cleanup.policy") == "" && p.defaults["log.cleanup.policy"] == "" && t.all(func(x *Partition) bool { return x.wasCleaned }) {
		t.add("retention.ms", "-1", "it was compacted, which ZooKeeper does not tell: the broker's own file may have")
	}
	c := config.Layers{Cluster: p.defaults}.TopicConfig(t.told)
	kept := p.o.Retention
	if cmp.Or(t.value("retention.ms"), p.defaults["log.retention.ms"]) != "" {
		kept = millis.Duration(c.RetentionMs)
	}
	// Messages of magic 0 have no time: their files' time would count.
	old := func(x *Partition) bool {
		return x.Dir != "" && x.oldest >= 0 && p.o.Now().Sub(time.UnixMilli(x.oldestMs)) > kept
	}
	switch own := t.value("retention.ms"); {
	case !c.CleanupDelete || kept < 0 || own == "-1" || !slices.ContainsFunc(t.Partitions, old):
	case own == "":
		t.add("retention.ms", "-1", fmt.Sprintf("records are older than %v, which would be deleted at once", kept))
	default:
		p.note("%s: records are older than its retention.ms, and a broker deletes them; --topic-config %s:retention.ms=-1 keeps them", t.Name, t.Name)
	}
}

// kafkaLeastSegment is the least segment.bytes that Kafka 4 takes.
const kafkaLeastSegment = 1 << 20

// segmentBytes tells the setting from where segments ended: none was longer, and none could have taken the next batch.
// Segments that time has ended contradict each other soon.
func (p *Plan) segmentBytes(t *Topic) {
	least, below, n := int64(0), int64(1)<<32, 0
	for _, x := range t.Partitions {
		for _, r := range x.rolled {
			least, below, n = max(least, r.size), min(below, r.size+r.next), n+1
		}
	}
	if n < 2 || least >= below || least < kafkaLeastSegment/2 {
		return
	}
	value := roundest(least, below-1)
	if value == int64(storage.DefaultConfig().SegmentBytes) || value > 1<<31-1 {
		return
	}
	if value < kafkaLeastSegment {
		p.note("%s: segments ended at %d bytes, less than Kafka 4 takes for segment.bytes", t.Name, value)
		return
	}
	t.add("segment.bytes", strconv.FormatInt(value, 10), fmt.Sprintf("all %d segments ended there", n))
}

// roundest is the number of a range that a person is likely to have chosen: whole MiB, else two digits and zeros, else whole
// KiB.
func roundest(least, most int64) int64 {
	units := []int64{1 << 30, 1 << 20}
	for ten := int64(1_000_000_000); ten > 0; ten /= 10 {
		if most/ten >= 10 {
			units = append(units, ten*10, ten)
			break
		}
	}
	for _, unit := range append(units, 1<<10) {
		if v := most / unit * unit; v >= least && v > 0 {
			return v
		}
	}
	return most
}
