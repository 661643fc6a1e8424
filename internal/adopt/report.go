package adopt

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/samsalog/samsa/internal/adopt/undelete"
	"github.com/samsalog/samsa/vfs"
)

// Options say what to look at.
type Options struct {
	// FS is the file system; nil stands for the host's.
	FS vfs.FS
	// Dirs are all log directories of one node.
	Dirs []string
	// MetadataDir is where the metadata log is, which may be none of Dirs; "": in the one of Dirs that has it.
	MetadataDir string
	// Check, unless nil, asks the broker whether its settings and keys would do for the directories and their ACLs.
	Check func(metadataDir string) error
	// BrokerOnly: they are to be served with process.roles=broker.
	BrokerOnly bool
	// Locked: the caller holds the locks, so no broker does.
	Locked bool
	// Now is the clock; nil stands for time.Now.
	Now func() time.Time
}

// Report is what Look has seen. Times are milliseconds since the epoch, sizes bytes, -1 stands for unknown.
type Report struct {
	Directories []*Directory `json:"directories"`
	// Era is kraft, zookeeper, or none for directories without meta.properties.
	Era       string `json:"era"`
	ClusterID string `json:"clusterId"`
	NodeID    int32  `json:"nodeId"`
	Writer    Writer `json:"writer"`
	// Member: other nodes vote or hold replicas.
	Member bool `json:"member"`
	// Metadata is nil where there is no metadata log.
	Metadata *Metadata `json:"metadata"`
	Topics   []*Topic  `json:"topics"`
	// Aside are partition directories that belong to no partition: deleted, stray, future, or unknown to the metadata.
	Aside        []Aside       `json:"aside"`
	Groups       []*Group      `json:"groups"`
	Transactions []Transaction `json:"transactions"`
	// Deleted are records that were deleted and can still be had.
	Deleted []undelete.Remains `json:"deleted"`
	// Unread is what could not be read.
	Unread []string `json:"unread"`
	Serve  Verdict  `json:"serve"`
}

// Writer is who has written the directories last, as far as it shows.
type Writer struct {
	// Program is kafka, samsa, or unknown.
	Program string `json:"program"`
	// Version is a range of releases such as 4.4; "": not known.
	Version string `json:"version"`
	// Evidence says where that comes from.
	Evidence []string `json:"evidence"`
}

// Verdict says what serve would do.
type Verdict struct {
	Takes bool `json:"takes"`
	// Refusals are the reasons against it; Notes what somebody who serves should know.
	Refusals []string `json:"refusals"`
	Notes    []string `json:"notes"`
	// Changes are what would become different on disk, Stays what would not.
	Changes []string `json:"changes"`
	Stays   []string `json:"stays"`
}

// ErrNothing: no directory was named.
var ErrNothing = errors.New("no log directory")

// looker is a Report on its way.
type looker struct {
	Options
	r *Report
	// partitions are those found on disk, by name of topic and partition.
	partitions map[string][]*Partition
	// apart: the last of Dirs is the metadata log's alone.
	apart bool
}

// Look looks at directories and changes nothing (ADO-1). The error is about what kept it from looking at all.
func Look(ctx context.Context, o Options) (*Report, error) {
	if o.FS == nil {
		o.FS = vfs.NewOS()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if len(o.Dirs) == 0 {
		return nil, ErrNothing
	}
	apart := false
	if o.MetadataDir != "" && !slices.Contains(o.Dirs, o.MetadataDir) { // a directory of its own
		o.Dirs, apart = append(slices.Clone(o.Dirs), o.MetadataDir), true
	}
	l := &looker{Options: o, apart: apart, r: &Report{NodeID: -1}, partitions: map[string][]*Partition{}}
	for _, step := range []func(context.Context) error{l.directories, l.metadata, l.topics, l.groups, l.transactions, l.deleted} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	l.writer()
	l.verdict()
	return l.r, nil
}

func (l *looker) deleted(ctx context.Context) (err error) {
	if l.r.Deleted, err = undelete.Find(ctx, undelete.Options{FS: l.FS, Dirs: l.Dirs}); err != nil {
		l.unread(err)
	}
	return ctx.Err()
}

// unread notes what could not be read (ADO-3).
func (l *looker) unread(err error) { l.r.Unread = append(l.r.Unread, err.Error()) }
