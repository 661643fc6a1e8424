package rig

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// ConsumeAll reads n records of a topic from the beginning.
func ConsumeAll(t *testing.T, b Broker, topic string, n int) []*kgo.Record {
	t.Helper()
	cl := ClientOf(t, b, kgo.ConsumeTopics(topic), kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var records []*kgo.Record
	for len(records) < n {
		fetches := cl.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("after %d of %d records: %v", len(records), n, err)
		}
		records = append(records, fetches.Records()...)
	}
	return records
}

// Eventually polls until ok; a condition that never comes fails the test and not the whole run.
func Eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	deadline := time.NewTimer(time.Minute)
	defer deadline.Stop()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-deadline.C:
			t.Fatalf("never came: %s", what)
		}
	}
}

func ProduceNumbers(t *testing.T, cl *kgo.Client, topic string, first, n int, partitions int32) {
	t.Helper()
	var records []*kgo.Record
	for i := first; i < first+n; i++ {
		records = append(records, &kgo.Record{Topic: topic, Partition: int32(i) % partitions, Value: []byte(strconv.Itoa(i))})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := cl.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// Page fetches a page of the console; code 0 when nobody answers.
func Page(addr, path string) (int, string) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	r, err := client.Get("http://" + addr + path)
	if err != nil {
		return 0, err.Error()
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return 0, err.Error()
	}
	return r.StatusCode, string(body)
}

// Retrying are the options for brokers that come and go, and more. Left alone, a client waits five seconds before it asks for
// metadata again, and takes a connection that ends before its first answer for one that wants TLS.
func Retrying(more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{kgo.MetadataMinAge(20 * time.Millisecond), kgo.AlwaysRetryEOF()}, more...)
}

// NewClient is kgo.NewClient with the options of Retrying.
func NewClient(opts ...kgo.Opt) (*kgo.Client, error) { return kgo.NewClient(Retrying(opts...)...) }

func ShareClient(t *testing.T, addr string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := NewClient(append(opts, kgo.SeedBrokers(addr))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

// Transact writes two records in a new transaction.
func Transact(t *testing.T, cl *kgo.Client) {
	t.Helper()
	if err := cl.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Value: []byte("1")}, &kgo.Record{Value: []byte("2")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// ClientOf connects to a broker until the test ends.
func ClientOf(t *testing.T, b Broker, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := NewClient(append([]kgo.Opt{kgo.SeedBrokers(b.Addr()), kgo.RecordPartitioner(kgo.ManualPartitioner())}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

func CreateTopic(t *testing.T, cl *kgo.Client, name string, partitions int32) {
	t.Helper()
	if _, err := kadm.NewClient(cl).CreateTopic(t.Context(), partitions, 1, nil, name); err != nil {
		t.Fatal(err)
	}
}

func TopicOf(t *testing.T, adm *kadm.Client, name string) kadm.TopicDetail {
	t.Helper()
	topics, err := adm.ListTopics(t.Context(), name)
	if err != nil || topics[name].Err != nil {
		t.Fatalf("topic %s: %v, %v", name, err, topics[name].Err)
	}
	return topics[name]
}
