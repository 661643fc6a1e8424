package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// TestPropertiesAsSaved: what editors and shells save is the same settings.
func TestPropertiesAsSaved(t *testing.T) {
	const text = "# größe\r\nlog.dirs = /daten/größe,\\\r\n   /zwei\r\n\r\n! x\r\nnum.partitions:3\r\nbroker.rack=a\\u00fcb"
	wide := "\xFF\xFE"
	for _, u := range utf16.Encode([]rune(text)) {
		wide += string([]byte{byte(u), byte(u >> 8)})
	}
	for name, in := range map[string]string{
		"Windows": text, "Unix": strings.ReplaceAll(text, "\r", ""), "Macintosh": strings.ReplaceAll(text, "\n", ""),
		"byte order mark": "\uFEFF" + text, "UTF-16": wide, "ISO 8859-1": toLatin1(text),
	} {
		got, err := ParseProperties(strings.NewReader(in))
		if err != nil || len(got) != 3 || got["log.dirs"] != "/daten/größe,/zwei" || got["num.partitions"] != "3" || got["broker.rack"] != "aüb" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// TestPropertiesThatDeceive: what Java reads otherwise than it looks is told with its line.
func TestPropertiesThatDeceive(t *testing.T) {
	for text, want := range map[string]string{
		"num.partitions=1\n\nnum.partitions=2":       "num.partitions is set on line 1 and again on line 3, which counts",
		"# x\nlog.dirs=C:\\kafka\\data":              `line 2: a single backslash is dropped, so the value is "C:kafkadata"`,
		"log.dirs=C:\\\\data\\\nnum.partitions=2":    "the backslash at the end of line 1 makes num.partitions a part of the value before it",
		"ssl.key.password=a\\b":                      "[hidden]",
		"log.dirs=/a,\\\n  /b\nbroker.rack=\\u0041x": "",
	} {
		_, warnings, err := ReadProperties("f", strings.NewReader(text))
		if got := fmt.Sprint(warnings); err != nil || want == "" && warnings != nil || !strings.Contains(got, want) || want != "" && len(warnings) != 1 {
			t.Errorf("%q: %v, %v", text, warnings, err)
		}
	}
	for text, want := range map[string]string{
		"a=1\nlog.dirs=C:\\users": "line 2: \\u must be followed by four hexadecimal digits",
		"a=1\nb=\x00":             "line 2: there is a zero byte",
		strings.Repeat("#"+strings.Repeat("x", 1<<20)+"\n", 2) + "a=" + strings.Repeat("x", 5<<20): "line 3: too long",
	} {
		if _, _, err := ReadProperties("server.properties", strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), "server.properties: "+want) {
			t.Errorf("%.20q: %v", text, err)
		}
	}
}

// TestInstead: a refusal says what to write.
func TestInstead(t *testing.T) {
	for typed, want := range map[string]string{
		"log.segment.bytes=1GB": "1073741824", "log.retention.ms=7d": "604800000", "log.retention.ms=7 days": "604800000", "log.retention.hours=1w": "168",
		"log.segment.bytes=2_000_000": "2000000", "log.segment.bytes=2,000,000": "2000000", "log.segment.bytes=2.000.000": "2000000", "log.segment.bytes=2 000 000": "2000000",
		"num.partitions=3.0": "3", "num.partitions=\"3\"": "3", "num.partitions=3 # three": "3", "num.partitions=1e3": "1000",
		"log.segment.bytes=100.000": "", "num.partitions=three": "", "num.partitions=": "", "log.segment.bytes=5GB": "", "num.partitions=1,5": "",
		"delete.topic.enable=yes": "true", "delete.topic.enable=0": "false", "delete.topic.enable='true'": "true",
		"compression.type=GZIP": "gzip", "log.cleanup.policy=Delete": "delete", "log.message.timestamp.type=createtime": "",
	} {
		name, raw, _ := strings.Cut(typed, "=")
		err := Refuse(map[string]Given{name: {Name: name, Value: raw, Where: "line 7 of f"}})
		if err == nil || !strings.HasPrefix(err.Error(), "line 7 of f: ") || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", typed, err)
			continue
		}
		if _, got, _ := strings.Cut(err.Error(), "; write "); got != want {
			t.Errorf("%s: write %q, want %q: %v", typed, got, want, err)
		}
	}
	for _, fine := range []string{"delete.topic.enable=TRUE ", "num.partitions= 3 ", "num.partitions=+3", "no.such=x"} {
		name, raw, _ := strings.Cut(fine, "=")
		if err := Refuse(map[string]Given{name: {Name: name, Value: raw}}); err != nil {
			t.Errorf("%s: %v", fine, err)
		}
	}
}

