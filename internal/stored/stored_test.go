package stored

import (
	"bufio"
	"compress/gzip"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
)

type example struct {
	record  string
	version int16
	kind    string
	bytes   []byte
}

// examples reads the encodings that stand in schemas.json.
func examples(t testing.TB) []example {
	text, err := os.ReadFile("schemas.json")
	if err != nil {
		t.Fatal(err)
	}
	var list []struct {
		Record   string
		Versions []struct {
			Version        int16
			ExampleFilled  string
			ExampleDefault string
		}
	}
	if err := json.Unmarshal(text, &list); err != nil {
		t.Fatal(err)
	}
	var out []example
	for _, r := range list {
		for _, v := range r.Versions {
			for kind, text := range map[string]string{"filled": v.ExampleFilled, "default": v.ExampleDefault} {
				b, err := hex.DecodeString(text)
				if err != nil {
					t.Fatal(err)
				}
				if len(b) > 0 || kind == "default" {
					out = append(out, example{r.Record, v.Version, kind, b})
				}
			}
		}
	}
	return out
}

// Every example must decode completely and encode to the same bytes, and a new record must encode to the
// default example.
func TestExamplesRoundTrip(t *testing.T) {
	seen := map[string]bool{}
	for _, x := range examples(t) {
		m := New(x.record)
		if m == nil {
			t.Errorf("%s: no codec", x.record)
			continue
		}
		if x.kind == "default" {
			if got := m.AppendTo(nil, x.version); hex.EncodeToString(got) != hex.EncodeToString(x.bytes) {
				t.Errorf("%s %d: default encodes to %x, want %x", x.record, x.version, got, x.bytes)
			}
		}
		rest, err := m.Decode(x.bytes, x.version)
		if err != nil || len(rest) != 0 {
			t.Errorf("%s %d %s: %d bytes left, %v", x.record, x.version, x.kind, len(rest), err)
			continue
		}
		if got := m.AppendTo(nil, x.version); hex.EncodeToString(got) != hex.EncodeToString(x.bytes) {
			t.Errorf("%s %d %s:\n got %x\nwant %x", x.record, x.version, x.kind, got, x.bytes)
		}
		seen[x.record] = true
	}
	if len(seen) != 96 {
		t.Errorf("%d records, want 96", len(seen))
	}
}

// testdata/json.txt.gz holds what the JSON converters of Apache Kafka 4.4.0 print for the examples: record,
// version, kind, JSON.
func TestJSONEqualsKafka(t *testing.T) {
	byKey := map[string][]byte{}
	for _, x := range examples(t) {
		byKey[x.record+" "+strconv.Itoa(int(x.version))+" "+x.kind] = x.bytes
	}
	lines := 0
	for _, line := range gzipLines(t, "testdata/json.txt.gz") {
		f := strings.SplitN(line, " ", 4)
		version, _ := strconv.Atoi(f[1])
		m := New(f[0])
		if _, err := m.Decode(byKey[strings.Join(f[:3], " ")], int16(version)); err != nil {
			t.Errorf("%s: %v", line, err)
			continue
		}
		if got := string(m.AppendJSON(nil, int16(version))); got != f[3] {
			t.Errorf("%s %s %s:\n got %s\nwant %s", f[0], f[1], f[2], got, f[3])
		}
		lines++
	}
	if lines < 200 {
		t.Errorf("%d lines", lines)
	}
}

func gzipLines(t testing.TB, path string) []string {
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	s := bufio.NewScanner(z)
	s.Buffer(nil, 1<<20)
	for s.Scan() {
		out = append(out, s.Text())
	}
	if s.Err() != nil {
		t.Fatal(s.Err())
	}
	return out
}

// An encoding that is cut anywhere must give an error, never a panic, and never the whole record.
func TestCutExamples(t *testing.T) {
	for _, x := range examples(t) {
		for n := range x.bytes {
			m := New(x.record)
			if _, err := m.Decode(x.bytes[:n:n], x.version); !errors.Is(err, ErrShort) {
				t.Errorf("%s %d %s cut at %d: %v", x.record, x.version, x.kind, n, err)
			}
		}
	}
}

