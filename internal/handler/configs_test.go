package handler

import (
	"bufio"
	"compress/gzip"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/loglevel"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// configNode is a node that can answer the config APIs: metadata and controller are real, on a file system in memory.
type configNode struct {
	t     *testing.T
	h     *Handler
	store *metadata.Store
}

// recordedFile is how the broker whose answers were recorded was started.
var recordedFile = map[string]string{
	"process.roles": "broker,controller", "node.id": "1", "listeners": "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
	"advertised.listeners": "PLAINTEXT://127.0.0.1:9092", "controller.listener.names": "CONTROLLER",
	"listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT", "controller.quorum.bootstrap.servers": "127.0.0.1:9093",
	"log.dirs": "/data", "num.partitions": "1", "offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1",
	"transaction.state.log.min.isr": "1", "share.coordinator.state.topic.replication.factor": "1", "share.coordinator.state.topic.min.isr": "1",
	"group.initial.rebalance.delay.ms": "0",
}

func newConfigNode(t *testing.T) *configNode {
	t.Helper()
	static, warnings, err := config.Load(recordedFile)
	if err != nil || warnings != nil {
		t.Fatal(err, warnings)
	}
	fs := vfs.NewMem()
	if err := metadata.Format(fs, metadata.FormatOptions{Dirs: []string{"/data"}, NodeID: 1}); err != nil {
		t.Fatal(err)
	}
	n := &configNode{t: t}
	n.store = openStore(t, fs)
	layers := func() config.Layers {
		i := n.store.Image()
		return config.Layers{
			Static: static, NodeID: 1,
			Broker:  i.Config(metadata.ConfigResource{Type: metadata.BrokerResource, Name: "1"}),
			Cluster: i.Config(metadata.ConfigResource{Type: metadata.BrokerResource}),
		}
	}
	broker := stored.NewRegisterBrokerRecord()
	broker.BrokerID, broker.Fenced = 1, false
	n.append(&broker)
	levels := new(loglevel.Levels)
	logger := slog.New(levels.Handler(slog.NewTextHandler(t.Output(), nil)))
	logger.With(loglevel.Room, "wire")
	n.h = New(Deps{
		Config: layers, Metadata: n.store, NodeID: 1, Logger: logger, Levels: levels,
		Controller: controller.New(controller.Options{Store: n.store, NodeID: 1, Config: controller.Config{Layers: layers}}),
	})
	return n
}

func (n *configNode) append(records ...stored.Message) {
	n.t.Helper()
	if _, err := n.store.Append(records...); err != nil {
		n.t.Fatal(err)
	}
}

// topic makes a topic of one partition with configs "key=value".
func (n *configNode) topic(name string, configs ...string) {
	n.t.Helper()
	id := record.UUID{0: 7, 1: byte(n.store.Image().Topics.Len())}
	topic, partition := stored.NewTopicRecord(), stored.NewPartitionRecord()
	topic.Name, topic.TopicID = name, id
	partition.PartitionID, partition.TopicID, partition.Leader, partition.Replicas, partition.ISR = 0, id, 1, []int32{1}, []int32{1}
	records := []stored.Message{&topic, &partition}
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		r := stored.NewConfigRecord()
		r.ResourceType, r.ResourceName, r.Name, r.Value = metadata.TopicResource, name, key, &value
		records = append(records, &r)
	}
	n.append(records...)
}

// ask sends a request through its encoding and back, as a client would see it.
func (n *configNode) ask(req kmsg.Request) kmsg.Response {
	n.t.Helper()
	return askHandler(n.t, n.h, req)
}

