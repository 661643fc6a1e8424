package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/adopt/undelete"
	"github.com/samsalog/samsa/internal/samedir"
	"github.com/samsalog/samsa/vfs"
)

// runUndelete brings back what the log directories still hold of a topic.
func (f *repairFlags) runUndelete(cmd *cobra.Command, args []string) error {
	switch {
	case f.undelete == "":
		return usagef("--undelete needs the name of a topic")
	case f.undo != "" || f.free != "" || f.aside != "" || f.options.Leftovers:
		return usagef("--undelete does nothing else: leave out --undo, --free, --aside and --leftovers")
	}
	u := undelete.Options{FS: vfs.NewOS(), Now: time.Now()}
	u.Dirs = samedir.Once(u.FS, slices.Concat(logDirsOf(args), f.logDirs, []string{f.metadata})...)
	o := repair.Options{Dir: samedir.AsIn(u.FS, u.Dirs, f.metadataDir(u.Dirs[0], u.Dirs)), Others: u.Dirs}
	o.Script = func(ctx context.Context) ([]repair.Change, error) { return undelete.Plan(ctx, u, f.undelete) }
	plan, err := repair.MakePlan(cmd.Context(), o)
	if err != nil {
		return hintUndelete(cmd.Context(), u, err)
	}
	if len(plan.Actions) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "No deleted record of %s is on disk.\n", f.undelete)
	}
	if f.yes {
		return doRepair(cmd, o, f.asJSON)
	}
	showPlan(cmd, plan, f.asJSON)
	return nil
}

func hintUndelete(ctx context.Context, u undelete.Options, err error) error {
	const allDirs = "Name all log directories of the broker."
	switch {
	case errors.Is(err, undelete.ErrNoMetadata):
		return withHint(err, allDirs+` Those of ZooKeeper's time get metadata by "samsa adopt --from-logs" first.`)
	case errors.Is(err, undelete.ErrElsewhere):
		return withHint(err, allDirs)
	case errors.Is(err, undelete.ErrNotAlone):
		return withHint(err, `Copy its directories, make the copy a cluster of its own with "samsa adopt --solo", and bring the records back there.`)
	case errors.Is(err, undelete.ErrNothingLeft):
		all, _ := undelete.Find(ctx, u) // it is for the hint only
		var topics []string
		for _, r := range all {
			topics = append(topics, r.Topic)
		}
		if len(topics) > 0 {
			return withHint(err, "Deleted records are left of: %s.", strings.Join(slices.Compact(topics), ", "))
		}
		return withHint(err, allDirs+" Deleted files stay for file.delete.delay.ms only.")
	}
	return err
}

// logDirsOf are the paths, with the log directory in place of a partition's.
func logDirsOf(paths []string) []string {
	dirs := make([]string, len(paths))
	for i, path := range paths {
		if dirs[i] = filepath.Clean(path); verify.IsPartition(vfs.NewOS(), path) {
			dirs[i] = filepath.Join(inLogDir(path), "..")
		}
	}
	return dirs
}

// tellRemains tells of deleted records that the log directories among the paths still hold: of all, or of those that the next
// start removes. It returns of how many topics there are any.
func tellRemains(ctx context.Context, paths []string, all bool, out func(verify.Finding)) (n int) {
	fsys := vfs.NewOS()
	nodes := map[string][]string{}
	for _, dir := range samedir.Once(fsys, slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return nodeOfDir(path) == "" })...) {
		nodes[nodeOfDir(dir)] = append(nodes[nodeOfDir(dir)], dir)
	}
	for _, node := range slices.Sorted(maps.Keys(nodes)) {
		found, _ := undelete.Find(ctx, undelete.Options{FS: fsys, Dirs: nodes[node]}) // what cannot be read is a finding already
		for _, r := range found {
			if n++; all || r.Urgent {
				out(r.Finding(nodes[node]))
			}
		}
	}
	return n
}

// nodeOfDir names cluster and node of a log directory; "" if it is none.
func nodeOfDir(dir string) string {
	meta, err := verify.ReadMeta(vfs.NewOS(), dir)
	if err != nil {
		return ""
	}
	return fmt.Sprint(meta.ClusterID, "/", meta.NodeID)
}
