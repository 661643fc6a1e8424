package cli

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// memberDirectory is what a kill left of a node of Apache Kafka: "broker" is node 3, "voter" node 2 with both roles.
func memberDirectory(t *testing.T, name string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	testarchive.Unpack(t, vfs.NewOS(), "../adopt/solo/testdata/"+name+".tar.zst", dir)
	return dir
}

func TestAdoptMember(t *testing.T) {
	t.Parallel()
	asBroker := func(dir, id string) string {
		testarchive.Put(t, vfs.NewOS(), dir+".properties", []byte("process.roles=broker\nnode.id="+id+"\nlog.dirs="+filepath.ToSlash(dir)+
			"\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=localhost:1\n"))
		out, _ := offline(t, exitOK, "adopt", "--config", dir+".properties")
		return out
	}
	dir := memberDirectory(t, "broker")
	out, _ := offline(t, exitOK, "adopt", dir)
	contains(t, out, "would refuse it", "can be served as a member of its cluster, with process.roles=broker", "2 of 6")
	out = asBroker(dir, "3")
	contains(t, out, "would take it", "the broker registers")
	if strings.Contains(out, "created empty") || strings.Contains(out, "LEADER_CHANGE") {
		t.Error(out)
	}
	contains(t, asBroker(memberDirectory(t, "voter"), "2"), "would refuse it", "node 2 is one of the controllers")
}

func TestRollbackOfMember(t *testing.T) {
	t.Parallel()
	dir, fsys := memberDirectory(t, "broker"), vfs.NewOS()
	offline(t, exitOK, "adopt", dir, "--save", dir+".late")
	offline(t, exitOK, "adopt", dir, "--solo", "--yes")
	offline(t, exitOK, "adopt", "--rollback", dir+".late", "--yes")

	// The broker registered at offset 75.
	path := filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000.log")
	log, early := testarchive.Get(t, fsys, path), 0
	for s := record.NewScanner(log); s.Next() && s.Batch().BaseOffset() < 75; {
		early += len(s.Batch())
	}
	testarchive.Put(t, fsys, path, log[:early])
	out, _ := offline(t, exitOK, "adopt", dir, "--save", dir+".early")
	contains(t, out, "until the node runs in its cluster again")
	testarchive.Put(t, fsys, path, log)
	_, errs := offline(t, exitFailure, "adopt", "--rollback", dir+".early", "--yes")
	contains(t, errs, "has run in a larger cluster since")
}

// The metadata log is found from a partition's directory too.
func TestRepairLeavesAReplica(t *testing.T) {
	t.Parallel()
	dir, fsys := memberDirectory(t, "broker"), vfs.NewOS()
	path := filepath.Join(dir, "three-2", "00000000000000000000.log")
	log := testarchive.Get(t, fsys, path)
	log[70] ^= 1
	testarchive.Put(t, fsys, path, log)
	for _, target := range []string{dir, filepath.Dir(path)} {
		out, _ := offline(t, exitOK, "repair", target, "--yes")
		contains(t, out, "copies it again from the leader")
		if !bytes.Equal(log, testarchive.Get(t, fsys, path)) {
			t.Errorf("repair %s has changed the log", target)
		}
	}
}