func TestUnknownTagsAreKept(t *testing.T) {
	b, _ := hex.DecodeString("0361620000000000000000000000000000000102" + "0901aa" + "c80102bbcc")
	var m TopicRecord
	if rest, err := m.Decode(b, 0); err != nil || len(rest) != 0 {
		t.Fatal(rest, err)
	}
	if got := m.AppendTo(nil, 0); string(got) != string(b) {
		t.Errorf("got %x, want %x", got, b)
	}
}

func TestMalformed(t *testing.T) {
	for _, c := range []struct {
		name, record string
		version      int16
		hex          string
		want         error
	}{
		{"version", "TopicRecord", 1, "", ErrVersion},
		{"negative version", "TopicRecord", -1, "", ErrVersion},
		{"null name", "TopicRecord", 0, "0000", ErrMalformed},
		{"string longer than the bytes", "TopicRecord", 0, "ffffffff0f", ErrShort},
		{"varint over 32 bits", "TopicRecord", 0, "ffffffffff7f", ErrMalformed},
		{"array longer than the bytes", "DelegationTokenRecord", 0, "0101ffffffff0f", ErrShort},
		{"negative array", "ConsumerProtocolAssignment", 0, "fffffffe", ErrMalformed},
		{"tag longer than the bytes", "NoOpRecord", 0, "0105ff01", ErrShort},
		{"leftover in a tag", "BeginTransactionRecord", 0, "010003026100", ErrMalformed},
		{"tag value too short", "BeginTransactionRecord", 0, "01000103", ErrShort},
	} {
		b, err := hex.DecodeString(c.hex)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := New(c.record).Decode(b, c.version); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

// testdata/dump.txt.gz holds records that Apache Kafka 4.4.0 wrote, with what its dump tool prints (cut at 400
// characters a line): family, key, value (or "-"), text.
func TestDumpEqualsKafka(t *testing.T) {
	count := map[string]int{}
	for _, line := range gzipLines(t, "testdata/dump.txt.gz") {
		f := strings.SplitN(line, " ", 4)
		got, err := dumpText(f[0], f[1], f[2])
		if err != nil {
			t.Errorf("%.80s: %v", line, err)
			continue
		}
		// The tool names transaction states and unpacks the consumer protocol inside classic groups: both are
		// left to package inspect.
		f[3], _, _ = strings.Cut(f[3], `,"subscription":{`)
		for code, name := range []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"} {
			f[3] = strings.Replace(f[3], `"transactionStatus":"`+name+`"`, `"transactionStatus":`+strconv.Itoa(code), 1)
		}
		if len(got) < len(f[3]) || got[:len(f[3])] != f[3] {
			t.Errorf("%s:\n got %s\nwant %s", f[0], got, f[3])
		}
		count[f[0]]++
	}
	for _, family := range []string{"metadata", "group", "txn", "share", "control"} {
		if count[family] == 0 {
			t.Errorf("no line of %s", family)
		}
	}
}

func dumpText(family, keyHex, valueHex string) (string, error) {
	value, err := hex.DecodeString(strings.TrimPrefix(valueHex, "-"))
	if err != nil {
		return "", err
	}
	switch family {
	case "metadata":
		m, version, err := DecodeFrame(value)
		if err != nil {
			return "", err
		}
		if got, err := AppendFrame(nil, m, version); err != nil || string(got) != string(value) {
			return "", errors.New("does not encode to the same bytes")
		}
		return `{"type":"` + DumpName(m) + `","version":` + strconv.Itoa(int(version)) + `,"data":` + string(m.AppendJSON(nil, version)) + "}", nil
	case "control":
		m := New(map[string]string{
			"LeaderChange": "LeaderChangeMessage", "KRaftVersion": "KRaftVersionRecord", "KRaftVoters": "VotersRecord",
			"SnapshotHeader": "SnapshotHeaderRecord", "SnapshotFooter": "SnapshotFooterRecord",
		}[keyHex])
		_, err := m.Decode(value, 0)
		return string(m.AppendJSON(nil, 0)), err
	}
	newKey, newValue := NewGroupKey, NewGroupValue
	switch family {
	case "txn":
		newKey, newValue = NewTxnKey, NewTxnValue
	case "share":
		newKey, newValue = NewShareKey, NewShareValue
	}
	key, err := hex.DecodeString(keyHex)
	if err != nil {
		return "", err
	}
	k, err := DecodeKey(key, newKey)
	if err != nil {
		return "", err
	}
	if got, err := AppendKey(nil, k); err != nil || string(got) != string(key) {
		return "", errors.New("key does not encode to the same bytes")
	}
	text := `{"type":"` + strconv.Itoa(int(k.APIKey())) + `","data":` + string(k.AppendJSON(nil, 0)) + "} "
	if valueHex == "-" {
		return text + "<DELETE>", nil
	}
	v, version, err := DecodeValue(value, k.APIKey(), newValue)
	if err != nil {
		return "", err
	}
	if got, err := AppendValue(nil, v, version); err != nil || string(got) != string(value) {
		return "", errors.New("value does not encode to the same bytes")
	}
	return text + `{"version":"` + strconv.Itoa(int(version)) + `","data":` + string(v.AppendJSON(nil, version)) + "}", nil
}

func TestFrameErrors(t *testing.T) {
	for _, c := range []struct {
		name, hex string
		want      error
	}{
		{"empty", "", ErrShort},
		{"frame 0", "001400", ErrMalformed},
		{"unknown record", "014000", ErrUnknownRecord},
		{"record id that would wrap", "01808080800800", ErrUnknownRecord},
		{"newer version", "010205", ErrVersion},
		{"leftover", "0114000000", ErrMalformed},
	} {
		b, _ := hex.DecodeString(c.hex)
		if _, _, err := DecodeFrame(b); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
	if _, err := DecodeKey([]byte{0, 9}, NewGroupKey); !errors.Is(err, ErrUnknownRecord) {
		t.Errorf("key of unused type 9: %v", err)
	}
}

func TestJSONNumbersAndText(t *testing.T) {
	for v, want := range map[float64]string{
		0: "0.0", 1: "1.0", 1024: "1024.0", 0.25: "0.25", 1e7: "1.0E7", 12345678: "1.2345678E7", 1e-4: "1.0E-4", -2.5: "-2.5", 1.5e300: "1.5E300",
	} {
		if got := string(jsonFloat64(nil, v)); got != want {
			t.Errorf("%v: %s, want %s", v, got, want)
		}
	}
	if got, want := string(jsonString(nil, "a\"\\\n\x01\x1fé<\xff")), `"a\"\\\n\u0001\u001Fé<`+"\uFFFD\""; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzDecode: whatever the bytes, no panic; what decodes must encode to something that decodes to the same.
func FuzzDecode(f *testing.F) {
	for _, x := range examples(f) {
		f.Add(x.record, x.version, x.bytes)
	}
	f.Fuzz(func(t *testing.T, name string, version int16, b []byte) {
		m := New(name)
		if m == nil {
			return
		}
		if _, err := m.Decode(b, version); err != nil {
			return
		}
		once := m.AppendTo(nil, version)
		again := New(name)
		if rest, err := again.Decode(once, version); err != nil || len(rest) != 0 {
			t.Fatalf("%s %d: own encoding %x does not decode: %v", name, version, once, err)
		}
		if twice := again.AppendTo(nil, version); string(twice) != string(once) {
			t.Fatalf("%s %d: %x, then %x", name, version, once, twice)
		}
		if text := m.AppendJSON(nil, version); !json.Valid(text) {
			t.Fatalf("%s %d: not JSON: %s", name, version, text)
		}
	})
}
