package cli

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/adopt"
	"github.com/samsalog/samsa/internal/adopt/undelete"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// knownCluster is what the metadata log beside some partitions says.
type knownCluster struct {
	image *metadata.Image
	// node is whose the directory is; checkpoint.NoNodeID if its meta.properties does not tell.
	node   int32
	voters map[int32]record.UUID
}

// lookAround reads the metadata log in a log directory; nil when there is none, as in one of several directories of a node, of a
// broker that is no controller, or of a ZooKeeper cluster.
func lookAround(fsys vfs.FS, dir string) (*knownCluster, error) {
	if _, err := fsys.Stat(filepath.Join(dir, layout.MetadataDir)); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	meta, err := verify.ReadMeta(fsys, dir)
	if err != nil { // "samsa verify" tells; the log says what it says
		meta = checkpoint.MetaProperties{NodeID: checkpoint.NoNodeID}
	}
	found, err := metadata.Look(fsys, dir, meta.ClusterID)
	if err != nil {
		return nil, err
	}
	return &knownCluster{image: found.Image, node: meta.NodeID, voters: found.VoterDirectories}, nil
}

// topic is the settings of a topic as far as metadata and a properties file (nil: none) tell; ok: there is such a topic.
func (k *knownCluster) topic(static *config.Static, name string) (c storage.Config, partitions int, ok bool) {
	t := k.image.Topics.ByName(name)
	if t == nil {
		return storage.Config{}, 0, false
	}
	l := config.Layers{Static: static, NodeID: k.node, Cluster: k.image.Config(metadata.ConfigResource{Type: metadata.BrokerResource}),
		Broker: k.image.Config(metadata.ConfigResource{Type: metadata.BrokerResource, Name: strconv.Itoa(int(k.node))})}
	return l.TopicConfig(k.image.Config(metadata.ConfigResource{Type: metadata.TopicResource, Name: name})), len(t.Partitions), true
}

// forRepair tells the repair of a directory what the metadata log says.
func (k *knownCluster) forRepair() *verify.Metadata {
	m := adopt.Known(k.image)
	m.Voters = k.voters
	for i := range m.Topics {
		c, _, _ := k.topic(nil, m.Topics[i].Name)
		m.Topics[i].Compacted = c.CleanupCompact
	}
	return m
}

// besides asks the metadata log that lies beside what is looked at: in a log directory, around a partition's directory, or in one of
// the other log directories that are named.
func besides(ctx context.Context, path string, others []string) func() (*verify.Metadata, error) {
	around := filepath.Dir(filepath.Clean(path))
	if abs, err := filepath.Abs(path); err == nil {
		around = filepath.Dir(abs)
	}
	for _, dir := range append([]string{path, around}, others...) {
		if _, err := os.Stat(filepath.Join(dir, layout.MetadataDir)); err == nil {
			return asking(ctx, dir)
		}
	}
	return nil
}

// asking reads the metadata log of a log directory whenever it is asked.
func asking(ctx context.Context, dir string) func() (*verify.Metadata, error) {
	return func() (*verify.Metadata, error) {
		k, err := lookAround(vfs.NewOS(), dir)
		if k == nil || err != nil {
			return nil, err
		}
		m := k.forRepair()
		m.Removed, err = undelete.Removed(ctx, vfs.NewOS(), dir, k.image)
		return m, err
	}
}
