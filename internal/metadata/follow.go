package metadata

import (
	"fmt"
	"path/filepath"
	"reflect"
	"sync"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
)

// Follower is a Store whose records come from the leader of a controller quorum. One goroutine feeds it.
type Follower struct {
	*Store
	state quorumState

	// mu guards what follows, and is held while publishers run.
	mu   sync.Mutex
	read *reading
	// changes are folded and not yet published; lastMs is the time of the last batch.
	changes *touched
	lastMs  int64
	held    bool
}

// Position is how far a Follower is.
type Position struct {
	// End is the log end offset, LastEpoch the epoch of the record before it, and Committed the first offset that is not folded.
	End, Committed record.Offset
	LastEpoch      record.LeaderEpoch
	// LeaderEpoch is the newest that was heard of.
	LeaderEpoch record.LeaderEpoch
}

// Position tells what to fetch next.
func (f *Follower) Position() Position {
	f.mu.Lock()
	defer f.mu.Unlock()
	last, _ := f.log.LatestEpoch()
	return Position{End: f.log.LogEndOffset(), Committed: f.folded(), LastEpoch: max(last, f.read.image.Epoch, 0), LeaderEpoch: f.state.LeaderEpoch}
}

func (f *Follower) folded() record.Offset { return f.read.replay.fold.img.Offset + 1 }

// Voters are the controllers, as far as the published records name them.
func (f *Follower) Voters() []int32 { return f.voters.Load().voterIDs(nil) }

// Elected notes who leads, before any of its records is appended (META-8). An older epoch is ignored.
func (f *Follower) Elected(leader int32, epoch record.LeaderEpoch) error {
	next := quorumState{LeaderID: leader, LeaderEpoch: epoch, VotedID: -1, DataVersion: f.KRaftVersion(), CurrentVoters: f.Voters()}
	if epoch < f.state.LeaderEpoch || reflect.DeepEqual(next, f.state) {
		return nil
	}
	if err := writeQuorumState(f.o.FS, filepath.Join(f.dir, layout.QuorumStateFile), &next); err != nil {
		return err
	}
	f.state = next
	return nil
}

// Diverged cuts what the leader does not have: its records of epoch end at end.
func (f *Follower) Diverged(epoch record.LeaderEpoch, end record.Offset) error {
	if _, own := f.log.EndOffsetForEpoch(epoch); own >= 0 {
		end = min(end, own)
	}
	if committed := f.Position().Committed; end < committed {
		return fmt.Errorf("%w: the controller's log parts from this copy at offset %d, though %d records were committed (META-9)", ErrDamaged, end, committed)
	}
	return f.log.TruncateTo(end)
}

// Replicate appends the leader's batches, and publishes what lies below its high watermark (META-9).
func (f *Follower) Replicate(batches []byte, highWatermark record.Offset) error {
	if _, err := f.log.Append(batches, storage.AppendOptions{Origin: storage.Replication, LeaderEpoch: f.state.LeaderEpoch}); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.read.replay.fold.touched = f.changes
	for committed := f.log.SetHighWatermark(highWatermark); f.folded() < committed; {
		if err := f.foldNext(); err != nil {
			return err
		}
	}
	return f.publishLocked()
}

func (f *Follower) foldNext() error {
	from := f.folded()
	info, err := f.log.Read(from, storage.HighWatermark, 1<<20, true)
	if err != nil {
		return err
	}
	defer info.Region.Release()
	buf := make([]byte, info.Region.Length)
	if err := info.Region.ReadInto(buf); err != nil {
		return err
	}
	for batches := record.NewScanner(buf); batches.Next() && batches.Batch().BaseOffset() == f.folded(); {
		if err := f.read.batch(batches.Batch()); err != nil {
			return err
		}
		f.lastMs = batches.Batch().Header().MaxTimestamp
	}
	if f.folded() == from {
		return fmt.Errorf("%w: no batch begins at offset %d", ErrGap, from)
	}
	return nil
}

// publishLocked makes the folded records visible, unless they end within a transaction (META-3).
func (f *Follower) publishLocked() error {
	if f.held || f.read.replay.before != nil || f.folded() == f.Image().Offset+1 {
		return nil
	}
	image, err := f.read.replay.image()
	if err != nil {
		return err
	}
	if err := checkFeatures(image.Features); err != nil {
		return err
	}
	f.voters.Store(new(f.read.quorum))
	f.writing.Lock()
	f.queueLocked(publication{image: image, touched: f.changes, appendedMs: f.lastMs}, int(f.read.written))
	f.writing.Unlock()
	f.changes, f.read.written = &touched{}, 0
	f.synced.Store(int64(image.Offset)) // the controllers have it on their disks
	f.publish()
	return nil
}

// Hold keeps the image as it is until Resume, for a node that opens its partitions by it and then subscribes.
func (f *Follower) Hold() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held = true
}

// Resume publishes what has come since Hold.
func (f *Follower) Resume() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held = false
	return f.publishLocked()
}
