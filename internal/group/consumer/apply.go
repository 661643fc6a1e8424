package consumer

import (
	"slices"

	"github.com/samsalog/samsa/internal/group/assignor"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/stored"
)

// Apply implements modern.Group.
func (g *Group) Apply(key, value stored.Message) error {
	switch k := key.(type) {
	case *stored.ConsumerGroupPartitionMetadataKey:
		g.outdated = value != nil
		return nil
	case *stored.ConsumerGroupRegularExpressionKey:
		g.applyRegex(k.RegularExpression, value)
		return nil
	}
	_, member := modern.About(key)
	switch v := value.(type) {
	case nil:
		return g.Unset(key, g.drop, g.vacate)
	case *stored.ConsumerGroupMetadataValue:
		g.Raised(v.Epoch, v.MetadataHash)
	case *stored.ConsumerGroupMemberMetadataValue:
		g.applyInfo(member, v)
	case *stored.ConsumerGroupTargetAssignmentMetadataValue:
		g.Assigned(v.AssignmentEpoch, v.AssignmentTimestamp)
	case *stored.ConsumerGroupTargetAssignmentMemberValue:
		g.applyTarget(member, v)
	case *stored.ConsumerGroupCurrentMemberAssignmentValue:
		g.applyCurrent(member, v)
	default:
		return modern.Foreign(key)
	}
	return nil
}

// vacate leaves a member with nothing.
func (g *Group) vacate(id string) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Epoch, m.PreviousEpoch, m.State, m.Assigned, m.Revoking = modern.Leave, modern.Leave, Stable, Partitions{}, Partitions{}
	g.put(m)
}

func (g *Group) applyInfo(id string, v *stored.ConsumerGroupMemberMetadataValue) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Info = Info{
		InstanceID: v.InstanceID, RackID: v.RackID, ClientID: v.ClientID, ClientHost: v.ClientHost,
		Topics: names(v.SubscribedTopicNames), RebalanceTimeoutMs: v.RebalanceTimeoutMs, ServerAssignor: v.ServerAssignor,
	}
	if v.SubscribedTopicRegex != nil {
		m.Regex = *v.SubscribedTopicRegex
	}
	// The schema's default, of a record that does not say, is an empty description: also no member of the old protocol.
	if k := v.ClassicMemberMetadata; k != nil && len(k.SupportedProtocols) > 0 {
		m.Classic = &Classic{SessionTimeoutMs: k.SessionTimeoutMs}
		for _, p := range k.SupportedProtocols {
			m.Classic.Protocols = append(m.Classic.Protocols, Protocol{p.Name, p.Metadata})
		}
	}
	g.put(m)
}

// names puts topic names in order and leaves repetitions out.
func names(in []string) []string {
	out := slices.Clone(in)
	slices.Sort(out)
	return slices.Compact(out)
}

func (g *Group) applyTarget(id string, v *stored.ConsumerGroupTargetAssignmentMemberValue) {
	p := assignor.Partitions{}
	for _, t := range v.TopicPartitions {
		if len(t.Partitions) > 0 {
			p[t.TopicID] = slices.Sorted(slices.Values(t.Partitions))
		}
	}
	g.Targets.Set(id, p)
}

func (g *Group) applyCurrent(id string, v *stored.ConsumerGroupCurrentMemberAssignmentValue) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Epoch, m.PreviousEpoch, m.State = v.MemberEpoch, v.PreviousMemberEpoch, MemberState(v.State)
	m.Assigned, m.Revoking = partitionsOf(v.AssignedPartitions, v.MemberEpoch), partitionsOf(v.PartitionsPendingRevocation, v.MemberEpoch)
	g.put(m)
}

// partitionsOf reads stored partitions. Records of before 4.4 have no assignment epochs: the member's then.
func partitionsOf(in []storedTopic, epoch int32) Partitions {
	out := Partitions{}
	for _, t := range in {
		for i, p := range t.Partitions {
			since := epoch
			if i < len(t.AssignmentEpochs) {
				since = t.AssignmentEpochs[i]
			}
			out.put(t.TopicID, p, since)
		}
	}
	return out
}

func (g *Group) applyRegex(expression string, value stored.Message) {
	if v, ok := value.(*stored.ConsumerGroupRegularExpressionValue); ok {
		g.Regexes.Set(expression, Regex{Topics: names(v.Topics), Version: v.Version, TimestampMs: v.Timestamp})
	} else {
		g.Regexes.Delete(expression)
	}
}
