package directories

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/adopt/fromlogs"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

// TestDirectoryOfKafka33 is served as that Kafka answered before it stopped.
func TestDirectoryOfKafka33(t *testing.T) {
	t.Parallel()
	mem := vfs.NewMem()
	testarchive.Unpack(t, mem, "testdata/kafka-3.3.2.tar.gz", "/")
	// Settings that Kafka 4 no longer has are kept, and described without their values.
	compareTestimony(t, mem, "kafka-3.3.2", strings.NewReplacer(
		"downconversion.enable=false", "downconversion.enable=", "format.version=3.0", "format.version=", "difference.max.ms=9223372036854775807", "difference.max.ms="))
}

// TestDirectoryOfKafka28: the same of ZooKeeper's time, with the server's files beside the logs.
func TestDirectoryOfKafka28(t *testing.T) {
	t.Parallel()
	mem := vfs.NewMem()
	testarchive.Unpack(t, mem, "testdata/kafka-2.8.2-zookeeper.tar.gz", "/")
	testarchive.Unpack(t, mem, "../../internal/adopt/zookeeper/testdata/kafka-2.8.2.tar.gz", "/zookeeper")
	plan, err := fromlogs.Make(t.Context(), fromlogs.Options{
		FS: mem, Dirs: []string{"/data"}, NodeID: -1, Controller: metadata.Endpoint{Host: "localhost", Port: 9093},
		Now: func() time.Time { return time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := plan.Apply(); err != nil {
		t.Fatal(err)
	}
	// Apache Kafka 4 does not start on a smaller one.
	compareTestimony(t, mem, "kafka-2.8.2-zookeeper", strings.NewReplacer("segment.bytes=20000", "segment.bytes=1048576"))
}

// testimony is what a broker answers, a line for each thing; of a record, with its content.
type testimony struct {
	*testing.T
	admin *kadm.Client
	lines map[string]string
}

func compareTestimony(t *testing.T, mem *vfs.Mem, set string, differences *strings.Replacer) {
	w := testimony{T: t, lines: map[string]string{}}
	b, err := startOnSet(t, mem)
	w.ok(err)
	defer rig.Stop(t, b)
	w.admin = kadm.NewClient(rig.ClientOf(t, b))
	w.topics(b)
	w.clients()
	kinds, contents, digests := map[string]bool{}, map[string]string{}, map[string]string{}
	for line := range strings.Lines(differences.Replace(w.expected(set))) {
		line = strings.TrimSpace(line)
		kind, _, _ := strings.Cut(line, "\t")
		kinds[kind] = true
		digest := ""
		if at := strings.LastIndexByte(line, '\t'); kind == "latest" || strings.HasPrefix(kind, "read_") {
			line, digest = line[:at], line[at:]
		}
		content, ok := w.lines[line]
		if delete(w.lines, line); !ok {
			t.Errorf("only Kafka: %s", line)
			continue
		}
		// How the digests were made is not known: records have to be equal where they are, and nowhere else.
		if contents[digest] == "" && digests[content] == "" {
			contents[digest], digests[content] = content, digest
		}
		if contents[digest] != content {
			t.Errorf("%s: another content", line)
		}
	}
	for line := range w.lines {
		if kind, _, _ := strings.Cut(line, "\t"); kinds[kind] { // an older Kafka cannot be asked for everything
			t.Errorf("only Samsa: %s", line)
		}
	}
}

func (w testimony) ok(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w testimony) say(format string, args ...any) { w.lines[fmt.Sprintf(format, args...)] = "" }

func (w testimony) expected(set string) string {
	f, err := os.Open("testdata/" + set + ".expected.gz")
	w.ok(err)
	defer func() { w.ok(f.Close()) }()
	r, err := gzip.NewReader(f)
	w.ok(err)
	text, err := io.ReadAll(r)
	w.ok(err)
	return string(text)
}

func (w testimony) topics(b rig.Broker) {
	m, err := w.admin.Metadata(w.Context())
	w.ok(err)
	w.say("broker\t%d", m.Brokers[0].NodeID)
	w.say("cluster\t%s", m.Cluster)
	for name, d := range m.Topics {
		w.say("topic\t%s\t%s\t%d", name, d.ID, len(d.Partitions))
		described, err := w.admin.DescribeTopicConfigs(w.Context(), name)
		w.ok(err)
		for _, c := range described[0].Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				w.say("config\t%s\t%s=%s", name, c.Key, c.MaybeValue())
			}
		}
		if w.offsets(name); !d.IsInternal {
			w.records("read_committed", readWithMarkers(w.T, b, name, kgo.ReadCommitted()))
			w.records("read_uncommitted", readWithMarkers(w.T, b, name, kgo.ReadUncommitted()))
		}
	}
}

func (w testimony) offsets(topic string) {
	starts, err := w.admin.ListStartOffsets(w.Context(), topic)
	w.ok(err)
	ends, err := w.admin.ListEndOffsets(w.Context(), topic)
	w.ok(err)
	stable, err := w.admin.ListCommittedOffsets(w.Context(), topic)
	w.ok(err)
	for n, end := range ends[topic] {
		w.say("offsets\t%s-%d\t%d\t%d", topic, n, starts[topic][n].Offset, end.Offset)
		w.say("stable\t%s-%d\t%d", topic, n, stable[topic][n].Offset)
	}
}

func (w testimony) records(level string, records []*kgo.Record) {
	latest := map[string]string{}
	for _, r := range records {
		line := fmt.Sprintf("%s\t%s-%d\t%08d\t%d", level, r.Topic, r.Partition, r.Offset, r.Timestamp.UnixMilli())
		if r.Topic == "compacted" {
			if delete(w.lines, latest[string(r.Key)]); r.Value == nil {
				continue
			}
			line = fmt.Sprintf("latest\t%s\t%s\t%d\tfalse\t%d", level, r.Key, r.Offset, r.Timestamp.UnixMilli())
			latest[string(r.Key)] = line
		}
		w.lines[line] = fmt.Sprintf("%#v %#v %#v", r.Key, r.Value, r.Headers)
	}
}

func (w testimony) clients() {
	txns, err := w.admin.ListTransactions(w.Context(), nil, nil)
	w.ok(err)
	for id, x := range txns {
		w.say("txn\t%s\t%d\t%s", id, x.ProducerID, x.State)
	}
	groups, err := w.admin.ListGroups(w.Context())
	w.ok(err)
	for group := range groups {
		offsets, err := w.admin.FetchOffsets(w.Context(), group)
		w.ok(err)
		offsets.Each(func(o kadm.OffsetResponse) {
			w.say("group\t%s\t%s-%d\t%d\t%q", group, o.Topic, o.Partition, o.At, o.Metadata)
		})
	}
	quotas, err := w.admin.DescribeClientQuotas(w.Context(), false, nil)
	w.ok(err)
	for _, q := range quotas {
		w.say("quota\t%v\t%v", q.Entity, q.Values)
	}
	users, err := w.admin.DescribeUserSCRAMs(w.Context())
	if errors.Is(err, kerr.UnsupportedVersion) { // KRaft has users since 3.5
		return
	}
	w.ok(err)
	for name, u := range users {
		for _, c := range u.CredInfos {
			w.say("scram\t%s\t%v", name, c)
		}
	}
}
