package zookeeper

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	"github.com/samsalog/samsa/internal/longtest"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

// The log is that of the server of an Apache Kafka 2.8.2, with fewer zeros at its end. ZooKeeper 3.6.3 made the snapshot of it.
const (
	logPath      = "/zk/version-2/log.1"
	snapshotPath = "/zk/version-2/snapshot.b9"
)

func server(t *testing.T) (*vfs.Mem, map[string]string) {
	mem := vfs.NewMem()
	testarchive.Unpack(t, mem, "testdata/kafka-2.8.2.tar.gz", "/zk")
	whole, err := newest(mem, []file{{snapshotPath, 0xb9}})
	if err != nil || !strings.Contains(whole.nodes["/config/topics/compacted"], `"compact"`) {
		t.Fatal(whole, err)
	}
	return mem, whole.nodes
}

// lasting reads the nodes that outlive their sessions.
func lasting(mem *vfs.Mem) (map[string]string, error) {
	nodes, err := Read(mem, "/zk")
	delete(nodes, "/controller")
	delete(nodes, "/brokers/ids/1")
	return nodes, err
}

// The log comes to what ZooKeeper itself makes of it, also in place of a snapshot that is cut.
func TestLogAgainstSnapshot(t *testing.T) {
	mem, want := server(t)
	whole := testarchive.Get(t, mem, snapshotPath)
	for _, size := range []int{len(whole), len(whole) / 2, 0} {
		testarchive.Put(t, mem, snapshotPath, whole[:size])
		if got, err := lasting(mem); err != nil || !maps.Equal(got, want) {
			t.Errorf("a snapshot of %d bytes: %d nodes of %d, %v", size, len(got), len(want), err)
		}
	}
}

// ZOO-1.
func TestDamagedAndTornLogs(t *testing.T) {
	mem, want := server(t)
	testarchive.Put(t, mem, snapshotPath, nil)
	whole := testarchive.Get(t, mem, logPath)
	for at := 16; at < len(bytes.TrimRight(whole, "\x00")); at += longtest.Pick(211, 1) {
		flipped := bytes.Clone(whole)
		flipped[at] ^= 2
		testarchive.Put(t, mem, logPath, flipped)
		if got, err := lasting(mem); err == nil && !maps.Equal(got, want) {
			t.Errorf("byte %d is wrong: other nodes, and no error", at)
		}
		testarchive.Put(t, mem, logPath, append(whole[:at:at], make([]byte, at%2*4096)...))
		if _, err := lasting(mem); err != nil {
			t.Errorf("torn at %d: %v", at, err)
		}
	}
	const first = 0x41 // where the first transaction ends
	testarchive.Put(t, mem, logPath, append(whole[:16:16], whole[first:]...))
	if _, err := lasting(mem); err == nil || !strings.Contains(err.Error(), "are missing") {
		t.Errorf("without the first transaction: %v", err)
	}
}
