package secure

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/samsatest"
	"github.com/samsalog/samsa/test/internal/rig"
)

// limited is a broker with the topic t. Its samples last an hour, so that none ends during a test.
type limited struct {
	*samsatest.Broker
	t *testing.T
}

func startLimited(t *testing.T) limited {
	t.Parallel()
	return limited{start(t, "SASL_PLAINTEXT", map[string]string{"quota.window.num": "2", "quota.window.size.seconds": "3600"}, samsatest.Topic("t", 1)), t}
}

// quota sets one, or removes it for 0.
func (b limited) quota(kind, name, key string, value float64) {
	b.t.Helper()
	altered, err := kadm.NewClient(rig.ClientOf(b.t, b, as("admin"))).AlterClientQuotas(b.t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: kind, Name: &name}}, Ops: []kadm.AlterClientQuotaOp{{Key: key, Value: value, Remove: value == 0}},
	}})
	if err != nil || altered[0].Err != nil {
		b.t.Fatal(altered, err)
	}
}

// ask sends a request on a new connection, and checks whether its answer says to wait.
func (b limited) ask(user string, req kmsg.Request, waits bool) kmsg.Response {
	b.t.Helper()
	c := rig.DialRaw(b.t, b.Addr())
	c.MustAsk(b.t, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"})
	c.MustAsk(b.t, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("\x00" + user + "\x00" + user + "-secret")})
	resp := c.MustAsk(b.t, req)
	if ms, _ := resp.(kmsg.ThrottleResponse).Throttle(); ms > 0 != waits {
		b.t.Errorf("%s of %s: wait %d ms", kmsg.NameForKey(req.Key()), user, ms)
	}
	return resp
}

func (b limited) produce(user string, waits bool) int64 {
	b.t.Helper()
	batch := []kmsg.ProduceRequestTopicPartition{{Records: rig.BatchOf(record.None, 20_000, b.Now().UnixMilli())}}
	resp := b.ask(user, &kmsg.ProduceRequest{Version: 8, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{Topic: "t", Partitions: batch}}}, waits)
	return resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset
}

func TestAProducerOverItsQuotaIsServedAndWaits(t *testing.T) {
	b := startLimited(t)
	b.quota("user", "alice", "producer_byte_rate", 8)
	b.Restart()
	b.produce("alice", false)
	b.produce("alice", true)
	b.produce("bob", false)
	b.ask("alice", &kmsg.MetadataRequest{Version: 8}, false)
	b.quota("user", "alice", "producer_byte_rate", 0)
	if offset := b.produce("alice", false); offset != 3 {
		t.Errorf("the fourth record has the offset %d", offset)
	}
}

func TestAThrottledFetchLosesNothing(t *testing.T) {
	b := startLimited(t)
	fetch := func(session, epoch int32, waits bool) *kmsg.FetchResponse {
		t.Helper()
		req := &kmsg.FetchRequest{Version: 8, ReplicaID: -1, MaxBytes: 1 << 20, SessionID: session, SessionEpoch: epoch}
		if epoch == 0 {
			req.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1 << 20}}}}
		}
		return b.ask("alice", req, waits).(*kmsg.FetchResponse)
	}
	b.quota("user", "alice", "consumer_byte_rate", 1)
	session := fetch(0, 0, false).SessionID
	b.ask("bob", &kmsg.FetchRequest{Version: 8, ReplicaID: -1, SessionID: session, SessionEpoch: -1}, false) // not his to close
	b.produce("bob", false)
	b.produce("bob", false)
	if full, next := fetch(0, 0, true), fetch(session, 1, true); full.SessionID != 0 || next.SessionID != session || len(full.Topics)+len(next.Topics) > 0 {
		t.Errorf("throttled answers: %+v, %+v", full, next)
	}
	b.quota("user", "alice", "consumer_byte_rate", 8) // enough for one batch, if those withheld were not counted
	if n := len(fetch(session, 2, false).Topics[0].Partitions[0].RecordBatches); n < 20_000 || n > 8*3600 {
		t.Errorf("%d bytes", n)
	}
}

