package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestProduceReadsFilesAsPeopleSaveThem: each text becomes the records that the person sees in it.
func TestProduceReadsFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	var wide []byte
	for _, c := range utf16.Encode([]rune("\ufeffä:1\r\n\r\nb:2\r\n")) {
		wide = append(wide, byte(c), byte(c>>8))
	}
	json := []string{"--input", "json"}
	for name, c := range map[string]struct {
		input, want string
		args        []string
	}{
		"bom":             {"\ufeffalice:1\nalice:2\n", "alice=1,alice=2,", []string{"-k", ":"}},
		"utf16":           {string(wide), "ä=1,b=2,", []string{"-k", ":"}},
		"blank":           {"a:1\n\n  \nb:2\n\n", "a=1,b=2,", []string{"-k", ":"}},
		"blank-values":    {"a\n\nb\n", "=a,=,=b,", nil},
		"no-text":         {"a\xff\r\nb\x80\n", "=a\xff,=b\x80,", nil},
		"tab":             {"a\t1\nb\\t\t2\n", "a=1,b\\t=2,", []string{"-k", `\t`}},
		"hive":            {"a\x011\n", "a=1,", []string{"--key-separator", `\x01`}},
		"json-bom":        {"\ufeff{\"value\":\"a\"}\n{\"value\":\"b\"}\n", "=a,=b,", json},
		"json-blank":      {"{\"value\":\"a\"}\n\n \t\n{\"value\":\"b\"}\n\n", "=a,=b,", json},
		"json-one-line":   {`{"value":"a"} {"value":"b"}{"value":"c"}`, "=a,=b,=c,", json},
		"json-mac":        {"{\"value\":\"a\"}\r{\"value\":\"b\"}\r", "=a,=b,", json},
		"json-array":      {"[\n  {\n    \"key\": \"}\\\"]\",\n    \"value\": \"a\"\n  },\n  {\"value\": \"b\"}\n]\n", "}\"]=a,=b,", json},
		"json-values":     {`{"key":7,"value":5.0}{"value":{"a": [1, true]}}{"value":false}`, `7=5.0,={"a":[1,true]},=false,`, json},
		"json-partitions": {`{"value":"a","partition":"0","offset":"17","topic":null}`, "=a,", json},
	} {
		t.Run(name, func(t *testing.T) {
			s := shell{t, s.addr}
			s.ok(c.input, append([]string{"produce", name}, c.args...)...)
			s.equal(s.ok("", "consume", name, "--to", "end", "--format", "%k=%v,"), c.want)
		})
	}
}

// TestCopyKeepsEverything: what consume --json prints of old records with any bytes, produce --input json writes the same again.
func TestCopyKeepsEverything(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t, "num.partitions", "2")}
	lines := `{"partition":1,"timestamp":0,"key":null,"value":""}
{"partition":1,"timestamp":1577836800123,"key":"","value":null,"headers":[{"key":"h","value":null},{"key":"h","value":""},{"key":"","keyBase64":"/w==","value":null,"valueBase64":"AP8="}]}
{"partition":1,"timestamp":1797724800,"key":null,"keyBase64":"wyg=","value":"<\u0000\u2028é>"}
`
	s.ok(lines, "produce", "old", "--input", "json")
	copied := s.ok("", "consume", "old", "--to", "end", "--json")
	s.ok(copied, "produce", "new", "--input", "json")
	again := s.ok("", "consume", "new", "--to", "end", "--json")
	s.equal(strings.ReplaceAll(again, `"topic":"new"`, `"topic":"old"`), copied)
	for i, line := range strings.Split(strings.TrimSpace(copied), "\n") {
		got, err := parseJSONRecord([]byte(line))
		if err != nil {
			t.Fatal(err)
		}
		want, err := parseJSONRecord([]byte(strings.Split(lines, "\n")[i]))
		if err != nil || !sameRecord(got, want) {
			t.Errorf("%s came back as %s (%v)", strings.Split(lines, "\n")[i], line, err)
		}
	}
}

func sameRecord(a, b *kgo.Record) bool {
	same := a.Partition == b.Partition && a.Timestamp.Equal(b.Timestamp) && sameBytes(a.Key, b.Key) && sameBytes(a.Value, b.Value) && len(a.Headers) == len(b.Headers)
	for i := range a.Headers {
		same = same && a.Headers[i].Key == b.Headers[i].Key && sameBytes(a.Headers[i].Value, b.Headers[i].Value)
	}
	return same
}

// sameBytes tells null from empty.
func sameBytes(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }

