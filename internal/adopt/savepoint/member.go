package savepoint

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// ErrMember is a rollback that would take from a node what other nodes count on.
var ErrMember = errors.New("the node has run in a larger cluster since the savepoint, and the others count on what it has acknowledged")

// checkAlone guards SAV-7. Metadata that cannot be read is no obstacle, since an interrupted rollback leaves such. The marker
// that comes back then has an epoch of the past, which no controller takes for an orderly stop.
func (m *manifest) checkAlone(fsys vfs.FS) error {
	var saved int64
	for _, l := range m.lines {
		if l.Kind == "log" && l.Path == layout.MetadataDir {
			saved = l.End
		}
	}
	for _, dir := range m.head.Dirs {
		if joinedSince(fsys, dir, saved) {
			return fmt.Errorf("%s: %w", dir, ErrMember)
		}
	}
	return nil
}

// joinedSince reports whether the metadata log in dir shows its node in a larger cluster from an offset on.
func joinedSince(fsys vfs.FS, dir string, offset int64) bool {
	meta, err := checkpoint.ReadMetaProperties(fsys, filepath.Join(dir, layout.MetaPropertiesFile))
	if err != nil {
		return false
	}
	found, err := metadata.Look(fsys, dir, meta.ClusterID)
	if err != nil || !found.Shared(meta.NodeID) {
		return false
	}
	if b := found.Image.Brokers[meta.NodeID]; b != nil {
		return b.Epoch >= offset // the offset of its registration
	}
	return int64(found.EndOffset) > offset
}
