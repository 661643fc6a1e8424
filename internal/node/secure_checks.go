package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/secured"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// allDirs are the log directories and that of the metadata.
func (n *Node) allDirs() []string {
	dirs := append([]string{n.metadataDir()}, n.layers(nil).LogDirs()...)
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// holds tells whether the directory of the metadata has an entry.
func (n *Node) holds(name string) bool {
	_, err := n.fs.Stat(filepath.Join(n.metadataDir(), name))
	return err == nil
}

// checkDirs refuses to secure a part of a node. A second metadata log would keep the whole from starting.
func (n *Node) checkDirs(all bool) error {
	// Some Kafkas put a bootstrap checkpoint into every directory.
	unused := n.holds(layout.BootstrapFile) && !n.holds(layout.RecoveryPointFile)
	if n.holds(layout.MetaPropertiesFile) && !n.holds(layout.MetadataDir) && !unused {
		return fmt.Errorf("%s: %w; name all directories of the node, first the one with %s", n.metadataDir(), ErrNoMetadata, layout.MetadataDir)
	}
	if !all {
		return nil
	}
	image := n.storedImage()
	if image == nil || image.Brokers[n.nodeID()] == nil {
		return nil
	}
	known, dirs := image.Brokers[n.nodeID()].LogDirs, n.layers(nil).LogDirs()
	foreign := slices.ContainsFunc(dirs, func(dir string) bool {
		meta, err := checkpoint.ReadMetaProperties(n.fs, filepath.Join(dir, layout.MetaPropertiesFile))
		return err != nil || !slices.Contains(known, meta.DirectoryID)
	})
	if len(known) > 0 && (foreign || len(dirs) < len(known)) {
		return fmt.Errorf(`these are not the log directories that the node last ran with (%d): name all of those, or add --tls --user NAME to its "samsa serve"`, len(known))
	}
	return nil
}

// warnOfDoors tells where the settings undo what securing the directory was for.
func (n *Node) warnOfDoors(context.Context) error {
	l := n.layers(nil)
	if secured.Find(n.fs, n.allDirs()) == "" {
		return nil
	}
	machine, err := os.Hostname()
	if err != nil {
		machine = "localhost"
	}
	ls, err := l.Listeners(machine)
	for _, d := range n.doors {
		if d.keys == nil {
			n.log.Warn("the directory is secured, but the settings name a listener without TLS", "listener", d.Name, "protocol", d.Protocol)
			continue
		}
		for _, e := range ls.Advertised {
			fits := func(c tls.Certificate) bool { return c.Leaf.VerifyHostname(e.Host) == nil }
			if e.Name == d.Name && !slices.ContainsFunc(d.keys.Config().Certificates, fits) {
				n.log.Warn("clients will refuse the certificate: it lacks the advertised host", "listener", d.Name, "add_with", "samsa secure DIR --host "+e.Host)
			}
		}
	}
	return err
}
