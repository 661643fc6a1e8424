package clients

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/samsatest"
	"github.com/samsalog/samsa/test/internal/rig"
)

// Batches that are unpacked side by side and share their fsyncs stand in the order in which they were sent, also without
// sequence numbers, and are durable when they are acknowledged. Their stages show in the metrics.
func TestPipelinedBatchesKeepTheirOrder(t *testing.T) {
	t.Parallel()
	b := samsatest.Start(t, samsatest.Topic("t", 1, "flush.messages=1"), samsatest.Properties(map[string]string{"samsa.http.listen": "127.0.0.1:0"}))
	cl := rig.ClientOf(t, b, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(8),
		kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(40<<10))
	random, records := rand.NewChaCha8([32]byte{}), make([]*kgo.Record, 5000)
	for i := range records {
		records[i] = &kgo.Record{Topic: "t", Key: fmt.Append(nil, i), Value: make([]byte, 1000)}
		_, _ = random.Read(records[i].Value[:500])
	}
	if err := cl.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	_, metrics := rig.Page(b.HTTPAddr(), "/metrics")
	for _, stage := range []string{"queue", "handle", "wait", "send", "total"} {
		if !strings.Contains(metrics, `samsa_request_seconds_count{api="Produce",stage="`+stage+`"}`) {
			t.Errorf("no time of the stage %s", stage)
		}
	}
	b.PowerCut()
	for i, r := range rig.ConsumeAll(t, b, "t", len(records)) {
		if string(r.Key) != fmt.Sprint(i) {
			t.Fatalf("record %s has offset %d", r.Key, i)
		}
	}
}
