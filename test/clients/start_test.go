package clients

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

// TestReadyWhenStartReturns: the first request of every kind succeeds without a retry (E-01).
func TestReadyWhenStartReturns(t *testing.T) {
	t.Parallel()
	for range 5 {
		cl := rig.ClientOf(t, rig.StartBroker(t, nil), kgo.RecordRetries(0), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("first"))
		if err := cl.ProduceSync(t.Context(), kgo.StringRecord("hello")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		o := kadm.Offsets{}
		o.AddOffset("first", 0, 1, -1)
		if err := kadm.NewClient(cl).CommitAllOffsets(t.Context(), "g", o); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSecondBrokerIsRefused: two brokers never share a directory.
func TestSecondBrokerIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rig.StartIn(t, dir, nil)
	_, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: "127.0.0.1:0"})
	if !errors.Is(err, vfs.ErrLocked) || !strings.Contains(err.Error(), dir) {
		t.Fatalf("second broker: %v", err)
	}
}

// TestStartFailsClean: a start that fails leaves nothing behind (SAM-3; the leak check sees the rest).
func TestStartFailsClean(t *testing.T) {
	t.Parallel()
	b := rig.StartBroker(t, nil)
	dir := t.TempDir()
	if _, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: b.Addr()}); err == nil {
		t.Fatal("two brokers on one address")
	}
	rig.StartIn(t, dir, nil)
	for name, c := range map[string]samsa.Config{
		"no directory":   {Listen: "127.0.0.1:0"},
		"bad number":     {Dirs: []string{t.TempDir()}, Properties: map[string]string{"num.partitions": "many"}},
		"other node":     {Dirs: []string{dir}, Listen: "127.0.0.1:0", Properties: map[string]string{"node.id": "7"}},
		"other protocol": {Dirs: []string{t.TempDir()}, Properties: map[string]string{"listeners": "SSL://127.0.0.1:0"}},
	} {
		if b, err := samsa.Start(t.Context(), c); err == nil {
			rig.Stop(t, b)
			t.Errorf("%s: started", name)
		}
	}
}

// TestRestartKeepsEverything: records, offsets, groups, topic ids and configs come back, the leader epoch has grown
// (F-10) and offsets go on where they ended.
func TestRestartKeepsEverything(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := rig.StartIn(t, dir, nil)
	cl := rig.ClientOf(t, b)
	adm := kadm.NewClient(cl)
	v := "60000"
	if _, err := adm.CreateTopic(t.Context(), 2, 1, map[string]*string{"retention.ms": &v}, "kept"); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "kept", Partition: 1, Value: []byte("v")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	o := kadm.Offsets{}
	o.AddOffset("kept", 1, 7, 0)
	if err := adm.CommitAllOffsets(t.Context(), "g", o); err != nil {
		t.Fatal(err)
	}
	before := rig.TopicOf(t, adm, "kept")
	rig.Stop(t, b)

	adm = kadm.NewClient(rig.ClientOf(t, rig.StartIn(t, dir, nil)))
	after := rig.TopicOf(t, adm, "kept")
	if after.ID != before.ID || len(after.Partitions) != 2 {
		t.Fatalf("topic was %+v, is %+v", before, after)
	}
	if was, is := before.Partitions[1].LeaderEpoch, after.Partitions[1].LeaderEpoch; is <= was {
		t.Errorf("leader epoch was %d, is %d", was, is)
	}
	ends, err := adm.ListEndOffsets(t.Context(), "kept")
	if end, _ := ends.Lookup("kept", 1); err != nil || end.Offset != 10 {
		t.Errorf("end offset %d, %v", end.Offset, err)
	}
	offsets, err := adm.FetchOffsets(t.Context(), "g")
	if got, _ := offsets.Lookup("kept", 1); err != nil || got.At != 7 {
		t.Errorf("committed offset %d, %v", got.At, err)
	}
	configs, err := adm.DescribeTopicConfigs(t.Context(), "kept")
	if err != nil || len(configs) != 1 {
		t.Fatal(err)
	}
	for _, c := range configs[0].Configs {
		if c.Key == "retention.ms" && c.MaybeValue() != v {
			t.Errorf("retention.ms is %s", c.MaybeValue())
		}
	}
}
