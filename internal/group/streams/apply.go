package streams

import (
	"errors"

	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/stored"
)

// errTopology means that a stored topology has a negative epoch, or two subtopologies of one id.
var errTopology = errors.New("a topology that no member can have given")

// Apply implements modern.Group.
func (g *Group) Apply(key, value stored.Message) error {
	if _, ok := key.(*stored.StreamsGroupTopologyKey); ok && value == nil {
		g.Topology = nil
		return nil
	}
	_, member := modern.About(key)
	switch v := value.(type) {
	case nil:
		return g.Unset(key, g.drop, g.vacate)
	case *stored.StreamsGroupMetadataValue:
		g.applyGroup(v)
	case *stored.StreamsGroupMemberMetadataValue:
		g.applyInfo(member, v)
	case *stored.StreamsGroupTargetAssignmentMetadataValue:
		g.Assigned(v.AssignmentEpoch, v.AssignmentTimestamp)
	case *stored.StreamsGroupTargetAssignmentMemberValue:
		g.applyTarget(member, v)
	case *stored.StreamsGroupCurrentMemberAssignmentValue:
		g.applyCurrent(member, v)
	case *stored.StreamsGroupTopologyValue:
		return g.applyTopology(v)
	default:
		return modern.Foreign(key)
	}
	return nil
}

// vacate leaves a member with nothing.
func (g *Group) vacate(id string) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Epoch, m.PreviousEpoch, m.State, m.Assigned, m.Revoking = modern.Leave, modern.Leave, Stable, Assignment{}, Assignment{}
	g.put(m)
}

func (g *Group) applyGroup(v *stored.StreamsGroupMetadataValue) {
	g.Raised(v.Epoch, v.MetadataHash)
	g.ValidatedTopology = v.ValidatedTopologyEpoch
	g.StoredDescription, g.FailedDescription = v.StoredDescriptionTopologyEpoch, v.FailedDescriptionTopologyEpoch
	g.Settings = nil
	for _, s := range v.LastAssignmentConfigs {
		g.Settings = append(g.Settings, Setting{s.Key, s.Value})
	}
}

func (g *Group) applyInfo(id string, v *stored.StreamsGroupMemberMetadataValue) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Info = Info{
		InstanceID: v.InstanceID, RackID: v.RackID, ClientID: v.ClientID, ClientHost: v.ClientHost,
		RebalanceTimeoutMs: v.RebalanceTimeoutMs, TopologyEpoch: v.TopologyEpoch, ProcessID: v.ProcessID, Tags: map[string]string{},
	}
	if e := v.UserEndpoint; e != nil {
		m.Endpoint = &Endpoint{e.Host, e.Port}
	}
	for _, t := range v.ClientTags {
		m.Tags[t.Key] = t.Value
	}
	g.put(m)
}

func (g *Group) applyTarget(id string, v *stored.StreamsGroupTargetAssignmentMemberValue) {
	target := Assignment{}
	for r, list := range [][]storedTarget{v.ActiveTasks, v.StandbyTasks, v.WarmupTasks} {
		for _, t := range list {
			for _, n := range t.Partitions {
				target[slot{Role(r), task{t.SubtopologyID, n}}] = 0
			}
		}
	}
	g.Targets.Set(id, target)
}

func (g *Group) applyCurrent(id string, v *stored.StreamsGroupCurrentMemberAssignmentValue) {
	m := modern.ToChange(g.Members, id, newMember)
	m.Epoch, m.PreviousEpoch, m.State = v.MemberEpoch, v.PreviousMemberEpoch, MemberState(v.State)
	m.Assigned, m.Revoking = heldIn(assignedLists(v), v.MemberEpoch), heldIn(revokingLists(v), v.MemberEpoch)
	g.put(m)
}

// heldIn reads the lists of tasks by role. Where records of before 4.2 have no assignment epochs it is the member's.
func heldIn(lists []*[]storedCurrent, epoch int32) Assignment {
	out := Assignment{}
	for r, list := range lists {
		for _, t := range *list {
			for i, n := range t.Partitions {
				since := int32(0)
				switch {
				case Role(r) != Active:
				case len(t.AssignmentEpochs) == len(t.Partitions):
					since = t.AssignmentEpochs[i]
				default:
					since = epoch
				}
				out[slot{Role(r), task{t.SubtopologyID, n}}] = since
			}
		}
	}
	return out
}

func (g *Group) applyTopology(v *stored.StreamsGroupTopologyValue) error {
	t, e := topologyOf(v)
	if e != nil {
		return errTopology
	}
	g.Topology = t
	return nil
}