// TestMisspeltSettings are warned about with the one that was meant.
func TestMisspeltSettings(t *testing.T) {
	for name, want := range map[string]string{
		"num.partition": "num.partitions", "retention.ms": "log.retention.ms", "log_retention_ms": "log.retention.ms", "Log.Dirs": "log.dirs", "logdirs": "log.dirs",
		"http.listen": "samsa.http.listen", "something.else.entirely": "",
	} {
		_, warnings, err := Load(map[string]string{name: "1"})
		if err != nil || len(warnings) != 1 || want != "" && !strings.HasSuffix(warnings[0].Text, "did you mean "+want+"?") || want == "" && strings.Contains(warnings[0].Text, "mean") {
			t.Errorf("%s: %v, %v", name, warnings, err)
		}
	}
}

func TestOddFolders(t *testing.T) {
	for _, dir := range []string{"~/kafka", `"/data"`, "'/data'", "/data  # big", "C:kafka", "/a\tb", "$HOME/x", "/data /x", "file:/data", "/fine,~"} {
		_, warnings, err := Load(map[string]string{"log.dirs": dir})
		if err != nil || len(warnings) != 1 || !strings.HasPrefix(warnings[0].Text, "log.dirs: the folder is called ") {
			t.Errorf("%s: %v, %v", dir, warnings, err)
		}
	}
	for _, dir := range []string{"/var/lib/kafka-logs", "./samsa-data", "/daten/größe", "/my data/o'neil~", " /data "} {
		if _, warnings, err := Load(map[string]string{"log.dirs": dir}); err != nil || warnings != nil {
			t.Errorf("%s: %v, %v", dir, warnings, err)
		}
	}
}

// TestSpeltFolders: the folder that is there is found, whoever made it from whichever encoding.
func TestSpeltFolders(t *testing.T) {
	for name, c := range map[string]struct {
		value, want string
		there       []string
	}{
		"made by Kafka from UTF-8":          {"/düssel", "/dÃ¼ssel", []string{"/dÃ¼ssel"}},
		"made from the bytes of ISO 8859-1": {"/düssel", "/d\xFCssel", []string{"/d\xFCssel"}},
		"as written":                        {"/düssel", "/düssel", []string{"/dÃ¼ssel", "/düssel"}},
		"none":                              {"/düssel, /a", "/düssel, /a", nil},
		"one of two":                        {"/a, /€", "/a,/â\u0082¬", []string{"/a", "/â\u0082¬"}},
	} {
		got := SpeltFolders("log.dirs", c.value, func(dir string) bool { return slices.Contains(c.there, dir) })
		if strings.ReplaceAll(got, ", ", ",") != strings.ReplaceAll(c.want, ", ", ",") {
			t.Errorf("%s: %q", name, got)
		}
	}
	if got := SpeltFolders("broker.rack", "ü", func(string) bool { return true }); got != "ü" {
		t.Errorf("not a folder: %q", got)
	}
}