// TestProduceNamesTheLine: the error says where it was, what is wrong, and how many records were written before.
func TestProduceNamesTheLine(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	const good = "{\"value\":\"a\"}\n\n{\"value\":\"b\"}\n"
	for bad, want := range map[string]string{
		`{"valu":"x"}`:                      `line 4: a record has no field "valu"; did you mean "value"?`,
		`hello`:                             `line 4: "hello" is no JSON object`,
		`{"value":"x"`:                      `line 4: the JSON object that begins here has no end`,
		`{"value":x}`:                       `line 4: this is no JSON from character 10 on: "x}"`,
		`{"value":"x","timestamp":"later"}`: `line 4: timestamp "later" is no time`,
		`{"value":"x","partition":"first"}`: `line 4: "first" is no whole number`,
		`{"value":"x","value":"y"}`:         `line 4: a field is there twice, once as "x"`,
		`{"value":"\ud800"}`:                `line 4: "\ud800" has half a character in it`,
		`{"value":"x","headers":{"a":"b"}}`: `line 4: headers are a list, as`,
		`{"value":"x","partition":9}`:       `line 4: the topic has no partition 9`,
	} {
		r := s.run(good+bad, "produce", "t", "--input", "json", "--quiet")
		if r.status != exitFailure || !strings.Contains(r.stderr, want) || !strings.Contains(r.stderr, "wrote 2 records to t") {
			t.Errorf("%s: status %d\n%s", bad, r.status, r.stderr)
		}
	}
	if r := s.run(good+`{"value":"x","timestamp":99999999999999}`, "produce", "t", "--input", "json"); r.status != exitFailure || !strings.Contains(r.stderr, "line 1, or one that was sent together with it") ||
		!strings.Contains(r.stderr, "message.timestamp.after.max.ms") {
		t.Errorf("a time in the far future: status %d\n%s", r.status, r.stderr)
	}
	if r := s.run(`{"value":"x","timestamp":1797724800}`, "produce", "t", "--input", "json"); r.status != exitOK || !strings.Contains(r.stderr, "1970-01-21; if it is seconds") {
		t.Errorf("a time in seconds: status %d\n%s", r.status, r.stderr)
	}
}

// endless is a line without end.
type endless struct{ read int }

func (e *endless) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = 'x'
	}
	e.read += len(p)
	return len(p), nil
}

// TestLineWithoutEndIsRefusedAtTheLimit and not read into memory first.
func TestLineWithoutEndIsRefusedAtTheLimit(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	s.ok("", "topics", "create", "t", "--config", "max.message.bytes=100000")
	for input, most := range map[string]int{"lines": 300_000, "json": 1_000_000} {
		var in endless
		var stderr bytes.Buffer
		var source io.Reader = &in
		if input == "json" {
			source = io.MultiReader(strings.NewReader(`{"value":"`), &in)
		}
		status := Main(context.Background(), []string{"produce", "t", "--input", input, "--bootstrap", s.addr}, source, io.Discard, &stderr)
		if status != exitFailure || in.read > most || !strings.Contains(stderr.String(), "line 1: the record is larger than the 98 KiB that topic t takes") ||
			!strings.Contains(stderr.String(), "samsa topics alter t --config max.message.bytes=") {
			t.Errorf("%s: status %d after %d bytes\n%s", input, status, in.read, stderr.String())
		}
	}
	if err := (batchLimit{"t", largestBatchBytes}).exceeded(); !strings.Contains(hintOf(err), "several records") {
		t.Errorf("what no topic can take: %v, %s", err, hintOf(err))
	}
}

func TestJSONObjectsAreFoundInPieces(t *testing.T) {
	t.Parallel()
	in := jsonInput(strings.NewReader("{\"a\":\n\"}\"}\n{}"), 12)
	for _, want := range []numberedLine{{1, []byte("{\"a\":\n\"}\"}")}, {3, []byte("{}")}} {
		if got, err := in(); err != nil || got.number != want.number || !bytes.Equal(got.text, want.text) {
			t.Errorf("%d %q, %v; want %d %q", got.number, got.text, err, want.number, want.text)
		}
	}
	if _, err := in(); !errors.Is(err, io.EOF) {
		t.Error(err)
	}
}

func TestUnescape(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`:`: ":", `\t`: "\t", `\n`: "\n", `\0`: "\x00", `\001`: "\x01", `\x1f`: "\x1f", `\u2028`: "\u2028", `\\`: `\`, `\`: `\`, `\N`: `\N`, `a\tb\`: "a\tb\\", `\08`: "\x008",
	} {
		if got := unescape(text); got != want {
			t.Errorf("%s is %q, want %q", text, got, want)
		}
	}
}
