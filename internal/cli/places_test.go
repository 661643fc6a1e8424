package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// withPartitions is a directory in which topic m has two partitions of three records each; the result is its topic id.
func withPartitions(t *testing.T, dir string) string {
	t.Helper()
	with(t, dir, func(s shell) {
		s.ok("", "topics", "create", "m", "--partitions", "2")
		s.ok("a\nb\nc\n", "produce", "m", "--partition", "0", "--quiet")
		s.ok("d\ne\nf\n", "produce", "m", "--partition", "1", "--quiet")
	})
	id, err := checkpoint.ReadPartitionMetadata(vfs.NewOS(), filepath.Join(dir, "m-1", checkpoint.PartitionMetadataFile))
	if err != nil {
		t.Fatal(err)
	}
	return id.String()
}

// What would cost records at the next start is an error of verify. What can be set right without a choice, repair does.
func TestPartitionsAgainstTheMetadataLog(t *testing.T) {
	t.Parallel()
	base := t.TempDir()
	id := withPartitions(t, base)
	const foreign = "version: 0\ntopic_id: BBBBBBBBBBBBBBBBBBBBBQ\n"
	must := func(errs ...error) {
		t.Helper()
		for _, err := range errs {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, c := range map[string]struct {
		spoil func(dir string)
		finds []string // of verify; none: nothing is wrong
		mends bool
	}{
		"nothing": {func(string) {}, nil, false},
		"removed": {func(dir string) { must(os.RemoveAll(dir + "/m-1")) },
			[]string{"/m-1: partition-place offsets 0 to 2", id, "records up to offset 2 are missing"}, false},
		"another topic id": {func(dir string) { must(os.WriteFile(dir+"/m-1/partition.metadata", []byte(foreign), 0o644)) },
			[]string{"/m-1: partition-place", "BBBBBBBBBBBBBBBBBBBBBQ", id, "an empty partition begins"}, true},
		"set aside": {func(dir string) {
			must(os.Rename(dir+"/m-1", dir+"/m-1.0123456789abcdef0123456789abcdef-stray"))
		}, []string{"-stray: partition-place", id}, true},
		"an unknown topic": {func(dir string) {
			must(os.CopyFS(dir+"/other-0", os.DirFS(dir+"/m-1")), os.WriteFile(dir+"/other-0/partition.metadata", []byte(foreign), 0o644))
		}, []string{"/other-0: partition-place", "no such topic"}, false},
		"the directory has another name": {func(dir string) { must(os.Rename(dir+"/m-1", dir+"/renamed-1")) },
			[]string{"/renamed-1: partition-place", id}, true},
		"a number that the topic does not have": {func(dir string) { must(os.CopyFS(dir+"/m-9", os.DirFS(dir+"/m-1"))) },
			[]string{"/m-9: partition-place", "2 partitions of m", id}, false},
		"folders of others": {func(dir string) {
			must(os.MkdirAll(dir+"/.Trash-0/files", 0o755), os.MkdirAll(dir+"/lost+found", 0o755), os.MkdirAll(dir+"/backup", 0o755))
		}, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			must(os.CopyFS(dir, os.DirFS(base)))
			c.spoil(dir)
			if c.finds == nil {
				out, _ := offline(t, exitOK, "verify", dir)
				if out != "" {
					t.Error(out)
				}
				return
			}
			out, _ := offline(t, exitFindings, "verify", dir)
			contains(t, out, append(c.finds, "error: ")...)
			_, errs := offline(t, exitOK, "repair", dir, "--yes")
			if strings.Contains(errs, "To take it back") != c.mends {
				t.Errorf("repair: %s", errs)
			}
			if !c.mends {
				return
			}
			offline(t, exitOK, "verify", dir)
			with(t, dir, func(s shell) { s.equal(s.ok("", "consume", "m", "--partition", "1", "--to", "end"), "d\ne\nf\n") })
		})
	}
}

// A partition in two directories is nobody's business while only one of them is looked at.
func TestPartitionInTwoDirectories(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	a, b := filepath.Join(root, "a"), filepath.Join(root, "b")
	withDirs(t, []string{a, b}, func(s shell) {
		s.ok("", "topics", "create", "m", "--partitions", "4")
		s.ok("k1:1\nk2:2\nk3:3\nk4:4\nk5:5\n", "produce", "m", "--key-separator", ":", "--quiet")
	})
	offline(t, exitOK, "verify", a)
	offline(t, exitOK, "verify", a, b)
	all, err := filepath.Glob(a + "/m-*")
	if err != nil || len(all) == 0 {
		t.Fatal(all, err)
	}
	twin := filepath.Join(b, filepath.Base(all[0]))
	if err := os.CopyFS(twin, os.DirFS(all[0])); err != nil {
		t.Fatal(err)
	}
	out, _ := offline(t, exitFindings, "verify", a, b)
	contains(t, out, all[0]+": partition-place", twin+": partition-place", "stands in several places", "until all but one are moved away")
}
