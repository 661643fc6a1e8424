package handler_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/samsatest"
)

// lines collects what a broker logs.
type lines struct {
	mu   sync.Mutex
	text []string
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, string(p))
	return len(p), nil
}

// with are the lines that have all the words.
func (l *lines) with(words ...string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []string
line:
	for _, s := range l.text {
		for _, w := range words {
			if !strings.Contains(s, w) {
				continue line
			}
		}
		out = append(out, s)
	}
	return out
}

// TestLogSaysWho: the log names who caused a topic to be made, and whom the broker refused and for what, the latter
// once for a client that does not stop. What the client sent is escaped and clipped.
func TestLogSaysWho(t *testing.T) {
	log := &lines{}
	b := samsatest.Start(t, samsatest.Logger(slog.New(slog.NewTextHandler(log, nil))))
	cl, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.ClientID("the\nshop"), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if err := cl.ProduceSync(t.Context(), kgo.StringRecord("one")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if got := log.with("created topics", "topics=orders ", `client_id="the\nshop"`, "client=127.0.0.1:"); len(got) != 1 {
		t.Errorf("who caused the topic to be made: %q", got)
	}
	for range 3 {
		join := kmsg.NewPtrJoinGroupRequest()
		join.Group, join.SessionTimeoutMillis, join.ProtocolType = "g", 1, "consumer"
		join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		if resp, err := join.RequestWith(t.Context(), cl); err != nil || resp.ErrorCode != kerr.InvalidSessionTimeout.Code {
			t.Fatalf("%+v, %v", resp, err)
		}
		create := kmsg.NewPtrCreateTopicsRequest()
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = strings.Repeat("long", 1000), 1, 1
		create.Topics = append(create.Topics, topic)
		if resp, err := create.RequestWith(t.Context(), cl); err != nil || resp.Topics[0].ErrorCode != kerr.InvalidTopicException.Code {
			t.Fatalf("%+v, %v", resp, err)
		}
	}
	if got := log.with("refused", "api=JoinGroup", "code=INVALID_SESSION_TIMEOUT", `client_id="the\nshop"`); len(got) != 1 {
		t.Errorf("a refused member: %q", got)
	}
	if got := log.with("refused", "api=CreateTopics", "code=INVALID_TOPIC_EXCEPTION"); len(got) != 1 || len(got[0]) > 1000 {
		t.Errorf("a refused topic: %q", got)
	}
	if got := log.with("refused"); len(got) != 2 {
		t.Errorf("besides, who was not refused is called so: %q", got)
	}
}
