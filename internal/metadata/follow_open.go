package metadata

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

var errFollower = errors.New("the metadata is written by the cluster's controllers")

// Follow opens a copy of the controllers' log. Its image is that of the newest snapshot: which of the later records are
// committed only the leader can tell. What is damaged is dropped, and fetched again.
func Follow(o Options) (*Follower, error) {
	o.setDefaults()
	s := &Store{o: o, dir: logDirOf(o.Dir)}
	s.writing.failed = errFollower
	f := &Follower{Store: s, changes: &touched{}}
	if err := f.open(); err != nil {
		if s.log != nil {
			s.log.Abandon()
		}
		return nil, fmt.Errorf("metadata log in %s: %w", s.dir, err)
	}
	s.snapshots.start(s)
	return f, nil
}

func (f *Follower) open() error {
	if err := f.loadSnapshot(); err != nil {
		return err
	}
	if err := cmp.Or((&loading{f.read, f.Store}).removeLeftovers(), f.openLog()); err != nil {
		return err
	}
	image := f.read.image
	f.image.Store(image)
	f.voters.Store(new(f.read.quorum))
	last, _ := f.log.LatestEpoch()
	f.state.LeaderEpoch = max(f.read.newestEpoch(), last)
	if next := f.folded(); f.log.LogStartOffset() > next || f.log.LogEndOffset() < next || last < image.Epoch {
		return f.log.TruncateFullyAndStartAt(next)
	}
	return nil
}

// loadSnapshot begins anew with the newest snapshot that is whole.
func (f *Follower) loadSnapshot() error {
	for {
		r := newReading(f.o.FS, f.o.Dir, f.o.ClusterID)
		err := r.readState()
		damaged, ok := errors.AsType[*damagedFile](err)
		if !ok {
			f.read = r
			return err
		}
		f.o.Logger.Warn("a snapshot of the metadata is damaged and is removed; the controllers have all that it held", "err", err)
		if err := f.o.FS.Remove(damaged.path); err != nil {
			return err
		}
	}
}

// Install replaces all that is known by the leader's snapshot, which download writes. An error of download is returned as it
// is, and changes nothing.
func (f *Follower) Install(end record.Offset, epoch record.LeaderEpoch, download func(io.WriterAt) error) error {
	id := snapshotID{end, epoch}
	if err := id.create(f.o.FS, f.dir, f.o.Rand, func(file vfs.File) error { return download(file) }); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	before := f.folded()
	if err := f.loadSnapshot(); err != nil {
		return err
	}
	if f.folded() != end || end < before {
		return fmt.Errorf("%w: the controller's snapshot %s is damaged, or older than offset %d", ErrInvalidSnapshot, id, before)
	}
	f.changes.everything(f.Image())
	f.changes.everything(f.read.image)
	if err := f.log.TruncateFullyAndStartAt(end); err != nil {
		return err
	}
	return f.publishLocked()
}
