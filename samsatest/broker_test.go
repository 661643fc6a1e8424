package samsatest_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"github.com/samsalog/samsa/samsatest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func clientOf(t *testing.T, b *samsatest.Broker, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()))...)
	check(t, err)
	t.Cleanup(client.Close)
	return client
}

// wantOffsets compares the start of a topic and its last stable offset.
func wantOffsets(t *testing.T, admin *kadm.Client, topic string, start, stable int64) {
	t.Helper()
	starts, err := admin.ListStartOffsets(t.Context(), topic)
	check(t, err)
	ends, err := admin.ListCommittedOffsets(t.Context(), topic)
	check(t, errors.Join(err, starts.Error(), ends.Error()))
	if from, to := starts[topic][0].Offset, ends[topic][0].Offset; from != start || to != stable {
		t.Errorf("%s has offsets %d to %d, want %d to %d", topic, from, to, start, stable)
	}
}

func TestAPowerCutKeepsWhatWasDurable(t *testing.T) {
	t.Parallel()
	b := samsatest.Start(t, samsatest.Topic("safe", 1, "flush.messages=1"), samsatest.Topic("fast", 1))
	client := clientOf(t, b)
	check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "safe"}, &kgo.Record{Topic: "fast"}).FirstErr())
	b.PowerCut()
	wantOffsets(t, kadm.NewClient(client), "safe", 0, 1)
	wantOffsets(t, kadm.NewClient(client), "fast", 0, 0)
}

func TestARestartKeepsEverything(t *testing.T) {
	t.Parallel()
	for _, disk := range [][]samsatest.Option{nil, {samsatest.OnDisk()}} {
		b := samsatest.Start(t, append(disk, samsatest.Topic("t", 1))...)
		client := clientOf(t, b)
		check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "t"}).FirstErr())
		b.Stop()
		b.Advance(time.Minute)
		b.Restart()
		wantOffsets(t, kadm.NewClient(client), "t", 0, 1)
	}
}

func TestTheClockEndsTransactionsRecordsAndOffsets(t *testing.T) {
	t.Parallel()
	b := samsatest.Start(t, samsatest.Topic("t", 1, "retention.ms=86400000"))
	client := clientOf(t, b, kgo.TransactionalID("x"), kgo.TransactionTimeout(10*time.Minute))
	admin := kadm.NewClient(client)
	check(t, client.BeginTransaction())
	check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "t"}).FirstErr())
	check(t, admin.CommitAllOffsets(t.Context(), "g", kadm.OffsetsList{{Topic: "t", At: 1}}.Offsets()))
	for _, step := range []struct {
		by            time.Duration
		start, stable int64
		groups        int
	}{{time.Minute, 0, 0, 1}, {time.Hour, 0, 2, 1}, {25 * time.Hour, 2, 2, 1}, {7 * 24 * time.Hour, 2, 2, 0}} {
		b.Advance(step.by)
		wantOffsets(t, admin, "t", step.start, step.stable)
		if groups, err := admin.ListGroups(t.Context()); err != nil || len(groups) != step.groups {
			t.Errorf("after a further %v: groups %v, %v", step.by, groups, err)
		}
	}
}