func askHandler(t *testing.T, h *Handler, req kmsg.Request) kmsg.Response {
	t.Helper()
	body := kmsg.RequestForKey(req.Key())
	body.SetVersion(req.GetVersion())
	if err := body.ReadFrom(req.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	r := &wire.Request{Key: req.Key(), Version: req.GetVersion(), Body: body, Client: &wire.Client{Principal: wire.Anonymous}, Listener: &wire.Listener{Name: "PLAINTEXT"}, Received: time.Now()}
	reply := h.Handle(context.Background(), r)
	resp := req.ResponseKind()
	reply.Body.SetVersion(req.GetVersion())
	if err := resp.ReadFrom(reply.Body.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	return resp
}

// recorded is one question with the answer of Kafka 4.4.0.
type recorded struct {
	Q, API, Ask string
	Version     int16
	Answer      any
}

func recordings(t *testing.T, family string) []recorded {
	t.Helper()
	return recordingsIn(t, "testdata/configs_answers.jsonl.gz", family)
}

func recordingsIn(t *testing.T, file, family string) []recorded {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	var out []recorded
	s := bufio.NewScanner(z)
	s.Buffer(nil, 1<<20)
	for s.Scan() {
		var r recorded
		if err := json.Unmarshal(s.Bytes(), &r); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(r.Q, family+"/") {
			out = append(out, r)
		}
	}
	if len(out) < 10 {
		t.Fatalf("only %d recordings of %s", len(out), family)
	}
	return out
}

func (r recorded) request(t *testing.T) kmsg.Request {
	t.Helper()
	for key := range int16(100) {
		if req := kmsg.RequestForKey(key); req != nil && kmsg.NameForKey(key) == r.API {
			req.SetVersion(r.Version)
			var ask any
			if err := json.Unmarshal([]byte(r.Ask), &ask); err != nil {
				t.Fatal(err)
			}
			fill(reflect.ValueOf(req).Elem(), ask)
			return req
		}
	}
	t.Fatalf("no API %s", r.API)
	return nil
}

// fill sets v from decoded JSON. encoding/json would want kmsg's named numbers by their names, which the numbers that
// no broker knows do not have.
func fill(v reflect.Value, x any) {
	switch x := x.(type) {
	case nil:
	case map[string]any:
		for name, value := range x {
			fill(v.FieldByName(name), value)
		}
	case []any:
		v.Set(reflect.MakeSlice(v.Type(), len(x), len(x)))
		for i, e := range x {
			fill(v.Index(i), e)
		}
	case float64:
		switch v.Kind() {
		case reflect.Float64:
			v.SetFloat(x)
		case reflect.Uint16:
			v.SetUint(uint64(x))
		default:
			v.SetInt(int64(x))
		}
	case bool:
		v.SetBool(x)
	case string:
		if v.Kind() == reflect.Pointer {
			v.Set(reflect.New(v.Type().Elem()))
			v = v.Elem()
		}
		switch v.Kind() {
		case reflect.Slice:
			v.SetBytes([]byte(x))
		case reflect.Array:
			id, _ := hex.DecodeString(x)
			reflect.Copy(v, reflect.ValueOf(id))
		default:
			v.SetString(x)
		}
	}
}

// replay asks each question and compares.
func replay(t *testing.T, family string, ask func(kmsg.Request) kmsg.Response) {
	t.Helper()
	for _, r := range recordings(t, family) {
		got, want := tree(reflect.ValueOf(ask(r.request(t))).Elem(), ""), r.Answer
		if g, w := jsonOf(got), jsonOf(want); g != w {
			t.Errorf("%s %s\n got %s\nwant %s", r.Q, r.Ask, firstDifference(g, w), firstDifference(w, g))
		}
	}
}

func firstDifference(a, b string) string {
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	return a[max(i-200, 0):min(i+300, len(a))]
}

func jsonOf(x any) string {
	b, err := json.Marshal(x)
	if err != nil {
		panic(err)
	}
	return string(b)
}

// tree turns a response into what the recordings hold: codes by name, texts blanked, arrays sorted unless their
// order counts.
func tree(v reflect.Value, field string) any {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return nil
		}
		return tree(v.Elem(), field)
	case reflect.Struct:
		return treeOfStruct(v)
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return string(v.Bytes())
		}
		if v.IsNil() {
			return nil
		}
		out := make([]any, v.Len())
		for i := range out {
			out[i] = tree(v.Index(i), field)
		}
		if field != "ConfigSynonyms" {
			slices.SortStableFunc(out, func(a, b any) int { return strings.Compare(jsonOf(a), jsonOf(b)) })
		}
		return out
	case reflect.String:
		if field == "ErrorMessage" && v.String() != "" {
			return "(text)"
		}
		return v.String()
	case reflect.Bool:
		return v.Bool()
	case reflect.Float64:
		return v.Float()
	case reflect.Uint16:
		return int64(v.Uint())
	case reflect.Array:
		return fmt.Sprintf("%x", v.Interface())
	}
	return treeOfNumber(v.Int(), field)
}

func treeOfNumber(n int64, field string) any {
	switch {
	case field == "ErrorCode" && n == 0:
		return "0"
	case field == "ErrorCode":
		return fmt.Sprintf("%d %s", n, kerr.TypedErrorForCode(int16(n)).Message)
	case (field == "TotalBytes" || field == "UsableBytes") && n > 0:
		return "*"
	}
	return n
}

func treeOfStruct(v reflect.Value) any {
	m := map[string]any{}
	for i := range v.NumField() {
		switch name := v.Type().Field(i).Name; name {
		case "Version", "ThrottleMillis", "Documentation", "UnknownTags":
		default:
			m[name] = tree(v.Field(i), name)
		}
	}
	if m["Source"] == int64(config.SourceStatic) && m["Value"] != nil {
		m["Value"] = "STATIC"
	}
	return m
}

// Every question about configs is answered as Kafka 4.4.0 answered it.
func TestDescribeConfigsAnswers(t *testing.T) {
	n := newConfigNode(t)
	n.topic("ans-dc", "retention.ms=-1", "cleanup.policy=compact")
	replay(t, "describe configs", n.ask)
}

func TestAlterConfigsAnswers(t *testing.T) {
	n := newConfigNode(t)
	n.topic("ans-ac")
	n.topic("ans-dc")
	replay(t, "alter configs", n.ask)
}

func openStore(t *testing.T, fs vfs.FS) *metadata.Store {
	t.Helper()
	meta, err := checkpoint.ReadMetaProperties(fs, "/data/"+checkpoint.MetaPropertiesFile)
	if err != nil {
		t.Fatal(err)
	}
	s, err := metadata.Open(metadata.Options{
		FS: fs, Handles: vfs.NewHandles(fs, 100), Dir: "/data", NodeID: 1, ClusterID: meta.ClusterID, DirectoryID: meta.DirectoryID,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}
