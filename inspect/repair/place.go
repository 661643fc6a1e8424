package repair

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// misplaced sets right what the next start of a broker would set aside although the metadata log has a place for it: a directory
// that was renamed, or a partition with a wrong topic id. What belongs to a deleted topic stays as it is.
func (p *planner) misplaced() error {
	if p.known == nil || p.known.node == checkpoint.NoNodeID || verify.IsPartition(p.o.FS, p.o.Dir) {
		return nil
	}
	forecast, err := p.known.Foretell(p.o.FS, append([]string{p.o.Dir}, p.o.Others...), p.known.node, false)
	if err != nil {
		return err
	}
	for i := range forecast.Places {
		place := &forecast.Places[i]
		if place.Dir != p.o.Dir || place.Is != verify.SetAside || place.ID.IsZero() || p.known.Gone(place.ID) != nil || p.cleared[place.Path()] {
			continue
		}
		n := place.Of.TopicPartition.Partition
		if t := p.known.byID[place.ID]; t != nil && t.Name != place.Of.TopicPartition.Topic {
			free := slices.ContainsFunc(forecast.Begun, func(b verify.Begun) bool { return b.ID == t.ID && b.Partition == n })
			if free && p.known.belongs(t, n) {
				p.rename(place, record.TopicPartition{Topic: t.Name, Partition: n})
				continue
			}
		}
		t := p.known.byName[place.Of.TopicPartition.Topic]
		if place.Why == verify.AnotherID && p.known.belongs(t, n) && !p.rival(forecast, t.ID, n) {
			p.mended[place.Path()] = true
			p.setID(place.Path(), t.ID, "as the metadata log says")
		}
	}
	return nil
}

// rival reports whether another directory has the id and the number of a partition: then a person has to choose.
func (p *planner) rival(f *verify.Forecast, id record.UUID, n int32) bool {
	return slices.ContainsFunc(f.Places, func(x verify.Place) bool {
		return x.ID == id && x.Of.TopicPartition.Partition == n && x.Of.Kind != layout.Deleted
	})
}

// rename gives a partition's directory the name that belongs to its topic id.
func (p *planner) rename(place *verify.Place, tp record.TopicPartition) {
	from, target := place.Path(), filepath.Join(place.Dir, tp.String())
	p.mended[from], p.mended[target] = true, true
	p.add("rename", from, -1, -1, fmt.Sprintf("its topic id is that of %s, of which the metadata log has partition %d here: it becomes %v", tp.Topic, tp.Partition, tp), func(j *journal) error {
		return j.rehome(from, target, "directory with another name")
	})
	if s := p.state(from); s != nil {
		delete(p.ends, place.Name)
		p.ends[filepath.Base(target)] = s.LogEnd
	}
}
