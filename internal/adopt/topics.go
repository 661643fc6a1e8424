package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// Topic is a topic of the metadata, or without a metadata log what the directories' names tell.
type Topic struct {
	Name string `json:"name"`
	// ID is "" where no partition tells it.
	ID         string            `json:"id"`
	Configs    map[string]string `json:"configs"`
	Partitions []*Partition      `json:"partitions"`
	// Records is how many offsets there are between start and end, Bytes those of the segments.
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
}

// Aside is a partition directory that is no partition of the metadata.
type Aside struct {
	Path string `json:"path"`
	// Kind is delete, stray, future, unknown (the metadata has no such partition here), another id, no id, twice, unreadable, empty or file.
	Kind  string `json:"kind"`
	Bytes int64  `json:"bytes"`
	// What becomes of it when the directory is served.
	Fate string `json:"fate"`
}

// topics reads every partition directory and holds it against the metadata.
func (l *looker) topics(ctx context.Context) error {
	for _, d := range l.r.Directories {
		for _, name := range d.names {
			if err := ctx.Err(); err != nil {
				return err
			}
			n, err := layout.ParseDir(name)
			if err != nil {
				return err
			}
			p, err := l.partition(d, name, n.TopicPartition)
			if err != nil {
				l.unread(err)
				continue
			}
			d.Bytes += p.Bytes
			if n.Kind != layout.Current {
				l.r.Aside = append(l.r.Aside, aside(p, n.Kind))
				continue
			}
			l.partitions[n.TopicPartition.String()] = append(l.partitions[n.TopicPartition.String()], p)
		}
	}
	if l.r.Metadata == nil || l.r.Metadata.image == nil || l.r.Metadata.found.New {
		l.topicsOfNames()
	} else if err := l.topicsOfImage(l.r.Metadata.image); err != nil {
		return err
	}
	for _, t := range l.r.Topics {
		for _, p := range t.Partitions {
			t.Bytes += p.Bytes
			t.Records += max(0, p.LogEnd-p.LogStart)
		}
	}
	slices.SortFunc(l.r.Topics, func(a, b *Topic) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(l.r.Aside, func(a, b Aside) int { return cmp.Compare(a.Path, b.Path) })
	return nil
}

func aside(p *Partition, kind layout.Kind) Aside {
	fates := map[layout.Kind]string{
		layout.Deleted: "removed after file.delete.delay.ms",
		layout.Stray:   "left where it is",
		layout.Future:  "its move to this directory goes on, or it is removed when the partition is here already",
	}
	return Aside{Path: p.Dir, Kind: kind.String()[1:], Bytes: p.Bytes, Fate: fates[kind]}
}

// topicsOfImage takes the topics from the metadata. What it does not claim is aside.
func (l *looker) topicsOfImage(image *metadata.Image) error {
	served := l.Dirs
	if l.apart {
		served = served[:len(served)-1] // it has nothing but the metadata log
	}
	forecast, err := Known(image).Foretell(l.FS, served, l.r.NodeID, true)
	if err != nil {
		return err
	}
	places := map[string]*verify.Place{}
	for i := range forecast.Places {
		places[forecast.Places[i].Path()] = &forecast.Places[i]
	}
	for t := range image.Topics.All() {
		out := &Topic{Name: t.Name, ID: t.ID.String(), Configs: image.Config(metadata.ConfigResource{Type: metadata.TopicResource, Name: t.Name})}
		for n, m := range t.Partitions {
			p := l.claim(record.TopicPartition{Topic: t.Name, Partition: int32(n)}, places)
			p.Replicas, p.ISR, p.Leader, p.LeaderEpoch = m.Replicas, m.ISR, m.Leader, int32(m.LeaderEpoch)
			if !slices.Contains(m.Replicas, l.r.NodeID) {
				p.Missing, p.Elsewhere = false, true
			}
			out.Partitions = append(out.Partitions, p)
		}
		l.r.Topics = append(l.r.Topics, out)
	}
	for i := range forecast.Places {
		if x := &forecast.Places[i]; x.Why == verify.NoDirectory {
			l.r.Aside = append(l.r.Aside, Aside{Path: x.Path(), Kind: kinds[x.Why], Fate: x.String()})
		}
	}
	for _, found := range l.partitions {
		for _, p := range found {
			if x := places[p.Dir]; x != nil && x.Is != verify.Served {
				l.r.Aside = append(l.r.Aside, Aside{Path: p.Dir, Kind: kinds[x.Why], Bytes: p.Bytes, Fate: x.String()})
			}
		}
	}
	return nil
}

// kinds are the words of a report for what keeps a directory from being served.
var kinds = map[verify.Reason]string{
	verify.UnknownTopic: "unknown", verify.NoPartition: "unknown", verify.NotHere: "unknown", verify.AnotherID: "another id", verify.NoID: "no id",
	verify.Twice: "twice", verify.UnreadableID: "unreadable", verify.NoLog: "empty", verify.NoDirectory: "file",
}

// claim finds the directory of a partition: the one that is served, or one that keeps the partition offline. Without one it is
// missing.
func (l *looker) claim(tp record.TopicPartition, places map[string]*verify.Place) *Partition {
	for _, p := range l.partitions[tp.String()] {
		if x := places[p.Dir]; x != nil && (x.Is == verify.Served || x.Is == verify.Offline) {
			p.Offline = x.Is == verify.Offline
			return p
		}
	}
	blocked := slices.ContainsFunc(l.Dirs, func(dir string) bool {
		x := places[filepath.Join(dir, tp.String())]
		return x != nil && x.Why == verify.NoDirectory
	})
	return &Partition{Partition: tp.Partition, Missing: !blocked, Offline: blocked, Magic: -1, LogStart: -1, LogEnd: -1, HighWatermark: -1, RecoveryPoint: -1, LeaderEpoch: -1, Leader: -1, topic: tp.Topic}
}

// topicsOfNames takes topics from the names of directories.
func (l *looker) topicsOfNames() {
	topics := map[string]*Topic{}
	for _, found := range l.partitions {
		for _, p := range found {
			t := topics[p.topic]
			if t == nil {
				t = &Topic{Name: p.topic}
				topics[p.topic] = t
				l.r.Topics = append(l.r.Topics, t)
			}
			if !p.id.IsZero() {
				t.ID = p.id.String()
			}
			t.Partitions = append(t.Partitions, p)
		}
	}
	for _, t := range topics {
		slices.SortFunc(t.Partitions, func(a, b *Partition) int { return cmp.Compare(a.Partition, b.Partition) })
	}
}

// topicID reads partition.metadata; zero without it.
func (l *looker) topicID(dir string) record.UUID {
	id, err := checkpoint.ReadPartitionMetadata(l.FS, filepath.Join(dir, layout.PartitionMetadataFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.unread(fmt.Errorf("topic id: %w", err))
	}
	return id
}
