package config

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func readGzip(t *testing.T, path string) []byte {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// describedKey is what a Kafka 4.4.0 broker tells of one key with nothing set.
type describedKey struct {
	Name, Type          string
	Default             *string
	ReadOnly, Sensitive bool
	Synonyms            []string
}

// CFG-5: the keys are those that a Kafka 4.4.0 broker describes, and they look the same.
func TestKeysAreKafkas(t *testing.T) {
	var want map[string][]describedKey
	if err := json.Unmarshal(readGzip(t, "testdata/configs.json.gz"), &want); err != nil {
		t.Fatal(err)
	}
	var l Layers
	got := map[string][]Entry{
		"broker": l.DescribeBroker(), "topic": l.DescribeTopic(nil),
		"group": l.DescribeGroup(nil), "client-metrics": l.DescribeClientMetrics(nil),
	}
	for label, keys := range want {
		if len(keys) != len(got[label]) {
			t.Errorf("%s: %d keys, want %d", label, len(got[label]), len(keys))
		}
		for _, k := range keys {
			i := slices.IndexFunc(got[label], func(e Entry) bool { return e.Name == k.Name })
			if i < 0 {
				t.Errorf("%s: %s is missing", label, k.Name)
				continue
			}
			compareKey(t, label, got[label][i], k)
		}
	}
}

func compareKey(t *testing.T, label string, e Entry, k describedKey) {
	t.Helper()
	if e.Type.String() != k.Type || e.ReadOnly != k.ReadOnly || e.Sensitive != k.Sensitive || !reflect.DeepEqual(e.Value, k.Default) {
		t.Errorf("%s %s: %v %v %v %v, want %+v", label, e.Name, e.Type, e.ReadOnly, e.Sensitive, e.Value, k)
	}
	if e.Source != SourceDefault {
		t.Errorf("%s %s: source %d", label, e.Name, e.Source)
	}
	if e.Doc == "" {
		t.Errorf("%s %s: no explanation", label, e.Name)
	}
	// A key that the recording broker had in its file lists the file's synonym too.
	names := []string{}
	for _, s := range e.Synonyms {
		names = append(names, s.Name)
	}
	if want := slices.Compact(slices.Clone(k.Synonyms)); !slices.Equal(names, want) && !fileOnly(e, want) {
		t.Errorf("%s %s: synonyms %v, want %v", label, e.Name, names, want)
	}
}

// fileOnly tells whether the synonym recorded can only have come from the recording broker's file.
func fileOnly(e Entry, recorded []string) bool {
	return e.Value == nil && len(e.Synonyms) == 0 && len(recorded) == 1 && recorded[0] == e.Name
}

// CFG-5: each key accepts what Kafka 4.4.0's own definition accepts, and shows it in the same form.
func TestValuesAreKafkas(t *testing.T) {
	sets := map[string]*Set{"broker": BrokerKeys(), "topic": TopicKeys(), "group": GroupKeys(), "client-metrics": ClientMetricsKeys()}
	lines := strings.Split(strings.TrimSpace(string(readGzip(t, "testdata/validity.jsonl.gz"))), "\n")
	var head struct{ Candidates []string }
	if err := json.Unmarshal([]byte(lines[0]), &head); err != nil {
		t.Fatal(err)
	}
	tested := 0
	for _, line := range lines[1:] {
		var k struct {
			Set, Name string
			OK        map[string]string
		}
		if err := json.Unmarshal([]byte(line), &k); err != nil {
			t.Fatal(err)
		}
		d := sets[k.Set].Lookup(k.Name)
		if d == nil {
			if k.Set != "topic" { // a topic's definition holds the broker's log keys too
				t.Errorf("%s %s is missing", k.Set, k.Name)
			}
			continue
		}
		for _, c := range head.Candidates {
			want, accepted := k.OK[c]
			v, err := d.Parse(c)
			tested++
			switch {
			case accepted != (err == nil):
				t.Errorf("%s %s=%q: %v, Kafka accepts: %v", k.Set, k.Name, c, err, accepted)
			case accepted && d.Type != Password && v.text(d.Type) != want:
				t.Errorf("%s %s=%q shows %q, want %q", k.Set, k.Name, c, v.text(d.Type), want)
			}
		}
	}
	if tested < 30000 {
		t.Errorf("only %d values tested", tested)
	}
}

// Every default and every rule of a key go together.
func TestDefaultsParse(t *testing.T) {
	for _, s := range []*Set{BrokerKeys(), TopicKeys(), GroupKeys(), ClientMetricsKeys()} {
		for d := range s.All() {
			if d.Default == nil {
				continue
			}
			v, err := d.Parse(*d.Default)
			if err != nil || v.text(d.Type) != *d.Default {
				t.Errorf("%s: default %q: %q, %v", d.Name, *d.Default, v.text(d.Type), err)
			}
		}
	}
}

// cases reads lines "ok k=v;k=v" and "refused k=v;k=v".
func cases(t *testing.T, path string) (out []struct {
	accepted bool
	text     string
	props    map[string]string
}) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for s := bufio.NewScanner(f); s.Scan(); {
		verdict, text, _ := strings.Cut(s.Text(), " ")
		props := map[string]string{}
		for _, kv := range strings.Split(text, ";") {
			k, v, _ := strings.Cut(kv, "=")
			props[k] = v
		}
		out = append(out, struct {
			accepted bool
			text     string
			props    map[string]string
		}{verdict == "ok", text, props})
	}
	if len(out) < 20 {
		t.Fatalf("%s: only %d cases", path, len(out))
	}
	return out
}