func TestTimeOfRequests(t *testing.T) {
	b := startLimited(t)
	b.quota("user", "alice", "request_percentage", 1e-12)
	b.quota("user", "ANONYMOUS", "request_percentage", 1e-12)
	b.ask("alice", &kmsg.MetadataRequest{Version: 8}, true)
	b.ask("bob", &kmsg.MetadataRequest{Version: 8}, false)
	b.ask("alice", &kmsg.FetchRequest{Version: 8, ReplicaID: -1, SessionID: 1, SessionEpoch: 1}, true)
	b.ask("alice", &kmsg.FetchRequest{Version: 8, ReplicaID: 2}, false)
	if resp := rig.DialRaw(t, b.Addr()).MustAsk(t, &kmsg.ApiVersionsRequest{Version: 2}).(*kmsg.ApiVersionsResponse); resp.ThrottleMillis != 0 {
		t.Error("a client that has not logged in yet counts as ANONYMOUS")
	}
}

func TestChangesOfTopics(t *testing.T) {
	b := startLimited(t)
	b.quota("user", "alice", "controller_mutation_rate", 0.001)
	create := func(version int16, names ...string) (codes []int16) {
		req := &kmsg.CreateTopicsRequest{Version: version, TimeoutMillis: 1000}
		for _, name := range names {
			req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 2, ReplicationFactor: 1})
		}
		for _, x := range b.ask("alice", req, true).(*kmsg.CreateTopicsResponse).Topics {
			codes = append(codes, x.ErrorCode)
		}
		return codes
	}
	got := create(6, "t", "a", "b")
	grown := b.ask("alice", &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: 1000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "t", Count: 2}}}, true)
	deleted := b.ask("alice", &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 1000, TopicNames: []string{"t"}}, true)
	b.ask("alice", &kmsg.MetadataRequest{Version: 3, Topics: []kmsg.MetadataRequestTopic{{Topic: new("b")}}}, false) // does not make it
	got = append(got, grown.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode, deleted.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode)
	exists, over := kerr.TopicAlreadyExists.Code, kerr.ThrottlingQuotaExceeded.Code
	if got, want := append(got, create(5, "t", "b")...), []int16{exists, 0, over, over, over, exists, 0}; !slices.Equal(got, want) {
		t.Errorf("codes %v, want %v", got, want)
	}
}

func TestALimitOnConnectionsActsAtOnce(t *testing.T) {
	b := startLimited(t)
	admin := kadm.NewClient(rig.ClientOf(t, b, as("admin")))
	for _, limit := range []string{"localhost:0", "127.0.0.1:100", "[::ffff:127.0.0.1]:0"} {
		altered, err := admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "max.connections.per.ip.overrides", Value: &limit}}, 1)
		if err != nil || altered[0].Err != nil {
			t.Fatal(altered, err)
		}
		if _, err := rig.DialRaw(t, b.Addr()).Ask(&kmsg.ApiVersionsRequest{}); (err != nil) != strings.HasSuffix(limit, ":0") {
			t.Errorf("%s: %v", limit, err)
		}
	}
}

func TestTelemetryIsAnswered(t *testing.T) {
	b := startLimited(t)
	for want, spoil := range map[error]func(*kmsg.PushTelemetryRequest){
		nil:                             func(*kmsg.PushTelemetryRequest) {},
		kerr.ThrottlingQuotaExceeded:    func(r *kmsg.PushTelemetryRequest) { b.ask("bob", r, false) },
		kerr.InvalidRequest:             func(r *kmsg.PushTelemetryRequest) { r.ClientInstanceID = [16]byte{} },
		kerr.UnknownSubscriptionID:      func(r *kmsg.PushTelemetryRequest) { r.SubscriptionID++ },
		kerr.UnsupportedCompressionType: func(r *kmsg.PushTelemetryRequest) { r.CompressionType = 5 },
		kerr.TelemetryTooLarge:          func(r *kmsg.PushTelemetryRequest) { r.Metrics = make([]byte, 1<<20+1) },
	} {
		s := b.ask("bob", &kmsg.GetTelemetrySubscriptionsRequest{}, false).(*kmsg.GetTelemetrySubscriptionsResponse)
		req := &kmsg.PushTelemetryRequest{ClientInstanceID: s.ClientInstanceID, SubscriptionID: s.SubscriptionID}
		spoil(req)
		if got := kerr.ErrorForCode(b.ask("bob", req, false).(*kmsg.PushTelemetryResponse).ErrorCode); got != want {
			t.Errorf("%v, want %v", got, want)
		}
	}
}
