package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// Format prepares the directories of a node for a cluster, and returns those that were not yet. It is safe to repeat, and adds
// new directories to a node that has others. f has the cluster's id and what it begins with; the rest comes from o.
func Format(o Options, f metadata.FormatOptions) (formatted []string, err error) {
	n, warnings, err := newNode(o)
	o.warn(warnings)
	if err != nil {
		return nil, err
	}
	for _, dir := range n.allDirs() {
		switch meta, err := checkpoint.ReadMetaProperties(n.fs, filepath.Join(dir, layout.MetaPropertiesFile)); {
		case errors.Is(err, fs.ErrNotExist):
			if empty, err := n.isEmpty(dir); !empty {
				return nil, cmp.Or(err, fmt.Errorf("%s is not empty, and has no %s", dir, layout.MetaPropertiesFile))
			}
			formatted = append(formatted, dir)
		case err != nil:
			return nil, err
		case meta.ClusterID != f.ClusterID || meta.NodeID != n.nodeID():
			return nil, fmt.Errorf("%s belongs to node %d of cluster %s, not to node %d of %s", dir, meta.NodeID, meta.ClusterID, n.nodeID(), f.ClusterID)
		}
	}
	if len(formatted) == 0 {
		return nil, nil
	}
	f.Dirs, f.NodeID, f.Controller, f.BrokerOnly = formatted, n.nodeID(), n.controllerAddress(), true
	if !n.isMember() && slices.Contains(formatted, n.metadataDir()) {
		if len(formatted) < len(n.allDirs()) {
			return nil, fmt.Errorf("%s: %w, and new metadata would not know the partitions in the others", n.metadataDir(), ErrNoMetadata)
		}
		f.MetadataDir, f.BrokerOnly = n.metadataDir(), false
	}
	return formatted, metadata.Format(n.fs, f)
}

// isEmpty tells whether a directory holds nothing, or is not there.
func (n *Node) isEmpty(dir string) (bool, error) {
	entries, err := n.fs.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("log directory %s: %w", dir, err)
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }), nil
}