// What Kafka 4.4.0 says to whole property files, with the differences there are.
func TestFilesAreJudgedAsKafkaDoes(t *testing.T) {
	differs := map[string]string{
		"listeners=PLAINTEXT://:65536,CONTROLLER://:9093": "Kafka fails when it binds",
		"listeners=PLAINTEXT://:-1,CONTROLLER://:9093":    "Kafka fails when it binds",
		"remote.log.storage.system.enable=true":           "no tiered storage yet",
		"authorizer.class.name=no.such.Authorizer":        "only the standard one is known; Kafka fails when it starts it",
		"controller.quorum.bootstrap.servers=":            "a node is its own controller",
	}
	for _, c := range cases(t, "testdata/broker_cases.txt") {
		props := map[string]string{
			"process.roles": "broker,controller", "node.id": "1", "listeners": "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
			"controller.listener.names": "CONTROLLER", "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
			"controller.quorum.bootstrap.servers": "127.0.0.1:9093",
		}
		for k, v := range c.props {
			props[k] = v
		}
		_, _, err := Load(props)
		_, known := differs[c.text]
		if same := (err == nil) == c.accepted; same == known {
			t.Errorf("%s: %v, Kafka accepts: %v, known difference: %v", c.text, err, c.accepted, known)
		}
	}
}

// T-16: topic configs are judged as Kafka judges them; unlikely combinations are accepted.
func TestT16TopicConfigs(t *testing.T) {
	for _, c := range cases(t, "testdata/topic_cases.txt") {
		err := ValidateTopic(Layers{}, c.props)
		want := c.accepted
		if c.text == "remote.storage.enable=true" {
			want = false // refused by another check of Kafka's controller while tiered storage is off
		}
		if (err == nil) != want {
			t.Errorf("%s: %v, Kafka accepts: %v", c.text, err, want)
		}
		var unknown *UnknownError
		if isUnknown := errors.As(err, &unknown); isUnknown != (TopicKeys().Lookup(firstKey(c.text)) == nil) {
			t.Errorf("%s: %v", c.text, err)
		}
	}
	warned := TopicWarnings(Layers{}, "t", map[string]string{"retention.ms": "1", "segment.ms": "100000"})
	if len(warned) != 1 || warned[0].Key != "retention.ms" {
		t.Errorf("retention below segment.ms: warnings %v", warned)
	}
	if warned := TopicWarnings(Layers{}, "t", nil); warned != nil {
		t.Errorf("defaults: warnings %v", warned)
	}
}

func firstKey(text string) string {
	key, _, _ := strings.Cut(text, "=")
	return key
}

func TestGroupConfigs(t *testing.T) {
	for _, c := range cases(t, "testdata/group_cases.txt") {
		if err := ValidateGroup(Layers{}, c.props); (err == nil) != c.accepted {
			t.Errorf("%s: %v, Kafka accepts: %v", c.text, err, c.accepted)
		}
	}
}

// java.util.Properties and ParseProperties read the same file the same way.
func TestParsePropertiesReadsWhatJavaReads(t *testing.T) {
	f, err := os.Open("testdata/tricky.properties")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	got, err := ParseProperties(f)
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile("testdata/tricky.json")
	if err != nil {
		t.Fatal(err)
	}
	var want map[string]string
	if err := json.Unmarshal(data, &want); err != nil {
		t.Fatal(err)
	}
	for k := range want {
		if got[k] != want[k] {
			t.Errorf("%q: %q, want %q", k, got[k], want[k])
		}
	}
	if len(got) != len(want) {
		t.Errorf("%d keys, want %d", len(got), len(want))
	}
}
