package consumer

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// What Apache Kafka 4.4.0 has written of a group comes out the same, byte for byte, when it is written again.
func TestRecordsAreThoseOfKafka(t *testing.T) {
	b, err := os.ReadFile(filepath.Join("..", "testdata", "__consumer_offsets-0", "00000000000000000000.log"))
	if err != nil {
		t.Fatal(err)
	}
	g, compared := New("new-group"), map[int16]int{}
	for s := record.NewScanner(b); s.Next(); {
		rs := s.Batch().Records(0)
		for rs.Next() {
			r := rs.Record()
			k, err := stored.DecodeKey(r.Key, stored.NewGroupKey)
			if err != nil {
				t.Fatal(err)
			}
			if k.APIKey() < typeGroup {
				continue
			}
			if err := g.read(r.Key, r.Value); err != nil {
				t.Fatal(err)
			}
			c := Begin(g)
			rewrite(c, k, r.Value == nil)
			if len(c.Records) != 1 || !bytes.Equal(c.Records[0].Key, r.Key) || !bytes.Equal(c.Records[0].Value, r.Value) || (r.Value == nil) != (c.Records[0].Value == nil) {
				t.Errorf("type %d at offset %d:\n got %x\nwant %x = %x", k.APIKey(), r.Offset, c.Records, r.Key, r.Value)
			}
			compared[k.APIKey()]++
		}
		rs.Close()
	}
	for _, want := range []int16{typeGroup, typeMember, typeTarget, typeTargetOf, typeCurrent} {
		if compared[want] < 2 {
			t.Errorf("%d records of type %d were compared, want 2 or more", compared[want], want)
		}
	}
	if g.State() != "Empty" || g.Epoch != 3 || g.AssignmentEpoch != 3 || g.Targets.Len() != 0 {
		t.Errorf("the group in the end: %+v", g)
	}
}

// rewrite writes the record of a key as the state of the group says.
func rewrite(c *Change, key stored.Message, tombstone bool) {
	switch k := key.(type) {
	case *stored.ConsumerGroupMetadataKey:
		c.writeGroup(c.Group.Epoch, c.Group.MetadataHash)
	case *stored.ConsumerGroupTargetAssignmentMetadataKey:
		c.writeTargetMetadata(c.Group.AssignmentEpoch, c.Group.AssignmentMs)
	case *stored.ConsumerGroupMemberMetadataKey:
		if tombstone {
			c.Put(modern.InfoPart, k.MemberID, nil)
			return
		}
		c.writeInfo(c.Group.Members.Get(k.MemberID))
	case *stored.ConsumerGroupTargetAssignmentMemberKey:
		if tombstone {
			c.Put(modern.TargetPart, k.MemberID, nil)
			return
		}
		c.writeTarget(k.MemberID, c.Group.Targets.Get(k.MemberID))
	case *stored.ConsumerGroupCurrentMemberAssignmentKey:
		if tombstone {
			c.Put(modern.CurrentPart, k.MemberID, nil)
			return
		}
		c.writeCurrent(c.Group.Members.Get(k.MemberID))
	}
}

// Damaged and unknown records are errors, orphans are none, and the obsolete record of a group goes when it changes.
func TestApplyOddRecords(t *testing.T) {
	g := New("g")
	apply := func(key stored.Message, value []byte) error {
		return g.read(encoded(stored.AppendKey(nil, key)), value)
	}
	for name, key := range map[string]stored.Message{
		"group": &stored.ConsumerGroupMetadataKey{}, "member": &stored.ConsumerGroupMemberMetadataKey{},
		"target": &stored.ConsumerGroupTargetAssignmentMetadataKey{}, "target of a member": &stored.ConsumerGroupTargetAssignmentMemberKey{},
		"current": &stored.ConsumerGroupCurrentMemberAssignmentKey{}, "regex": &stored.ConsumerGroupRegularExpressionKey{},
	} {
		if err := apply(key, []byte{0}); err == nil {
			t.Errorf("%s: a cut value is no error", name)
		}
		if err := apply(key, binary.BigEndian.AppendUint16(nil, 99)); err == nil {
			t.Errorf("%s: a version to come is no error", name)
		}
	}
	if err := apply(&stored.GroupMetadataKey{}, nil); err == nil {
		t.Error("a record of a classic group is no error")
	}
	if err := apply(&stored.ConsumerGroupCurrentMemberAssignmentKey{MemberID: "nobody"}, nil); err != nil || g.Members.Len() != 0 {
		t.Errorf("a tombstone about nobody: %v, %v", err, g.Members)
	}
	v := stored.NewConsumerGroupPartitionMetadataValue()
	if err := apply(&stored.ConsumerGroupPartitionMetadataKey{GroupID: "g"}, encoded(stored.AppendValue(nil, &v, 0))); err != nil {
		t.Fatal(err)
	}
	c := Begin(g)
	c.bump(View{})
	if len(c.Records) != 2 || c.Records[1].Value != nil || c.Group.outdated {
		t.Errorf("the obsolete record stays: %v", c.Records)
	}
}

func encoded(b []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return b
}

// The record types of consumer groups.
const (
	typeGroup    = 3
	typeMember   = 5
	typeTarget   = 6
	typeTargetOf = 7
	typeCurrent  = 8
)

// read applies a record as it stands in the log.
func (g *Group) read(key, value []byte) error {
	k, v, err := coord.Replayed{Key: key, Value: value}.Decode(stored.NewGroupKey, stored.NewGroupValue)
	if err != nil {
		return err
	}
	return g.Apply(k, v)
}
