package directories

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/longtest"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

// smallFiles is a broker in memory with one topic, pay, and what it has logged.
type smallFiles struct {
	t    *testing.T
	b    *samsa.Broker
	cl   *kgo.Client
	told lines
}

func startSmallFiles(t *testing.T, mem *vfs.Mem) *smallFiles {
	t.Helper()
	s := &smallFiles{t: t}
	var err error
	s.b, err = samsa.Start(t.Context(), samsa.Config{Dirs: []string{"/data"}, Listen: "127.0.0.1:0", FS: mem, Logger: slog.New(slog.NewTextHandler(&s.told, nil)),
		Properties: map[string]string{"transaction.state.log.num.partitions": "1", "log.flush.interval.messages": "1", "log.retention.ms": "-1"}})
	s.must(err)
	s.cl = rig.ClientOf(t, s.b)
	return s
}

func (s *smallFiles) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *smallFiles) stop() {
	s.cl.Close()
	rig.Stop(s.t, s.b)
}

// transact writes four transactions and aborts every other one.
func (s *smallFiles) transact() {
	cl := rig.ClientOf(s.t, s.b, kgo.TransactionalID("till"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer cl.Close()
	for i := range 4 {
		s.must(cl.BeginTransaction())
		s.must(cl.ProduceSync(s.t.Context(), &kgo.Record{Topic: "pay", Value: make([]byte, 100)}).FirstErr())
		s.must(cl.EndTransaction(s.t.Context(), i%2 == 1))
	}
	rig.Eventually(s.t, "the last marker", func() bool { return s.fetch(0).LastStableOffset%8 == 0 })
}

// fetch reads one batch as a read_committed consumer.
func (s *smallFiles) fetch(offset int64) kmsg.FetchResponseTopicPartition {
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 1
	req := kmsg.NewPtrFetchRequest()
	req.IsolationLevel = 1
	req.Topics = []kmsg.FetchRequestTopic{{Topic: "pay", TopicID: rig.TopicOf(s.t, kadm.NewClient(s.cl), "pay").ID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	resp, err := req.RequestWith(s.t.Context(), s.cl.Broker(1))
	s.must(err)
	return resp.Topics[0].Partitions[0]
}

// answers is what clients are told of the records, their times, epochs and producers.
func (s *smallFiles) answers() (out []string) {
	ctx, admin := s.t.Context(), kadm.NewClient(s.cl)
	for offset := int64(0); offset < 24; offset += 2 {
		p := s.fetch(offset)
		var b kmsg.RecordBatch
		if err := b.ReadFrom(p.RecordBatches); err != nil {
			s.t.Fatalf("offset %d: error code %d, %v\n%s", offset, p.ErrorCode, err, &s.told)
		}
		aborted := slices.ContainsFunc(p.AbortedTransactions, func(a kmsg.FetchResponseTopicPartitionAbortedTransaction) bool { return a.FirstOffset == offset })
		if aborted != (offset%4 == 0) {
			s.t.Errorf("offset %d: aborted is %v", offset, aborted)
		}
		byTime, err := admin.ListOffsetsAfterMilli(ctx, b.MaxTimestamp, "pay")
		s.must(err)
		ends, err := admin.OffsetForLeaderEpoch(ctx, kadm.OffsetForLeaderEpochRequest{"pay": {0: b.PartitionLeaderEpoch}})
		s.must(err)
		out = append(out, fmt.Sprintln(offset, b.CRC, p.HighWatermark, p.LastStableOffset, byTime, ends))
	}
	producers, err := admin.DescribeProducers(ctx, kadm.TopicsSet{"pay": {0: {}}})
	s.must(err)
	return append(out, fmt.Sprint(producers))
}

// smallFileSets returns what the third broker on a directory leaves, by how it ends.
func smallFileSets(t *testing.T) map[string]*vfs.Mem {
	mem := vfs.NewMem()
	sets := map[string]*vfs.Mem{"in order": mem}
	for run := range 3 {
		s := startSmallFiles(t, mem)
		if run == 0 {
			_, err := kadm.NewClient(s.cl).CreateTopic(t.Context(), 1, 1, map[string]*string{"internal.segment.bytes": new("1300"), "index.interval.bytes": new("200")}, "pay")
			s.must(err)
		}
		s.transact()
		sets["killed"] = mem.Crash()
		s.stop()
	}
	for _, set := range sets { // a scrub has had no time for it
		putFile(t, set, "/data/.samsa-scrub", 0o644, fmt.Appendf(nil, "{\"began\":%q}\n", time.Now().Format(time.RFC3339)))
	}
	return sets
}

// spoilings are the contents that a file is given, by name; nil: it is removed. The long form cuts at every byte, as the tests of
// storage always do.
func spoilings(data []byte) map[string][]byte {
	all := map[string][]byte{"missing": nil, "zeros": make([]byte, len(data))}
	for n := range data {
		if n == 0 || n == len(data)-2 || longtest.On() && n < 1024 {
			all[fmt.Sprint("cut at ", n)] = data[:n]
		}
	}
	return all
}

// TestSmallFilesAreMadeAnew spoils each file of a directory but the logs and meta.properties, leaves half of it beside as an
// interrupted write does, and asks the broker that starts on it.
func TestSmallFilesAreMadeAnew(t *testing.T) {
	t.Parallel()
	for ended, set := range smallFileSets(t) {
		mem := set.Crash()
		s := startSmallFiles(t, mem)
		want := s.answers()
		s.stop()
		if told := s.told.String(); strings.Contains(told, "rebuilt") || strings.Contains(told, "damaged") {
			t.Errorf("%s, nothing spoilt:\n%s", ended, told)
		}
		files, sound := filesOf(t, set, "/data"), filesOf(t, mem, "/data")
		for _, name := range slices.Sorted(maps.Keys(files)) {
			if ext := path.Ext(name); ext == ".log" || ext == ".properties" {
				continue
			}
			for how, data := range spoilings(files[name]) {
				if !longtest.Takes(ended+name+how, 3) {
					continue
				}
				t.Run(ended+name+"/"+how, func(t *testing.T) {
					mem := set.Crash()
					(&spoiler{t, mem}).remove(name)
					if data != nil {
						putFile(t, mem, name, 0o644, data)
					}
					putFile(t, mem, name+".tmp", 0o644, files[name][:len(files[name])/2])
					s := startSmallFiles(t, mem)
					func() {
						defer s.stop()
						if got := s.answers(); !slices.Equal(got, want) {
							t.Errorf("got\n%v\nwant\n%v", got, want)
						}
					}()
					compareSmallFiles(t, sound, filesOf(t, mem, "/data"))
				})
			}
		}
	}
}

// compareSmallFiles compares the files whose bytes depend neither on the clock nor on when the broker was started.
func compareSmallFiles(t *testing.T, want, got map[string][]byte) {
	t.Helper()
	for name, data := range want {
		for _, suffix := range []string{"-0/partition.metadata", "pay-0/leader-epoch-checkpoint", "metadata-0/leader-epoch-checkpoint", "quorum-state", ".txnindex"} {
			if strings.HasSuffix(name, suffix) && !bytes.Equal(got[name], data) {
				t.Errorf("%s is %q, want %q", name, got[name], data)
			}
		}
	}
}

// No log tells where it starts: what is left of the checkpoint holds, and the loss of the rest is a warning.
func TestCutLogStartsAreTold(t *testing.T) {
	t.Parallel()
	mem := smallFileSets(t)["in order"]
	const name, text = "/data/log-start-offset-checkpoint", "0\n2\npay 0 12\nzoo 0 5\n"
	for n := 1; n < len(text); n++ {
		mem := mem.Crash()
		putFile(t, mem, name, 0o644, []byte(text[:n]))
		s := startSmallFiles(t, mem)
		start := s.fetch(12).LogStartOffset
		s.stop()
		if (start == 12) != strings.Contains(text[:n], "12\n") || !strings.Contains(s.told.String(), `WARN msg="`+name+" is damaged") {
			t.Errorf("%q: log start %d\n%s", text[:n], start, &s.told)
		}
	}
}
