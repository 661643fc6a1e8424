package share

import (
	"slices"

	"github.com/samsalog/samsa/internal/group/assignor"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// Apply implements modern.Group.
func (g *Group) Apply(key, value stored.Message) error {
	if _, ok := key.(*stored.ShareGroupStatePartitionMetadataKey); ok && value == nil {
		g.Partitions = Partitions{}
		return nil
	}
	_, member := modern.About(key)
	switch v := value.(type) {
	case nil:
		return g.Unset(key, func(id string) { g.Dismiss(id) }, g.vacate)
	case *stored.ShareGroupMetadataValue:
		g.Raised(v.Epoch, v.MetadataHash)
	case *stored.ShareGroupMemberMetadataValue:
		g.applyInfo(member, v)
	case *stored.ShareGroupTargetAssignmentMetadataValue:
		g.Assigned(v.AssignmentEpoch, v.AssignmentTimestamp)
	case *stored.ShareGroupTargetAssignmentMemberValue:
		g.applyTarget(member, v)
	case *stored.ShareGroupCurrentMemberAssignmentValue:
		g.applyCurrent(member, v)
	case *stored.ShareGroupStatePartitionMetadataValue:
		g.applyPartitions(v)
	default:
		return modern.Foreign(key)
	}
	return nil
}

// vacate leaves a member with nothing.
func (g *Group) vacate(id string) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Epoch, m.PreviousEpoch, m.state, m.Assigned = Leave, Leave, stable, assignor.Partitions{}
	g.Admit(m)
}

func (g *Group) applyInfo(id string, v *stored.ShareGroupMemberMetadataValue) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Info = Info{RackID: v.RackID, ClientID: v.ClientID, ClientHost: v.ClientHost, Topics: names(v.SubscribedTopicNames)}
	g.Admit(m)
}

func (g *Group) applyTarget(id string, v *stored.ShareGroupTargetAssignmentMemberValue) {
	p := assignor.Partitions{}
	for _, t := range v.TopicPartitions {
		put(p, t.TopicID, t.Partitions)
	}
	g.Targets.Set(id, p)
}

func put(p assignor.Partitions, topic record.UUID, partitions []int32) {
	if len(partitions) > 0 {
		p[topic] = slices.Sorted(slices.Values(partitions))
	}
}

func (g *Group) applyCurrent(id string, v *stored.ShareGroupCurrentMemberAssignmentValue) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Epoch, m.PreviousEpoch, m.state, m.Assigned = v.MemberEpoch, v.PreviousMemberEpoch, v.State, assignor.Partitions{}
	for _, t := range v.AssignedPartitions {
		put(m.Assigned, t.TopicID, t.Partitions)
	}
	g.Admit(m)
}

func (g *Group) applyPartitions(v *stored.ShareGroupStatePartitionMetadataValue) {
	next := Partitions{Known: true, Initializing: topicsOf(v.InitializingTopics), Initialized: topicsOf(v.InitializedTopics), Deleting: map[record.UUID]string{}}
	for _, t := range v.DeletingTopics {
		next.Deleting[t.TopicID] = t.TopicName
	}
	g.Partitions = next
}

func topicsOf(in []storedTopic) Topics {
	out := Topics{}
	for _, t := range in {
		out.add(t.TopicID, t.TopicName, t.Partitions...)
	}
	return out
}
