package undelete

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"path/filepath"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/logscan"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/epoch"
	"github.com/samsalog/samsa/vfs"
)

// partition is a partition's directory, whatever it is called.
type partition struct {
	dir  *directory
	name string
	of   layout.Dir
	// id is the topic id in it; zero: none.
	id record.UUID
	// start is the offset below which a broker serves nothing of it.
	start record.Offset

	// What follows is known after scan.
	files    map[string]bool
	segments []span
	epochs   []epoch.Entry
	// epochsFrom is where the file of leader epochs begins. It follows the log start at once, the checkpoint within a minute.
	epochsFrom record.Offset
}

// span is what the headers of a segment tell.
type span struct {
	base, next record.Offset
	deleted    bool
	// records are all of them, lost those below the start of the partition.
	records, lost int64
	bytes         int64
	// newestMs is the time that retention goes by.
	newestMs int64
}

// everything is the start of a partition whose topic is gone.
const everything = record.Offset(math.MaxInt64)

func (p *partition) path() string  { return filepath.Join(p.dir.path, p.name) }
func (p *partition) number() int32 { return p.of.TopicPartition.Partition }

// scan reads the segments that the partition has once all is back: all of them, or only those that begin below its start.
func (p *partition) scan(ctx context.Context, fsys vfs.FS, all bool) error {
	entries, err := fsys.ReadDir(p.path())
	if err != nil {
		return err
	}
	first := firstBase(entries)
	p.start, p.files = max(p.start, first), map[string]bool{}
	for _, e := range entries {
		p.files[e.Name()] = true
		n, ok := layout.ParseFile(e.Name())
		// Compaction gives its output the base of the first segment that it replaces, so the others lie within a segment (UND-5).
		deleted := n.State == layout.DeletedSuffix && n.Base < first && n.Base >= p.end()
		if !ok || n.Suffix != layout.LogSuffix || n.State != "" && !deleted || !all && n.Base >= p.start {
			continue
		}
		if err := p.segment(ctx, fsys, e, span{base: n.Base, next: n.Base, deleted: deleted}); err != nil {
			return err
		}
	}
	return nil
}

// firstBase is the base offset of the oldest segment that a broker would load.
func firstBase(entries []fs.DirEntry) record.Offset {
	first := everything
	for _, e := range entries {
		if n, ok := layout.ParseFile(e.Name()); ok && n.Suffix == layout.LogSuffix && (n.State == "" || n.State == layout.SwapSuffix) {
			first = min(first, n.Base)
		}
	}
	return first
}

func (p *partition) segment(ctx context.Context, fsys vfs.FS, e fs.DirEntry, s span) error {
	info, err := e.Info()
	if err != nil {
		return err
	}
	err = walk(ctx, fsys, filepath.Join(p.path(), e.Name()), func(r *logscan.Reader) (bool, error) {
		if !r.NextHeader() {
			return false, nil
		}
		h := r.Header()
		s.add(h, p.start)
		if h.LeaderEpoch > p.epoch() {
			p.epochs = append(p.epochs, epoch.Entry{Epoch: h.LeaderEpoch, StartOffset: h.BaseOffset})
		}
		r.Skip()
		return true, nil
	})
	if s.bytes = info.Size(); s.newestMs <= 0 {
		s.newestMs = info.ModTime().UnixMilli()
	}
	p.segments = append(p.segments, s)
	return err
}

func (s *span) add(h *record.Header, start record.Offset) {
	n := int64(h.Count)
	if n < 0 { // a compressed message set tells its last offset only
		n = int64(h.NextOffset() - s.next)
	}
	if !h.IsControl() {
		s.records += n
		s.lost += max(0, n-max(0, int64(h.NextOffset()-start)))
	}
	s.next, s.newestMs = h.NextOffset(), max(s.newestMs, h.MaxTimestamp)
}

func (s span) around(o record.Offset) bool { return s.base < o && o < s.next }

// total is all segments as one.
func (p *partition) total() (sum span) {
	for _, s := range p.segments {
		sum.records, sum.lost, sum.bytes, sum.deleted = sum.records+s.records, sum.lost+s.lost, sum.bytes+s.bytes, sum.deleted || s.deleted
	}
	return sum
}

func (p *partition) end() record.Offset {
	if len(p.segments) == 0 {
		return 0
	}
	return p.segments[len(p.segments)-1].next
}

func (p *partition) epoch() record.LeaderEpoch {
	if len(p.epochs) == 0 {
		return record.NoLeaderEpoch
	}
	return p.epochs[len(p.epochs)-1].Epoch
}

// behindHoles is the base of the last segment before which offsets are missing, or 0.
func (p *partition) behindHoles() record.Offset {
	for i := len(p.segments) - 1; i > 0; i-- {
		if p.segments[i].base > p.segments[i-1].next {
			return p.segments[i].base
		}
	}
	return 0
}

// walk calls step as long as that has more to read. Bytes that are no batch end it without an error: they are for verify.
func walk(ctx context.Context, fsys vfs.FS, path string, step func(*logscan.Reader) (more bool, err error)) error {
	f, err := logscan.Open(fsys, path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	r := logscan.NewReader(f, 0, f.SizeInBytes)
	defer r.Close()
	for more := true; more && ctx.Err() == nil; {
		if more, err = step(r); err != nil {
			return err
		}
	}
	if err := r.Err(); err != nil && !errors.Is(err, record.ErrCorruptBatch) {
		return err
	}
	return ctx.Err()
}