// TestListenAt: one address for clients takes the place of theirs, and the controller keeps its own.
func TestListenAt(t *testing.T) {
	const kraft = "listeners=PLAINTEXT://:9092,CONTROLLER://:9093 advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093 controller.listener.names=CONTROLLER inter.broker.listener.name=PLAINTEXT"
	const docker = "listeners=INSIDE://:29092,OUTSIDE://:9092,CONTROLLER://:9093 advertised.listeners=INSIDE://kafka:29092,OUTSIDE://localhost:9092 controller.listener.names=CONTROLLER inter.broker.listener.name=INSIDE listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT"
	for _, c := range []struct{ props, at, bind, advertised string }{
		{"", "127.0.0.1:1", "PLAINTEXT://127.0.0.1:1", "PLAINTEXT://127.0.0.1:1"},
		{kraft, "0.0.0.0:9092", "PLAINTEXT://0.0.0.0:9092", "PLAINTEXT://localhost:9092"},
		{kraft, "127.0.0.1:0", "PLAINTEXT://127.0.0.1:0", "PLAINTEXT://127.0.0.1:0"},
		{kraft, "0.0.0.0:19092", "PLAINTEXT://0.0.0.0:19092", "PLAINTEXT://localhost:19092"},
		{docker, ":5000", "INSIDE://:5000", "INSIDE://kafka:5000"},
		{"advertised.listeners=PLAINTEXT://kafka.example:9092", ":19092", "PLAINTEXT://:19092", "PLAINTEXT://kafka.example:9092"},
		{"listeners=PLAINTEXT://:9092 advertised.listeners=PLAINTEXT://proxy:80", ":19092", "PLAINTEXT://:19092", "PLAINTEXT://proxy:80"},
		{"listeners=SSL://:9093 inter.broker.listener.name=SSL", "[::1]:1", "SSL://[::1]:1", "SSL://[::1]:1"},
		{"listeners=nonsense", ":1", "PLAINTEXT://:1", "PLAINTEXT://me:1"},
	} {
		props := map[string]string{}
		for _, p := range strings.Fields(c.props) {
			name, value, _ := strings.Cut(p, "=")
			props[name] = value
		}
		AdvertiseAt(props, c.at)
		ListenAt(props, c.at)
		s, _, err := Load(props)
		if err != nil {
			t.Errorf("%s at %s: %v", c.props, c.at, err)
			continue
		}
		got, err := Layers{Static: s}.Listeners("me")
		if err != nil || len(got.Bind) != 1 || got.Bind[0].String() != c.bind || len(got.Advertised) != 1 || got.Advertised[0].String() != c.advertised ||
			strings.Contains(c.props, "CONTROLLER") != (len(got.Controller) == 1) {
			t.Errorf("%s at %s: %+v, %v", c.props, c.at, got, err)
		}
	}
}

// TestNeverIsNever: the largest numbers are the longest durations and wrap nowhere.
func TestNeverIsNever(t *testing.T) {
	l := Layers{Static: load(t, map[string]string{"offsets.retention.minutes": "2147483647", "connections.max.idle.ms": "9223372036854775807"})}
	if l.Minutes("offsets.retention.minutes") != 1<<63-1 || l.Duration("connections.max.idle.ms") != 1<<63-1 {
		t.Errorf("%v %v", l.Minutes("offsets.retention.minutes"), l.Duration("connections.max.idle.ms"))
	}
	if l := (Layers{}); l.Minutes("offsets.retention.minutes").Hours() != 7*24 {
		t.Errorf("%v", l.Minutes("offsets.retention.minutes"))
	}
}

func TestSecretsOfSeveralLines(t *testing.T) {
	for _, text := range []string{
		"ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nSECRET\n-----END PRIVATE KEY-----",
		"ssl.keystore.key=\n-----BEGIN PRIVATE KEY-----\nSECRET\n-----END PRIVATE KEY-----",
		"sasl.jaas.config=M required a=\";\" password=\n\"SECRET\";",
		"sasl.jaas.config=\na.PlainLoginModule required password=\n\"SECRET\";",
	} {
		if _, warnings, err := ReadProperties("f", strings.NewReader(text)); err == nil || strings.Contains(fmt.Sprint(warnings, err), "SECRET") {
			t.Errorf("%q: %v, %v", text, warnings, err)
		}
		if _, err := ParseProperties(strings.NewReader(strings.ReplaceAll(text, "\n", " \\\n"))); err != nil {
			t.Error(err)
		}
	}
}
