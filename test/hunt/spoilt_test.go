package hunt

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

// The directory is what revision 2d29fa9 made of an instance id, a group id, a rack, a transactional id and a setting that are too
// long, between commits of the groups g1 and g2. It is served as it is, and repair makes it one for Apache Kafka again.
func TestADirectorySpoiltByLongStrings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testarchive.Unpack(t, vfs.NewOS(), "testdata/long-strings-2d29fa9.tar.gz", dir)
	wantServed(t, dir, "UNKNOWN_SERVER_ERROR") // no client could read that answer
	found := sound(dir)
	if found == nil || strings.Count(found.Error(), "own-record") != 6 {
		t.Fatalf("verify: %v", found)
	}
	result, err := repair.Run(t.Context(), repair.Options{Dir: dir}, func(repair.Action) {})
	if err != nil || sound(dir) != nil {
		t.Fatalf("repair: %v, then verify: %v", err, sound(dir))
	}
	if _, err := repair.Undo(t.Context(), vfs.NewOS(), result.Journal); err != nil || fmt.Sprint(sound(dir)) != found.Error() {
		t.Fatalf("undo: %v, then verify: %v", err, sound(dir))
	}
	if _, err := repair.Run(t.Context(), repair.Options{Dir: dir}, func(repair.Action) {}); err != nil {
		t.Fatal(err)
	}
	wantServed(t, dir, "ok")
	if jars := os.Getenv(huntKafka); jars != "" {
		if err := kafkaStarts(jars, dir); err != nil {
			t.Error(err)
		}
	}
}

// wantServed asks for what stands around the long strings, and for the long setting, which has that outcome.
func wantServed(t *testing.T, dir, longSetting string) {
	t.Helper()
	b, err := inProcess(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer b.kill()
	if err := coordinatorsWork(b.addr); err != nil {
		t.Fatal(err)
	}
	c := &client{addr: b.addr, known: answers{}}
	defer c.close()
	for group, want := range map[string]int64{"g1": 5, "g2": 7} {
		r := c.must(t, `{"api":"OffsetFetch","version":7,"ask":{"Group":"`+group+`"}}`).(*kmsg.OffsetFetchResponse)
		if len(r.Topics) != 1 || r.Topics[0].Partitions[0].Offset != want {
			t.Errorf("offsets of %s: %+v", group, r.Topics)
		}
	}
	describe := `{"api":"DescribeConfigs","version":4,"ask":{"Resources":[{"ResourceType":2,"ResourceName":"t0","ConfigNames":[%q]}]},"want":%q}`
	c.must(t, fmt.Sprintf(describe, "leader.replication.throttled.replicas", longSetting))
	r := c.must(t, fmt.Sprintf(describe, "segment.ms", "ok")).(*kmsg.DescribeConfigsResponse)
	if got := *r.Resources[0].Configs[0].Value; got != "999999999" {
		t.Errorf("the setting in the same batch is %s", got)
	}
}
