package undelete_test

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/adopt/undelete"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t testing.TB, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// disks are the log directories of a node.
type disks struct {
	*testing.T
	fs   vfs.FS
	dirs []string
}

func newDisks(t *testing.T) disks { return disks{t, vfs.NewMem(), []string{"/a", "/b"}} }

// broker serves them. Retention is at work all the time, and what it deletes waits.
type broker struct {
	disks
	addr  string
	admin *kadm.Client
}

func (d disks) serve(work func(b broker), settings ...string) {
	d.Helper()
	props := map[string]string{"log.retention.check.interval.ms": "5", "log.initial.task.delay.ms": "0", "log.segment.delete.delay.ms": "3600000", "log.cleaner.enable": "false"}
	for key, value := range configs(settings) {
		props[key] = *value
	}
	s, err := samsa.Start(d.Context(), samsa.Config{FS: d.fs, Dirs: d.dirs, Listen: "127.0.0.1:0", Properties: props})
	must(d, err)
	defer func() { must(d, s.Shutdown(context.Background())) }()
	b := broker{disks: d, addr: s.Addr()}
	b.admin = kadm.NewClient(b.client())
	defer b.admin.Close()
	work(b)
}

func configs(settings []string) map[string]*string {
	out := map[string]*string{}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		out[key] = &value
	}
	return out
}

func (b broker) client(opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(b.addr), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.FetchMaxWait(10*time.Millisecond))...)
	must(b, err)
	return cl
}

// create makes pay, of two partitions with n records each. They are hours old, and two make a segment.
func (b broker) create(n int, settings ...string) {
	_, err := b.admin.CreateTopic(b.Context(), 2, 1, configs(append(settings, "segment.ms=90000")), "pay")
	must(b, err)
	cl := b.client()
	defer cl.Close()
	for i := range 2 * n {
		at := time.Now().Add(-3*time.Hour + time.Duration(i/2)*time.Minute)
		must(b, cl.ProduceSync(b.Context(), &kgo.Record{Topic: "pay", Partition: int32(i % 2), Key: []byte("k"), Value: []byte("v"), Timestamp: at}).FirstErr())
	}
}

func (b broker) delete() {
	_, err := b.admin.DeleteTopic(b.Context(), "pay")
	must(b, err)
}

func (b broker) alter(key, value string) {
	r, err := b.admin.AlterTopicConfigs(b.Context(), []kadm.AlterConfig{{Name: key, Value: &value}}, "pay")
	must(b, err)
	must(b, r[0].Err)
}

func (b broker) deleteRecords(before int64) {
	r, err := b.admin.DeleteRecords(b.Context(), kadm.OffsetsList{{Topic: "pay", At: before}, {Topic: "pay", Partition: 1, At: before}}.Offsets())
	must(b, err, r.Error())
}

// retired asks the broker until retention has taken the segment of a base offset from both partitions.
func (b broker) retired(base int) {
	for n := 0; n < 2; {
		_, err := b.admin.ApiVersions(b.Context())
		must(b, err)
		n = 0
		for _, dir := range []string{"/a/pay-0", "/a/pay-1", "/b/pay-0", "/b/pay-1"} {
			if _, err := b.fs.Stat(fmt.Sprintf("%s/%020d.log.deleted", dir, base)); err == nil {
				n++
			}
		}
	}
}

// served reads a topic from offset 0, and tells the number of its records and its own settings.
func (b broker) served(topic string) string {
	b.Helper()
	ends, err := b.admin.ListEndOffsets(b.Context(), topic)
	must(b, err, ends.Error())
	n := 0
	ends.Each(func(o kadm.ListedOffset) { n += int(o.Offset) })
	cl := b.client(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NoResetOffset().At(0)))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	for read := 0; read < n; {
		f := cl.PollFetches(ctx)
		must(b, f.Err())
		read += f.NumRecords()
	}
	described, err := b.admin.DescribeTopicConfigs(b.Context(), topic)
	must(b, err)
	words := []string{fmt.Sprint(n)}
	for _, c := range described[0].Configs {
		if c.Source.String() == "DYNAMIC_TOPIC_CONFIG" && c.Key != "segment.ms" {
			words = append(words, c.Key+"="+c.MaybeValue())
		}
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

func (d disks) serves(want map[string]string, settings ...string) {
	d.Helper()
	d.serve(func(b broker) {
		for topic, text := range want {
			if got := b.served(topic); got != text {
				d.Errorf("%s: %s, want %s", topic, got, text)
			}
		}
	}, settings...)
}

func (d disks) undelete(topic string) (*repair.Result, error) {
	return repair.Run(d.Context(), repair.Options{FS: d.fs, Dir: d.dirs[0], Others: d.dirs, Script: func(ctx context.Context) ([]repair.Change, error) {
		return undelete.Plan(ctx, undelete.Options{FS: d.fs, Dirs: d.dirs, Now: time.Now()}, topic)
	}}, nil)
}

// undo takes back what there is a journal of.
func (d disks) undo() error {
	journals, err := repair.Journals(d.fs, d.dirs[0])
	if err == nil && len(journals) > 0 {
		_, err = repair.Undo(d.Context(), d.fs, journals[0])
	}
	return err
}

// left is how many records can still be had.
func (d disks) left() (n int64) {
	all, err := undelete.Find(d.Context(), undelete.Options{FS: d.fs, Dirs: d.dirs})
	must(d, err)
	for _, r := range all {
		n += r.Records
	}
	return n
}

func (d disks) sound() {
	for _, dir := range d.dirs {
		_, err := verify.Run(d.Context(), verify.Options{FS: d.fs, Path: dir}, func(f verify.Finding) { d.Error(f) })
		must(d, err)
	}
}

// files are the contents of all files below a directory but locks.
func (d disks) files(dir string) map[string]string {
	all := map[string]string{}
	entries, err := d.fs.ReadDir(dir)
	must(d, err)
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); e.IsDir() {
			maps.Copy(all, d.files(path))
		} else if e.Name() != ".lock" {
			all[path] = string(testarchive.Get(d, d.fs, path))
		}
	}
	return all
}

func (d disks) same(want map[string]string) {
	d.Helper()
	got := d.files("/")
	for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(got)), maps.Keys(want)) {
		a, is := got[path]
		if b, was := want[path]; a != b || is != was {
			d.Fatalf("%s is not as before (is there: %v, was: %v)", path, is, was)
		}
	}
}
