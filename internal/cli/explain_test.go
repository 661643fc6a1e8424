package cli

import (
	"encoding/json"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// spelledOnce fails for each name in v that does not stand there in lowerCamelCase too, with the same value.
func spelledOnce(t *testing.T, v any) {
	t.Helper()
	switch v := v.(type) {
	case []any:
		for _, x := range v {
			spelledOnce(t, x)
		}
	case map[string]any:
		for name, x := range v {
			if twin := strings.ToLower(name[:1]) + strings.ReplaceAll(name[1:], "ID", "Id"); !reflect.DeepEqual(v[twin], x) {
				t.Errorf("%s is %v, %s is %v", name, x, twin, v[twin])
			}
			spelledOnce(t, x)
		}
	}
}

func TestExplainPrintsOneDocument(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	with(t, dir, func(s shell) {
		s.ok("", "topics", "create", "pay", "--partitions", "11")
		cl, err := kgo.NewClient(kgo.SeedBrokers(s.addr), kgo.TransactionalID("till"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		if err != nil {
			t.Fatal(err)
		}
		defer cl.Close()
		if err := cl.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "pay", Value: []byte("abc")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	})
	for form, want := range map[string][]string{
		"retention pay --retention-ms -1": {`"retentionMs": -1`, `"retentionNs"`, `"goesAt": null`},
		"compaction pay":                  {`"due": false`, `"Cleaned": -1`},
		"visibility pay":                  {`"lastStable": 0`, `"ProducerID"`, `"openTransactions": []`},
		"visibility pay-0":                {"\n  \"LogEnd\": 1"},
		"offset pay-0 0":                  {`"transaction": "open"`, `"valueBytes": 3`},
		"disk":                            {`"partition": "pay-10"`},
	} {
		args := strings.Fields("explain " + form + " --json -d")
		out, _ := offline(t, exitOK, append(args, dir)...)
		var doc map[string]any
		if err := json.Unmarshal([]byte(out), &doc); err != nil || doc["partitions"] == nil {
			t.Fatalf("%s: %v\n%s", form, err, out)
		}
		spelledOnce(t, doc)
		contains(t, out, want...)
		if form != "disk" && strings.Index(out, `"pay-10"`) < strings.Index(out, `"pay-2"`) {
			t.Errorf("%s: partition 10 comes before 2", form)
		}
		_, told := offline(t, 1, append(args, filepath.Join(dir, "nowhere"))...)
		contains(t, told, "nowhere cannot be read", "--dir")
	}
	offline(t, exitUsage, "explain", "compaction", "pay", "-d", dir, "--json", "--min-dirty-ratio", "NaN")
}
