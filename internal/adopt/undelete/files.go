package undelete

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/storage/epoch"
)

// target is the name that the directory of a partition is to have.
func (t *topic) target(x *partition) string {
	if t.as == "" {
		return layout.FormatDir(x.of.TopicPartition, layout.Deleted, t.id)
	}
	return record.TopicPartition{Topic: t.as, Partition: x.number()}.String()
}

// smallFiles plans topic ids that are missing, and the leader epochs that a broker forgot with the records.
func (p *planner) smallFiles() error {
	for t, x := range p.each {
		if t.anew && x.id.IsZero() {
			p.replace(x.dir, filepath.Join(x.name, layout.PartitionMetadataFile), checkpoint.PartitionMetadata(t.id), fmt.Sprintf("the topic id is %v", t.id))
		}
		known, err := epoch.Read(p.FS, filepath.Join(x.path(), epoch.File))
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, checkpoint.ErrFormat) {
			return err
		}
		forgotten := len(x.epochs) > 0 && (len(known) == 0 || known[0].StartOffset > x.epochs[0].StartOffset)
		if forgotten && len(known) > 0 {
			x.epochsFrom = known[0].StartOffset
		}
		for _, e := range known {
			if e.Epoch > x.epoch() {
				x.epochs = append(x.epochs, e)
			}
		}
		if forgotten && x.total().lost > 0 {
			var lines []string
			for _, e := range x.epochs {
				lines = append(lines, fmt.Sprintln(e.Epoch, e.StartOffset))
			}
			p.replace(x.dir, filepath.Join(x.name, epoch.File), frame(lines), "the leader epochs of what comes back are taken from its batches")
		}
	}
	return nil
}

// frame is a checkpoint file of these lines.
func frame(lines []string) []byte {
	return fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, ""))
}

type offsets = map[record.TopicPartition]record.Offset

// checkpoints plans the files beside the partitions.
func (p *planner) checkpoints() error {
	for _, d := range p.dirs {
		for _, file := range []string{layout.RecoveryPointFile, layout.HighWatermarkFile, layout.CleanerOffsetsFile, layout.LogStartFile} {
			if err := p.checkpoint(d, file); err != nil {
				return err
			}
		}
		for t, x := range p.each {
			if t.anew && x.dir == d && p.exists(d, layout.CleanShutdownFile) {
				why := "an orderly stop does not close deleted partitions: the next start recovers them"
				p.changes = append(p.changes, repair.Change{Kind: "move", Dir: d.path, Path: layout.CleanShutdownFile, Why: why})
				break
			}
		}
	}
	return nil
}

func (p *planner) checkpoint(d *directory, file string) error {
	was, err := checkpoint.ReadOffsets(p.FS, filepath.Join(d.path, file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; a repair without --undelete mends that first", err)
	}
	now := offsets{}
	maps.Copy(now, was)
	why := p.correct(d, file, now)
	if maps.Equal(now, was) {
		return nil
	}
	var lines []string
	for tp, offset := range now {
		lines = append(lines, fmt.Sprintln(tp.Topic, tp.Partition, offset))
	}
	slices.Sort(lines)
	p.replace(d, file, frame(lines), why)
	return nil
}

// correct makes the entries of a checkpoint fit what comes back, and says how.
func (p *planner) correct(d *directory, file string, entries offsets) (why string) {
	for _, t := range p.topics {
		if t.anew {
			maps.DeleteFunc(entries, func(tp record.TopicPartition, _ record.Offset) bool { return tp.Topic == t.as })
			why = "what it says of " + t.name + " is out of date"
		}
	}
	lost := int64(0)
	for t, x := range p.each {
		switch tp := (record.TopicPartition{Topic: t.as, Partition: x.number()}); {
		case x.dir != d || t.as == "" || x.total().lost == 0 && !t.anew:
		case file == layout.LogStartFile && !t.anew:
			delete(entries, tp)
			lost += x.total().lost
			why = fmt.Sprintf("%s begins with its oldest segments again, %s earlier", t.as, count(lost, "record"))
		case file == layout.RecoveryPointFile && x.behindHoles() > entries[tp]:
			entries[tp] = x.behindHoles()
			why = "offsets are missing between segments of " + t.as + ": recovery begins after them, or it would drop what follows"
		}
	}
	return why
}

// directories plans the names of the partitions' directories.
func (p *planner) directories() error {
	vacated := map[string]bool{}
	for t, x := range p.each {
		to := t.target(x)
		if to == x.name {
			continue
		}
		for _, d := range p.dirs {
			if path := filepath.Join(d.path, to); p.exists(d, to) && !vacated[path] {
				return fmt.Errorf("%s is in the way of %s: move it out of the log directory", path, x.path())
			}
		}
		vacated[x.path()] = true
		why := fmt.Sprintf("it becomes %s, with %s", to, count(x.total().records, "record"))
		if t.as == "" {
			why = "it was made after the deletion, is empty, and makes way"
		}
		p.rename(x.dir, x.name, to, why)
	}
	return nil
}

// segments plans the names of deleted segments: the newest first, and a log after its indexes, so that there is a whole log at
// every moment.
func (p *planner) segments() {
	for t, x := range p.each {
		for _, s := range slices.Backward(x.segments) {
			for _, suffix := range []string{layout.SnapshotSuffix, layout.TxnIndexSuffix, layout.TimeIndexSuffix, layout.OffsetIndexSuffix, layout.LogSuffix} {
				file, why := layout.FileName(s.base, suffix), "it comes back with its segment"
				if suffix == layout.LogSuffix {
					why = fmt.Sprintf("offsets %d to %d come back, %s", s.base, s.next-1, count(s.records, "record"))
				}
				if to := filepath.Join(t.target(x), file); s.deleted && x.files[file+layout.DeletedSuffix] && !x.files[file] {
					p.rename(x.dir, to+layout.DeletedSuffix, to, why)
				}
			}
		}
	}
}
