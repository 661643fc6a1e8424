package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/cleaner"
	"github.com/samsalog/samsa/storage/logdir"
)

// openDirectories formats empty directories and takes the lock of each.
func (n *Node) openDirectories(context.Context) error {
	n.warnOfLowLimit()
	l := n.layers(nil)
	dirs, metadataDir := l.LogDirs(), n.metadataDir()
	if err := n.formatIfEmpty(dirs, metadataDir, l.NodeID); err != nil {
		return err
	}
	retention, ballast := l.Duration("log.retention.check.interval.ms"), ballastBytes
	if n.readOnly {
		retention, ballast = 0, 0
	}
	m, err := logdir.Open(logdir.Options{
		FS: n.fs, Now: n.now, Dirs: dirs, MetadataDir: metadataDir,
		RecoveryThreads:        n.recoveryThreads(l),
		RetentionCheckInterval: retention,
		FlushCheckInterval:     l.Duration("log.flush.scheduler.interval.ms"),
		RecoveryPointInterval:  l.Duration("log.flush.offset.checkpoint.interval.ms"),
		LogStartInterval:       l.Duration("log.flush.start.offset.checkpoint.interval.ms"),
		HighWatermarkInterval:  l.Duration("replica.high.watermark.checkpoint.interval.ms"),
		InitialDelay:           l.Duration("log.initial.task.delay.ms"),
		ProducerExpiry:         n.producerExpiry,
		BrokerEpoch:            n.epoch.Load,
		TopicID:                n.topicID,
		Cleaner:                n.cleaner(),
		MaxOpenFiles:           n.descriptors().files,
		ReserveBytes:           func() int64 { return l.Int64("samsa.log.dir.reserve.bytes") },
		SpaceCheckInterval:     spaceCheckInterval,
		BallastBytes:           ballast,
		Cordoned:               n.cordoned,
		OnRoom:                 n.roomAgain,
		MoveThreads:            moveThreads(l),
		MoveBytesPerSecond:     n.moveRate,
		OnMoved:                func(tp record.TopicPartition) { n.replicas.Moved(tp, n.store.Image) },
		Observe:                n.observeDirs,
		OnDirFailure:           n.dirFailed,
	})
	if errors.Is(err, logdir.ErrZooKeeper) {
		return fmt.Errorf("%w: %w", ErrNoMetadata, err)
	}
	if err != nil {
		return err
	}
	n.dirs = m
	n.opened.Store(m)
	n.undos = append(n.undos, func() { _ = m.Close() })
	return nil
}

// formatIfEmpty formats the directories if none of them holds anything yet. A directory that is empty among
// formatted ones is left to be refused: it may be a disk that was not mounted.
func (n *Node) formatIfEmpty(dirs []string, metadataDir string, node int32) error {
	for _, d := range dirs {
		if empty, err := n.isEmpty(d); !empty {
			return err
		}
	}
	if n.isMember() {
		return fmt.Errorf("%s: %w", strings.Join(dirs, ", "), ErrNotJoined)
	}
	id, err := record.NewUUID(rand.Reader)
	if err != nil {
		return err
	}
	err = metadata.Format(n.fs, metadata.FormatOptions{
		Dirs: dirs, MetadataDir: metadataDir, ClusterID: id.String(), NodeID: node, Controller: n.controllerAddress(),
	})
	if err != nil {
		return err
	}
	n.log.Info("formatted new log directories", "dirs", dirs, "cluster_id", id.String())
	return nil
}

// cleaner returns where compaction gets its settings from, as they are now; nil if it is turned off.
func (n *Node) cleaner() func() cleaner.Settings {
	if !n.layers(nil).Bool("log.cleaner.enable") {
		return nil
	}
	return func() cleaner.Settings {
		l := n.current()
		return cleaner.Settings{
			Threads:             l.Int("log.cleaner.threads"),
			DedupeBufferBytes:   l.Int64("log.cleaner.dedupe.buffer.size"),
			LoadFactor:          l.Float("log.cleaner.io.buffer.load.factor"),
			IOBufferBytes:       l.Int("log.cleaner.io.buffer.size"),
			IOMaxBytesPerSecond: l.Float("log.cleaner.io.max.bytes.per.second"),
			Backoff:             l.Duration("log.cleaner.backoff.ms"),
		}
	}
}

// cordoned tells whether a directory is to get no new partitions (KIP-1066).
func (n *Node) cordoned(dir string) bool {
	if !n.isMember() || n.epoch.Load() < 0 {
		return false
	}
	return slices.ContainsFunc(n.current().List("cordoned.log.dirs"), func(d string) bool { return d == "*" || filepath.Clean(d) == filepath.Clean(dir) })
}

// moveThreads is how many logs are moved between directories at a time; 0: as many as there are directories.
func moveThreads(l config.Layers) int {
	if !l.Has("num.replica.alter.log.dirs.threads") {
		return 0
	}
	return l.Int("num.replica.alter.log.dirs.threads")
}

// moveRate is how many bytes a second moves between directories may copy; 0: no limit.
func (n *Node) moveRate() int64 {
	l := n.current()
	if !l.Has("replica.alter.log.dirs.io.max.bytes.per.second") {
		return 0
	}
	return l.Int64("replica.alter.log.dirs.io.max.bytes.per.second")
}

// observeDirs turns what happens to the log directories into log lines.
func (n *Node) observeDirs(e logdir.Event) {
	switch e.Kind {
	case logdir.Loading, logdir.Loaded:
		if e.Count > 0 { // a new directory has not been closed in order either, and that is nothing to tell
			n.log.Info(e.String())
		}
	case logdir.DirFull, logdir.NoDescriptors, logdir.PartitionFailed, logdir.TaskFailed, logdir.CheckpointUnreadable:
		n.log.Warn(e.String())
	case logdir.LogEvent:
		n.observeLog(*e.Log)
	default:
		n.log.Info(e.String())
	}
}

// dirFailed reports a directory that went offline. Its partitions answer KAFKA_STORAGE_ERROR from now on; the
// broker cannot go on without its metadata, nor when no directory is left (LogDirFailureHandler).
func (n *Node) dirFailed(id record.UUID, dir string, err error) {
	n.log.Error("log directory failed and is offline until the next start; its partitions answer KAFKA_STORAGE_ERROR, others go on", "dir", dir, "directory_id", id.String(), "err", err)
	switch {
	case dir == n.metadataDir():
		n.fail(fmt.Errorf("the log directory with the cluster's metadata failed: %s: %w", dir, err))
	case n.allOffline():
		n.fail(fmt.Errorf("all log directories have failed, the last one is %s: %w", dir, err))
	}
}

// allOffline reports whether no directory is left. While they are being opened, logdir.Open decides that itself.
func (n *Node) allOffline() bool {
	m := n.opened.Load()
	return m != nil && !slices.ContainsFunc(m.Dirs(), func(d logdir.DirInfo) bool { return d.Err == nil })
}
