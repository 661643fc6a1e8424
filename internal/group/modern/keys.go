package modern

import "github.com/samsalog/samsa/internal/stored"

// Protocol is one of the protocols with epochs.
type Protocol int8

// The protocols.
const (
	Consumer Protocol = iota
	Share
	Streams
)

// Part is a kind of record that every protocol has, each under a type of its own.
type Part int8

// The parts of a group.
const (
	OtherPart      Part = iota // what only one protocol has
	GroupPart                  // the group's epoch
	InfoPart                   // what a member says of itself
	AssignmentPart             // the epoch of the target assignment
	TargetPart                 // what a member shall have
	CurrentPart                // what a member has
)

// slot names a record type.
type slot struct {
	protocol Protocol
	part     Part
}

// key makes the key of a record of that type.
func (s slot) key(group, member string) stored.Message {
	switch s {
	case slot{Consumer, GroupPart}:
		return &stored.ConsumerGroupMetadataKey{GroupID: group}
	case slot{Consumer, InfoPart}:
		return &stored.ConsumerGroupMemberMetadataKey{GroupID: group, MemberID: member}
	case slot{Consumer, AssignmentPart}:
		return &stored.ConsumerGroupTargetAssignmentMetadataKey{GroupID: group}
	case slot{Consumer, TargetPart}:
		return &stored.ConsumerGroupTargetAssignmentMemberKey{GroupID: group, MemberID: member}
	case slot{Consumer, CurrentPart}:
		return &stored.ConsumerGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: member}
	case slot{Share, GroupPart}:
		return &stored.ShareGroupMetadataKey{GroupID: group}
	case slot{Share, InfoPart}:
		return &stored.ShareGroupMemberMetadataKey{GroupID: group, MemberID: member}
	case slot{Share, AssignmentPart}:
		return &stored.ShareGroupTargetAssignmentMetadataKey{GroupID: group}
	case slot{Share, TargetPart}:
		return &stored.ShareGroupTargetAssignmentMemberKey{GroupID: group, MemberID: member}
	case slot{Share, CurrentPart}:
		return &stored.ShareGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: member}
	case slot{Streams, GroupPart}:
		return &stored.StreamsGroupMetadataKey{GroupID: group}
	case slot{Streams, InfoPart}:
		return &stored.StreamsGroupMemberMetadataKey{GroupID: group, MemberID: member}
	case slot{Streams, AssignmentPart}:
		return &stored.StreamsGroupTargetAssignmentMetadataKey{GroupID: group}
	case slot{Streams, TargetPart}:
		return &stored.StreamsGroupTargetAssignmentMemberKey{GroupID: group, MemberID: member}
	case slot{Streams, CurrentPart}:
		return &stored.StreamsGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: member}
	}
	return nil
}

// About tells which part a key names, and of which member if the part is a member's.
func About(key stored.Message) (part Part, member string) {
	switch k := key.(type) {
	case *stored.ConsumerGroupMetadataKey, *stored.ShareGroupMetadataKey, *stored.StreamsGroupMetadataKey:
		return GroupPart, ""
	case *stored.ConsumerGroupTargetAssignmentMetadataKey, *stored.ShareGroupTargetAssignmentMetadataKey, *stored.StreamsGroupTargetAssignmentMetadataKey:
		return AssignmentPart, ""
	case *stored.ConsumerGroupMemberMetadataKey:
		return InfoPart, k.MemberID
	case *stored.ShareGroupMemberMetadataKey:
		return InfoPart, k.MemberID
	case *stored.StreamsGroupMemberMetadataKey:
		return InfoPart, k.MemberID
	case *stored.ConsumerGroupTargetAssignmentMemberKey:
		return TargetPart, k.MemberID
	case *stored.ShareGroupTargetAssignmentMemberKey:
		return TargetPart, k.MemberID
	case *stored.StreamsGroupTargetAssignmentMemberKey:
		return TargetPart, k.MemberID
	case *stored.ConsumerGroupCurrentMemberAssignmentKey:
		return CurrentPart, k.MemberID
	case *stored.ShareGroupCurrentMemberAssignmentKey:
		return CurrentPart, k.MemberID
	case *stored.StreamsGroupCurrentMemberAssignmentKey:
		return CurrentPart, k.MemberID
	}
	return OtherPart, ""
}
