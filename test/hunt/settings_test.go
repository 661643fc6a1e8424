package hunt

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/config"
)

// setting gives a setting of a topic or group an extreme value, and tells a story that names them. Mostly the value
// is taken back; else it meets all that follows, and the next start.
func (d drawer) setting() []question {
	kind, keys, name := kmsg.ConfigResourceTypeTopic, config.TopicKeys(), pick(d, "t0", "t1")
	if d.IntN(2) == 0 {
		kind, keys, name = kmsg.ConfigResourceTypeGroupConfig, config.GroupKeys(), pick(d, "consumer", "shared", "streams")
	}
	key := pick(d, slices.Collect(keys.All())...).Name
	alter := func(op config.Op, value any) question {
		return question{API: "IncrementalAlterConfigs", Version: 1, Ask: map[string]any{"Resources": []any{map[string]any{
			"ResourceType": int(kind), "ResourceName": name, "Configs": []any{map[string]any{"Name": key, "Op": int(op), "Value": value}}}}}}
	}
	out := []question{alter(config.OpSet, pick(d, d.text(), "0", "1", "-1", "4", "2147483647", "9223372036854775807", "-9223372036854775808", "NaN", "true", " 1 "))}
	names := func(q question) bool { return strings.Contains(q.String(), `"`+name+`"`) }
	for _, i := range d.Perm(len(d.stories) - 1) {
		if story := d.stories[1+i]; slices.ContainsFunc(story, names) {
			out = append(out, story...)
			break
		}
	}
	if d.IntN(4) != 0 {
		out = append(out, alter(config.OpDelete, nil))
	}
	return out
}

// A topic is made with each setting at each of its ends; those that are accepted take records.
func TestEveryTopicSettingAtItsEnds(t *testing.T) {
	t.Parallel()
	var topics, batches []any
	for key := range config.TopicKeys().All() {
		for _, value := range []string{"-1", "0", "1", "4", "2147483647", "9223372036854775807"} {
			name := key.Name + "-" + value
			topics = append(topics, map[string]any{"Topic": name, "NumPartitions": 1, "ReplicationFactor": 1, "Configs": []any{map[string]any{"Name": key.Name, "Value": value}}})
			batches = append(batches, map[string]any{"Topic": name, "Partitions": []any{map[string]any{"Records": map[string]any{"records": 2}}}})
		}
	}
	create := question{API: "CreateTopics", Version: 7, Ask: map[string]any{"TimeoutMillis": 60_000, "Topics": topics}}
	produce := question{API: "Produce", Version: 9, Ask: map[string]any{"Acks": -1, "Topics": batches}}
	h := hunter{start: inProcess, wait: patience, kafka: os.Getenv(huntKafka)}
	if _, f := h.play(t, []question{create, produce, produce}); f != nil {
		t.Errorf("%s: %s", f.kind, f.text)
	}
}
