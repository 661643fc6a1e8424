package node

import (
	"context"
	"path/filepath"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/secured"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// Check fails where Start would for its settings, the keys and users that they name, or the directory's ACLs. It writes
// nothing and takes no lock.
func Check(ctx context.Context, o Options) error {
	n, warnings, err := newNode(o)
	o.warn(warnings)
	if err != nil {
		return err
	}
	if o.Securing {
		if _, err := n.securedHost(); err != nil || secured.Find(n.fs, []string{n.metadataDir()}) == "" {
			return err // there are no keys to try yet
		}
	}
	return n.run(ctx, n.authorize, n.openDoors, n.warnOfDoors, n.guardConsole, n.checkACLs, n.checkWays)
}

// checkACLs leaves what else is wrong with the directory to the start.
func (n *Node) checkACLs(context.Context) error {
	if image := n.storedImage(); image != nil {
		return n.acceptACLs(image)
	}
	return nil
}

// storedImage reads the metadata without a lock or a write; nil if there is none to be read.
func (n *Node) storedImage() *metadata.Image {
	if meta, err := checkpoint.ReadMetaProperties(n.fs, filepath.Join(n.metadataDir(), layout.MetaPropertiesFile)); err == nil {
		if found, err := metadata.Look(n.fs, n.metadataDir(), meta.ClusterID); err == nil && !found.New {
			return found.Image
		}
	}
	return nil
}
