package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/samsalog/samsa/internal/adopt/fromlogs"
	"github.com/samsalog/samsa/internal/adopt/solo"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
	"github.com/samsalog/samsa/vfs/overlay"
)

// readOnlyProperties are settings that a read-only broker has whatever the configuration says: nothing is forgotten
// because time has passed since the directories were written.
func readOnlyProperties() map[string]string {
	const never = "2147483647"
	return map[string]string{
		"auto.create.topics.enable":      "false",
		"log.cleaner.enable":             "false",
		"offsets.retention.minutes":      never,
		"transactional.id.expiration.ms": never,
		"samsa.log.dir.reserve.bytes":    "0",
		"samsa.scrub.interval.ms":        "0",
	}
}

// asFound sets node.id and metadata.log.dir as the directories have them.
func (o *Options) asFound(props map[string]string) error {
	fsys := o.FS
	for dir := range strings.SplitSeq(cmp.Or(props["log.dirs"], props["log.dir"]), ",") {
		dir = strings.TrimSpace(dir)
		info, err := fsys.Stat(dir)
		if err == nil && !info.IsDir() {
			err = syscall.ENOTDIR
		}
		if err != nil {
			return fmt.Errorf("log directory %s, which is to be served read-only: %w", dir, err)
		}
		meta, err := checkpoint.ReadMetaProperties(fsys, filepath.Join(dir, layout.MetaPropertiesFile))
		if err == nil && meta.NodeID != checkpoint.NoNodeID {
			delete(props, "broker.id")
			props["node.id"] = nodeName(meta.NodeID)
		}
		if _, err := fsys.Stat(filepath.Join(dir, layout.MetadataDir)); err == nil {
			props["metadata.log.dir"] = dir
		}
	}
	return nil
}

// watchInterval is how soon it is noticed that another broker has begun to work on a directory that is served read-only.
const watchInterval = time.Second

// openOverlay puts a scratch directory over the directories: from here on n.fs is the overlay.
func (n *Node) openOverlay(context.Context) error {
	if !n.readOnly {
		return nil
	}
	scratch, scratchFS, temporary := n.scratch, n.fs, n.scratch == ""
	if temporary {
		var err error
		if scratch, err = os.MkdirTemp("", "samsa-read-only-"); err != nil {
			return fmt.Errorf("no scratch directory to serve read-only with: %w", err)
		}
		scratchFS = vfs.NewOS()
	}
	drop := func() error {
		if temporary {
			return os.RemoveAll(scratch)
		}
		return nil
	}
	roots := n.layers(nil).LogDirs()
	if m := n.metadataDir(); m != roots[0] {
		roots = append(roots[:len(roots):len(roots)], m)
	}
	over, err := overlay.Open(overlay.Options{Base: n.fs, Scratch: scratchFS, Dir: scratch, Roots: roots})
	if err != nil {
		return errors.Join(err, drop())
	}
	ctx, stop := context.WithCancel(context.Background())
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		n.watch(ctx, over)
	}()
	n.release = func() error {
		stop()
		<-watching
		return errors.Join(over.Close(), drop())
	}
	n.undos = append(n.undos, func() { _ = n.release() })
	n.fs = over
	n.log.Info("serving read-only: what has to be written goes to a scratch directory", "scratch", over.Dir(), "removed_at_stop", temporary)
	return nil
}

// watch stops the broker when another one begins to change what it reads.
func (n *Node) watch(ctx context.Context, over *overlay.FS) {
	ticks := time.NewTicker(watchInterval)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
			if err := over.Disturbed(); err != nil {
				n.fail(fmt.Errorf("what is served read-only is being changed: %w", err))
				return
			}
		}
	}
}

// convert makes what is served read-only something that a single node can serve: in the scratch directory it does what
// adopt --solo and adopt --from-logs do on disk.
func (n *Node) convert(ctx context.Context) error {
	if !n.readOnly {
		return nil
	}
	dirs := n.layers(nil).LogDirs()
	plan, err := solo.Make(ctx, solo.Options{FS: n.fs, Dirs: dirs, MetadataDir: n.metadataDir(), Controller: n.controllerAddress()})
	switch {
	case errors.Is(err, solo.ErrAlone):
		return nil
	case errors.Is(err, solo.ErrNoMetadata):
		return n.convertLogs(ctx, dirs)
	case errors.Is(err, metadata.ErrDamaged), errors.Is(err, metadata.ErrGap), errors.Is(err, metadata.ErrInvalidSnapshot):
		n.log.Warn("the metadata log cannot be read; metadata is made of what the partitions tell", "err", err)
		if err := n.fs.RemoveAll(filepath.Join(n.metadataDir(), layout.MetadataDir)); err != nil {
			return err
		}
		return n.convertLogs(ctx, dirs)
	case err != nil:
		return err
	}
	n.log.Info("the directory belongs to a larger cluster: what is not here is empty or missing", "voters", nodes(plan.Voters), "brokers", nodes(plan.Brokers),
		"whole", len(plan.Whole), "behind", len(plan.Behind), "empty", len(plan.Empty), "missing_topics", plan.Removed)
	return plan.Apply()
}

// convertLogs makes metadata for directories that have none. One that was formatted and holds no partition needs none.
func (n *Node) convertLogs(ctx context.Context, dirs []string) error {
	plan, err := fromlogs.Make(ctx, fromlogs.Options{
		FS: n.fs, Dirs: dirs, MetadataDir: n.metadataDir(), NodeID: checkpoint.NoNodeID, Controller: n.controllerAddress(), Retention: -1,
	})
	switch {
	case errors.Is(err, fromlogs.ErrHasMetadata):
		return nil // formatted and never started
	case err != nil:
		return fmt.Errorf("metadata of what the partitions tell: %w", err)
	case n.authorizer != nil && n.authorizer.Policy.AllowIfNoACL:
		return errors.New("the ACLs are lost with the cluster metadata, so allow.everyone.if.no.acl.found=true would let everybody read everything: set it to false and read as a super user")
	}
	n.log.Info("the directory has no cluster metadata: it is made of what the partitions tell", "topics", len(plan.Topics))
	for _, note := range plan.Notes {
		n.log.Info("made of what the partitions tell: " + note)
	}
	return plan.Apply()
}
