package modern

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/stored"
)

// epochs is a group of nothing but an epoch, in records of consumer groups.
type epochs struct {
	Core[*person, int]
	epoch int32
}

func (e *epochs) Fork() *epochs { c := *e; return &c }

func (e *epochs) Apply(key, value stored.Message) error {
	switch v := value.(type) {
	case nil:
		e.epoch = 0
	case *stored.ConsumerGroupMetadataValue:
		e.epoch = v.Epoch
	default:
		return Foreign(key)
	}
	return nil
}

// What is written changes the copy and leaves the group as it was; the records bring the group to where the copy is.
func TestDraft(t *testing.T) {
	g := &epochs{epoch: 4}
	d := Draft[*epochs]{Group: g}
	key := &stored.ConsumerGroupMetadataKey{GroupID: "g"}
	d.Write(key, &stored.ConsumerGroupMetadataValue{Epoch: 5})
	first := d.Group
	d.Write(key, &stored.ConsumerGroupMetadataValue{Epoch: 6})
	if g.epoch != 4 || d.Group.epoch != 6 || d.Group != first || len(d.Records) != 2 {
		t.Fatalf("given %v, drafted %v, %d records", g, d.Group, len(d.Records))
	}
	if want := []byte{0, 3, 0, 1, 'g'}; !bytes.Equal(d.Records[0].Key, want) {
		t.Errorf("the key is %x, want %x", d.Records[0].Key, want)
	}
	d.Write(key, nil)
	if d.Group.epoch != 0 || d.Records[2].Value != nil {
		t.Errorf("a tombstone: %v, %v", d.Group, d.Records[2])
	}
	for _, r := range d.Records[:2] {
		k, v, err := coord.Replayed{Key: r.Key, Value: r.Value}.Decode(stored.NewGroupKey, stored.NewGroupValue)
		if err := errors.Join(err, g.Apply(k, v)); err != nil {
			t.Fatal(err)
		}
	}
	if g.epoch != 6 {
		t.Errorf("applied: %v", g)
	}
	d.Write(key, &stored.GroupMetadataKey{})
	d.Write(&stored.ConsumerGroupMetadataKey{GroupID: strings.Repeat("g", 40_000)}, &stored.ConsumerGroupMetadataValue{Epoch: 7})
	if d.Records[3].Err == nil || !errors.Is(d.Records[4].Err, stored.ErrTooLong) || d.Group.epoch != 0 {
		t.Errorf("records that cannot be read back or encoded: %v; %v; drafted %v", d.Records[3].Err, d.Records[4].Err, d.Group)
	}
}

type person struct{ id, instance string }

func (p *person) Key() string { return p.id }

func (p *person) Instance() *string {
	if p.instance == "" {
		return nil
	}
	return &p.instance
}

// An instance id belongs to whoever took it last, and is free when that one has gone (MODERN-2).
func TestRoster(t *testing.T) {
	r := NewRoster[*person]()
	a, b := &person{"a", "i"}, &person{"b", ""}
	if r.Admit(a) != nil || r.Admit(b) != nil || r.Static("i") != a {
		t.Fatal("two members join")
	}
	c := &person{"c", "i"}
	r.Admit(c)
	before := r
	r = r.fork()
	if r.Dismiss("a") != a || r.Static("i") != c {
		t.Error("the one before takes the instance id of the next away")
	}
	if before.Members.Get("a") != a {
		t.Error("the copy changes with the roster")
	}
	moved := &person{"c", "j"}
	if r.Admit(moved) != c || r.Static("i") != nil || r.Static("j") != moved {
		t.Error("a member changes its instance id")
	}
	if got := r.InOrder(); len(got) != 2 || got[0] != b || got[1] != moved {
		t.Errorf("in order: %v", got)
	}
	if r.Dismiss("nobody") != nil || r.Dismiss("c") != moved || r.Static("j") != nil {
		t.Error("a member goes")
	}
	r.Admit(c)
	instance, other := "i", "x"
	for _, x := range []struct {
		id       string
		instance *string
		want     *kerr.Error
	}{
		{"b", nil, nil}, {"z", nil, kerr.UnknownMemberID}, {"c", &instance, nil},
		{"b", &instance, kerr.FencedInstanceID}, {"c", &other, kerr.UnknownMemberID},
	} {
		if m, e := r.Named(x.id, x.instance); e != x.want || (m == nil) == (e == nil) {
			t.Errorf("%v: %v, %v; want %v", x, m, e, x.want)
		}
	}
}

func TestCheckEpoch(t *testing.T) {
	for _, x := range []struct {
		said, epoch, previous int32
		own                   bool
		want                  *kerr.Error
	}{
		{5, 5, 4, false, nil},
		{Join, 5, 4, false, nil},
		{4, 5, 4, true, nil},
		{4, 5, 4, false, kerr.FencedMemberEpoch},
		{3, 5, 4, true, kerr.FencedMemberEpoch},
		{6, 5, 4, true, kerr.FencedMemberEpoch},
		{6, 5, 6, true, kerr.FencedMemberEpoch},
	} {
		if e := CheckEpoch(x.said, x.epoch, x.previous, x.own); e != x.want {
			t.Errorf("%+v: %v", x, e)
		}
	}
}

func TestProgress(t *testing.T) {
	p := Begun()
	if p.Wants() || !p.Rested(1000, 0) {
		t.Errorf("a new group: %+v", p)
	}
	p.Epoch++
	p.Assigned(1, 5000)
	if !p.Wants() || p.Rested(2e9, 6999) || !p.Rested(2e9, 7000) {
		t.Errorf("two seconds after an assignment: %+v", p)
	}
	p.Unassigned()
	if p.AssignmentEpoch != -1 || p.AssignmentMs != 0 {
		t.Errorf("without an assignment: %+v", p)
	}
}

// A fork, and a fork of that, behave as copies of a plain map do.
func TestMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	forks, plain := []*Map[int, int]{NewMap[int, int]()}, []map[int]int{{}}
	for step := range 400 {
		m, want, k := forks[len(forks)-1], plain[len(plain)-1], random.IntN(20)
		switch {
		case step%50 == 49:
			forks, plain = append(forks, m.Fork()), append(plain, maps.Clone(want))
		case random.IntN(3) == 0:
			m.Delete(k)
			delete(want, k)
		default:
			m.Set(k, step)
			want[k] = step
		}
		for i, m := range forks {
			if got := maps.Collect(m.All()); !maps.Equal(got, plain[i]) || m.Len() != len(got) || m.Get(k) != got[k] {
				t.Fatalf("step %d, fork %d: %v of length %d, want %v", step, i, got, m.Len(), plain[i])
			}
		}
	}
}
