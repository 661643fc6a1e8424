package modern

import (
	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/stored"
)

// valueVersion is the only version of the values of all records of these groups.
const valueVersion = 0

// Group is what a Draft can be made of: *consumer.Group, for instance.
type Group[G any] interface {
	// Apply takes one record of the group into its state; a nil value is a tombstone.
	Apply(key, value stored.Message) error
	// Fork is a copy, as Map.Fork makes them.
	Fork() G
	// Key and MemberIDs are Core's.
	Key(part Part, member string) stored.Message
	MemberIDs() []string
}

// Draft is a group as somebody wants it to be.
type Draft[G Group[G]] struct {
	// Group is the group as it will be: the one that the Draft was made of until something is written.
	Group G
	// Records bring the group there.
	Records []coord.Record
}

// Write adds a record, and applies it to the copy (MODERN-1). A nil value makes a tombstone. A record that cannot be
// encoded or applied carries its error, so that nothing of the draft is written.
func (d *Draft[G]) Write(key, value stored.Message) {
	if d.Records == nil {
		d.Group = d.Group.Fork()
	}
	r := coord.NewRecord(key, value, valueVersion)
	if r.Err == nil {
		r.Err = d.Group.Apply(key, value)
	}
	d.Records = append(d.Records, r)
}

// Put is Write for a part that every protocol has.
func (d *Draft[G]) Put(part Part, member string, value stored.Message) {
	d.Write(d.Group.Key(part, member), value)
}

// RemoveMember removes what is stored of a member.
func (d *Draft[G]) RemoveMember(member string) {
	d.Put(CurrentPart, member, nil)
	d.Put(TargetPart, member, nil)
	d.Put(InfoPart, member, nil)
}

// RemoveAll removes the members and their assignment, then what the other keys name, then the group: Kafka's order.
func (d *Draft[G]) RemoveAll(others ...stored.Message) {
	ids := d.Group.MemberIDs()
	ofAll := func(part Part) {
		for _, id := range ids {
			d.Put(part, id, nil)
		}
	}
	ofAll(CurrentPart)
	ofAll(TargetPart)
	d.Put(AssignmentPart, "", nil)
	ofAll(InfoPart)
	for _, key := range others {
		d.Write(key, nil)
	}
	d.Put(GroupPart, "", nil)
}
