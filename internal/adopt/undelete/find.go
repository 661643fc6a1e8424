package undelete

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
)

// Remains are deleted records of a topic that are still on disk.
type Remains struct {
	Topic   string `json:"topic"`
	Records int64  `json:"records"`
	// Paths are the directories of the partitions that hold them.
	Paths []string `json:"paths"`
	// Urgent: a broker that is started removes some. Otherwise they lie in segments that it keeps for their other records.
	Urgent bool `json:"urgent"`

	// member: the node is one of a larger cluster, where Plan refuses.
	member bool
}

// Find says what can still be had, by the names of the topics.
func Find(ctx context.Context, o Options) ([]Remains, error) {
	n, err := look(ctx, o)
	if err != nil {
		return nil, err
	}
	var all []Remains
	member := n.home != nil && n.found.Shared(n.home.NodeID)
	for l := range n.partitions {
		partitions, err := n.scan(ctx, l, false)
		if err != nil {
			return nil, err
		}
		r := Remains{Topic: l.name, member: member}
		for _, p := range partitions {
			if lost := p.total().lost; lost > 0 {
				r.Records, r.Paths = r.Records+lost, append(r.Paths, p.path())
				r.Urgent = r.Urgent || p.segments[0].next <= p.start && p.of.Kind != layout.Stray
			}
		}
		if r.Records > 0 {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b Remains) int { return cmp.Or(cmp.Compare(a.Topic, b.Topic), slices.Compare(a.Paths, b.Paths)) })
	return all, nil
}

// Finding tells of the remains in these log directories. It is a note: most deletions are meant.
func (r Remains) Finding(dirs []string) verify.Finding {
	f := verify.Finding{Severity: verify.Note, Rule: verify.DeletedRecords, File: r.Paths[0], Position: -1, Length: -1, FirstOffset: -1, LastOffset: -1}
	f.What = fmt.Sprintf("%s of %s can still be had", count(r.Records, "record"), r.Topic)
	if len(r.Paths) > 1 {
		f.What += fmt.Sprintf(", in %d partitions", len(r.Paths))
	}
	danger := "which removes them"
	if !r.Urgent {
		danger = "which may remove them"
	}
	f.Means = fmt.Sprintf(`If they were deleted by mistake, do not start a broker, %s: "samsa repair %s --undelete %s" brings them back`, danger, strings.Join(dirs, " "), r.Topic)
	if r.member {
		f.Means = fmt.Sprintf(`If they were deleted by mistake, copy the log directories before a broker starts, %s: on the copy "samsa adopt --solo" and then "samsa repair --undelete %s" bring them back`, danger, r.Topic)
	}
	return f
}

func count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
