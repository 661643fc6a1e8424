package group

import (
	"errors"
	"io"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/view"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// env is what all shards share. Its fields are set once.
type env struct {
	settings func() Settings
	// topics gives the topics of the present image; nil before there is one.
	topics func() topicFinder
	// image gives the present image for what else is in it; it may return nil.
	image func() *metadata.Image
	// consumerConfig gives what holds for one group of the consumer protocol.
	consumerConfig func(group string) ConsumerConfig
	// streamsConfig gives what holds for one group of the streams protocol.
	streamsConfig func(group string) StreamsConfig
	// shareConfig gives what holds for one share group.
	shareConfig func(group string) ShareConfig
	// beginShares has states of share partitions begun, without waiting for that.
	beginShares func(*kmsg.InitializeShareGroupStateRequest)
	now         func() time.Time
	rand        io.Reader
	logger      *slog.Logger
	counters    counters
	// guarded is Options.Guarded.
	guarded bool
}

// topicFinder is what the coordinator needs of the metadata; metadata.Topics is one.
type topicFinder = view.Topics

// machine is the state of one partition of the offsets topic: the groups and offsets that hash to it.
type machine struct {
	env    *env
	timers *coord.Timers
	groups map[string]group
	// initial runs while an empty streams group that got its first member waits for more.
	initial map[string]*coord.Timer
	offsets offsets
	expiry  *coord.Timer
}

func newMachine(e *env, timers *coord.Timers) *machine {
	return &machine{env: e, timers: timers, groups: map[string]group{}, initial: map[string]*coord.Timer{}, offsets: newOffsets()}
}

func (m *machine) nowMs() int64 { return m.env.now().UnixMilli() }

// Replay applies one record. Record types that are not known are left alone; a value that cannot be read is an
// error, see coord.Machine.
func (m *machine) Replay(r coord.Replayed) error {
	recordType, group, ok := keyOf(r.Key)
	if !ok {
		m.env.logger.Warn("a record of the offsets topic has no group in its key and is left out", "offset", r.Offset)
		return nil
	}
	key, value, err := r.Decode(newKey, stored.NewGroupValue)
	if errors.Is(err, stored.ErrUnknownRecord) {
		m.env.logger.Warn("a record of unknown type in the offsets topic is left out", "type", recordType, "offset", r.Offset)
		return nil
	}
	if err != nil {
		return err
	}
	switch key := key.(type) {
	case *stored.OffsetCommitKey:
		v, _ := value.(*stored.OffsetCommitValue)
		m.replayOffset(r, key, v)
	case *stored.GroupMetadataKey:
		v, _ := value.(*stored.GroupMetadataValue)
		m.replayClassic(group, v)
	default:
		return m.replayModern(kindOf(recordType), group, key, value)
	}
	return nil
}

// newKey makes the key of a record type that is served; nil for others.
func newKey(recordType int16) stored.Message {
	switch {
	case recordType == typeOffsetV0: // written by 0.8, with keys and values of the same layouts
		return stored.NewGroupKey(typeOffset)
	case recordType > typeGroup && kindOf(recordType) == classicKind:
		return nil
	}
	return stored.NewGroupKey(recordType)
}

// replayOffset applies the record of an offset; a nil value is a tombstone.
func (m *machine) replayOffset(r coord.Replayed, key *stored.OffsetCommitKey, value *stored.OffsetCommitValue) {
	if value == nil {
		if m.offsets.remove(key.Group, key.Topic, key.Partition) {
			m.env.counters.offsets.Add(-1)
		}
		return
	}
	m.simpleGroup(key.Group)
	c := committedFrom(r.Offset, value)
	switch {
	case r.ProducerID != record.NoProducerID:
		m.offsets.putPending(r.ProducerID, key.Group, key.Topic, key.Partition, c)
	case m.offsets.stable.put(key.Group, key.Topic, key.Partition, c):
		m.env.counters.offsets.Add(1)
	}
}

// simpleGroup makes the group that offsets belong to when nobody manages it: a group of consumers that assign
// their partitions themselves. Nothing is written for it.
func (m *machine) simpleGroup(id string) {
	if !m.taken(id) {
		m.insert(id, newClassicGroup(id, m.nowMs()))
	}
}

// ReplayMarker ends a transaction that committed offsets.
func (m *machine) ReplayMarker(id record.ProducerID, commit bool) {
	m.env.counters.offsets.Add(int64(m.offsets.end(id, commit)))
}

// Loaded starts the clocks: members get a fresh session.
func (m *machine) Loaded() coord.Result {
	for _, g := range m.groups {
		g.start(m)
	}
	m.scheduleExpiry()
	return coord.None()
}

// Unloaded answers whoever waits: another node, or nobody, is the coordinator now.
func (m *machine) Unloaded() {
	for id := range m.groups {
		m.remove(id)
	}
	for id := range m.offsets.stable {
		m.offsets.stable.each(id, func(string, int32, committed) { m.env.counters.offsets.Add(-1) })
	}
}
