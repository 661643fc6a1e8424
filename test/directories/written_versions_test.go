package directories

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/logscan"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

// TestTheDirectorysOwnKafkaReadsWhatIsWritten: whatever the broker stores for itself has a version that the release of the
// directory's metadata.version reads, by the schemas of that release.
func TestTheDirectorysOwnKafkaReadsWhatIsWritten(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		release string
		level   int16
		offsets int16 // the version of committed offsets
	}{{"3.3", 7, 3}, {"3.4", 8, 3}, {"3.5", 9, 4}, {"3.9", 21, 4}, {"4.0", 25, 4}, {"4.4", 33, 4}} {
		t.Run(c.release, func(t *testing.T) {
			mem := vfs.NewMem()
			if err := metadata.Format(mem, metadata.FormatOptions{Dirs: []string{"/data"}, NodeID: 1, MetadataVersion: c.level}); err != nil {
				t.Fatal(err)
			}
			storeEveryKind(t, mem)
			seen := storedVersions(t, mem)
			for name, newest := range readableBy(t, c.release) {
				if version, ok := seen[name]; ok && version > newest {
					t.Errorf("%s is written at version %d; Apache Kafka %s reads up to %d", name, version, c.release, newest)
				}
				delete(seen, name)
			}
			if len(seen) > 0 {
				t.Errorf("Apache Kafka %s does not know %v", c.release, seen)
			}
			if got := storedVersions(t, mem)["OffsetCommitValue"]; got != c.offsets {
				t.Errorf("committed offsets have version %d, want %d", got, c.offsets)
			}
		})
	}
}

// storeEveryKind has a broker write metadata, offsets, groups and transactions, and a snapshot at its second start.
func storeEveryKind(t *testing.T, mem *vfs.Mem) {
	t.Helper()
	start := func() *samsa.Broker {
		b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{"/data"}, Listen: "127.0.0.1:0", FS: mem, Properties: map[string]string{
			"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1",
			"metadata.log.max.record.bytes.between.snapshots": "1",
		}})
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	b := start()
	cl := rig.ClientOf(t, b, kgo.TransactionalID("t"))
	admin := kadm.NewClient(cl)
	if _, err := admin.CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": new("compact")}, "a"); err != nil {
		t.Fatal(err)
	}
	if err := cl.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "a", Key: []byte("k"), Value: []byte("v")}).FirstErr()
	if err := errors.Join(err, cl.EndTransaction(t.Context(), kgo.TryCommit)); err != nil {
		t.Fatal(err)
	}
	member := rig.ClientOf(t, b, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("a"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if f := member.PollFetches(t.Context()); f.Err() != nil {
		t.Fatal(f.Err())
	}
	if err := member.CommitUncommittedOffsets(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := member.LeaveGroupContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	rig.Stop(t, b)
	b = start()
	rig.Stop(t, b)
}

// storedVersions are the newest versions of the records in the logs and snapshots that a broker keeps for itself.
func storedVersions(t *testing.T, mem *vfs.Mem) map[string]int16 {
	t.Helper()
	seen := map[string]int16{}
	note := func(m stored.Message, version int16, err error) {
		if err != nil {
			t.Fatal(err)
		}
		seen[m.RecordName()] = max(seen[m.RecordName()], version)
	}
	value := func(r record.Record, key func(int16) stored.Message, value func(int16) stored.Message) {
		k, err := stored.DecodeKey(r.Key, key)
		if err != nil {
			t.Fatal(err)
		}
		if r.Value != nil {
			note(stored.DecodeValue(r.Value, k.APIKey(), value))
		}
	}
	eachStored(t, mem, "/data/__cluster_metadata-0", func(r record.Record) { note(stored.DecodeFrame(r.Value)) })
	eachStored(t, mem, "/data/__consumer_offsets-0", func(r record.Record) { value(r, stored.NewGroupKey, stored.NewGroupValue) })
	eachStored(t, mem, "/data/__transaction_state-0", func(r record.Record) { value(r, stored.NewTxnKey, stored.NewTxnValue) })
	for _, name := range []string{"TopicRecord", "RegisterBrokerRecord", "PartitionChangeRecord", "OffsetCommitValue", "TransactionLogValue"} {
		if _, ok := seen[name]; !ok {
			t.Errorf("no %s was written", name)
		}
	}
	return seen
}

// eachStored visits the data records of the logs and snapshots in a directory.
func eachStored(t *testing.T, mem *vfs.Mem, dir string, visit func(record.Record)) {
	t.Helper()
	entries, err := mem.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".log") && !strings.HasSuffix(e.Name(), ".checkpoint") {
			continue
		}
		f, err := logscan.Open(mem, dir+"/"+e.Name())
		if err != nil {
			t.Fatal(err)
		}
		r := logscan.NewReader(f, 0, f.SizeInBytes)
		r.Depth = logscan.Records
		for r.Next() && r.Valid() {
			if r.Header().IsControl() {
				continue
			}
			rs := r.Records(1 << 20)
			for rs.Next() {
				visit(rs.Record())
			}
			rs.Close()
		}
		r.Close()
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// readableBy are the newest versions that a release of Apache Kafka reads.
func readableBy(t *testing.T, release string) map[string]int16 {
	t.Helper()
	data, err := os.ReadFile("../../internal/stored/testdata/readable.txt")
	if err != nil {
		t.Fatal(err)
	}
	out, column := map[string]int16{}, 0
	for line := range strings.Lines(string(data)) {
		f := strings.Fields(line)
		if f[0] == "release" {
			for i, name := range f {
				if name == release {
					column = i
				}
			}
		}
		if column == 0 || f[0] == "release" || f[0] == "levels" || f[column] == "-" {
			continue
		}
		version, err := strconv.ParseInt(f[column], 10, 16)
		if err != nil {
			t.Fatal(err)
		}
		out[f[0]] = int16(version)
	}
	return out
}
