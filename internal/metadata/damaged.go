package metadata

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
)

// damagedFile is a file beside the log that cannot be read, and that the log may make up for.
type damagedFile struct {
	path string
	err  error
	// needs is the offset up to which the log has to reach for that.
	needs record.Offset
}

func (d *damagedFile) Error() string { return d.err.Error() }

// damagedSnapshot makes a *damagedFile of an error that says that the snapshot at path is cut or spoilt.
func damagedSnapshot(path string, needs record.Offset, err error) error {
	if errors.Is(err, ErrInvalidSnapshot) {
		return &damagedFile{path, err, needs}
	}
	return err
}

// all reads the directory. It begins anew without each snapshot that is damaged; that counts only if the others and the log
// tell all that it told.
func (r *reading) all() error {
	fresh := *r
	err := r.once()
	for d := new(damagedFile); errors.As(err, &d); err = r.once() {
		fresh.damaged = append(fresh.damaged, d)
		*r = fresh
		r.image = emptyImage(fresh.image.ClusterID)
	}
	for _, d := range r.damaged {
		if err != nil || !r.tells(d.needs) {
			return errors.Join(d.err, err)
		}
	}
	return err
}

// tells reports whether what was read has the records of formatting, and all others below an offset.
func (r *reading) tells(end record.Offset) bool {
	img, err := r.replay.image()
	return err == nil && img.MetadataVersion() != 0 && img.Offset+1 >= end
}

func (r *reading) isDamaged(path string) bool {
	return slices.ContainsFunc(r.damaged, func(d *damagedFile) bool { return d.path == path })
}

// removeDamaged tells of the files that were done without, and removes the snapshots: Apache Kafka does not start on them.
func (l *loading) removeDamaged() error {
	logger := l.s.o.Logger
	if l.stateDamaged {
		logger.Warn("quorum-state is damaged and is written anew; leader epoch and voters are taken from the metadata log", "file", filepath.Join(l.logDir, layout.QuorumStateFile))
	}
	for _, d := range l.damaged {
		logger.Warn("a snapshot of the metadata is damaged and is removed; the metadata log has all that it held", "err", d.err)
		if err := l.fs.Remove(d.path); err != nil {
			return err
		}
	}
	return nil
}
