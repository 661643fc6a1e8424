package share

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

// Where the state of a share partition begins, if that is not an offset that somebody chose.
const (
	// undecided leaves it to the first fetch, which follows share.auto.offset.reset.
	undecided = -1
	// firstOffset is the beginning of a new partition.
	firstOffset = 0
)

// noteBeginning records that states are being begun. They are no longer to be deleted.
func (c *Change) noteBeginning(t Topics) {
	next := c.Group.Partitions
	next.Initializing = next.Initializing.Plus(t)
	next.Deleting = maps.Clone(next.Deleting)
	for id := range t {
		delete(next.Deleting, id)
	}
	c.writePartitions(next)
}

// begin asks the share coordinator to begin states in the group's present epoch.
func (c *Change) begin(t Topics, start func(topic record.UUID, partition int32) int64) *kmsg.InitializeShareGroupStateRequest {
	r := kmsg.NewPtrInitializeShareGroupStateRequest()
	r.GroupID = c.Group.ID
	for _, id := range t.IDs() {
		x := kmsg.NewInitializeShareGroupStateRequestTopic()
		x.TopicID = id
		for _, n := range t[id].Partitions {
			p := kmsg.NewInitializeShareGroupStateRequestTopicPartition()
			p.Partition, p.StateEpoch, p.StartOffset = n, c.Group.Epoch, start(id, n)
			x.Partitions = append(x.Partitions, p)
		}
		r.Topics = append(r.Topics, x)
	}
	return r
}

// InBeginning are the partitions that a request is about, without their names.
func InBeginning(r *kmsg.InitializeShareGroupStateRequest) Topics {
	out := Topics{}
	for _, t := range r.Topics {
		var asked []int32
		for _, p := range t.Partitions {
			asked = append(asked, p.Partition)
		}
		out.add(t.TopicID, "", asked...)
	}
	return out
}

// Spare takes partitions out of a request, and reports whether any are left.
func Spare(r *kmsg.InitializeShareGroupStateRequest, spared Topics) bool {
	for i, t := range r.Topics {
		r.Topics[i].Partitions = slices.DeleteFunc(t.Partitions, func(p kmsg.InitializeShareGroupStateRequestTopicPartition) bool {
			return contains(spared[t.TopicID].Partitions, p.Partition)
		})
	}
	r.Topics = slices.DeleteFunc(r.Topics, func(t kmsg.InitializeShareGroupStateRequestTopic) bool { return len(t.Partitions) == 0 })
	return len(r.Topics) > 0
}

// FailWholeTopics gives all partitions of a topic the error of any. Tried again alone, a partition would be taken for one that
// the topic got later, and be read from its start.
func FailWholeTopics(answer *kmsg.InitializeShareGroupStateResponse) {
	for _, t := range answer.Topics {
		var code int16
		for _, p := range t.Partitions {
			code = cmp.Or(code, p.ErrorCode)
		}
		for i := range t.Partitions {
			t.Partitions[i].ErrorCode = code
		}
	}
}

// Begun notes what the share coordinator has done: states that have come to be can be assigned, the others are not
// waited for any longer. Partitions that are no longer being begun, since the group or the topic is another one
// meanwhile, are left out.
func (c *Change) Begun(asked Topics, answer *kmsg.InitializeShareGroupStateResponse) {
	p := c.Group.Partitions
	next := p
	next.Initializing = p.Initializing.Minus(asked)
	next.Initialized = maps.Clone(p.Initialized)
	if next.Initialized == nil {
		next.Initialized = Topics{}
	}
	for _, t := range answer.Topics {
		was := p.Initializing[t.TopicID]
		var begun []int32
		for _, x := range t.Partitions {
			if x.ErrorCode == 0 && contains(was.Partitions, x.Partition) {
				begun = append(begun, x.Partition)
			}
		}
		if len(begun) > 0 {
			next.Initialized.add(t.TopicID, was.Name, begun...)
		}
	}
	if p.Known {
		c.writePartitions(next)
	}
}
