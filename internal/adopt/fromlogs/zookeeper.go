package fromlogs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/internal/adopt/zookeeper"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// znode has the fields of all kinds of Kafka's nodes that are read.
type znode struct {
	ID         string            `json:"id"`
	Config     map[string]string `json:"config"`
	TopicID    string            `json:"topic_id"`
	Partitions map[int32][]int32 `json:"partitions"`
	BlockEnd   record.ProducerID `json:"block_end,string"`
}

// readZooKeeper reads the files that were named, or those that lie near and are of this cluster.
func (p *Plan) readZooKeeper() error {
	if len(p.o.ZooKeeper) > 0 {
		return p.takeZooKeeper(p.o.ZooKeeper)
	}
	// What was a KRaft node has gone on since a ZooKeeper knew it.
	if near := zookeeper.Near(p.o.FS, p.MetadataDir); len(near) > 0 && p.metadataDirectory().Era == "zookeeper" {
		if err := p.takeZooKeeper(near); err != nil {
			p.note("the files of a ZooKeeper lie near and are not used: %v", err)
		}
	}
	return nil
}

func (p *Plan) takeZooKeeper(dirs []string) error {
	nodes, err := zookeeper.Read(p.o.FS, dirs...)
	if err != nil {
		return err
	}
	roots := map[string]string{} // one server may keep several clusters, each below a path
	for path, data := range nodes {
		var n znode
		if root, ok := strings.CutSuffix(path, "/cluster/id"); ok && json.Unmarshal([]byte(data), &n) == nil {
			roots[n.ID] = root
		}
	}
	clusters := slices.Sorted(maps.Keys(roots))
	if p.ClusterID == "" && len(clusters) == 1 && len(p.o.ZooKeeper) > 0 { // meta.properties tells it since Kafka 2.4
		p.ClusterID = clusters[0]
	}
	root, ok := roots[p.ClusterID]
	if !ok {
		return fmt.Errorf("%w: %s knows the clusters %q, the logs are of %q", ErrDisagree, strings.Join(dirs, ", "), clusters, p.ClusterID)
	}
	p.ZooKeeper, p.znodes = dirs, map[string]znode{}
	for path, data := range nodes {
		var n znode
		if below, ok := strings.CutPrefix(path, root+"/"); ok && json.Unmarshal([]byte(data), &n) == nil {
			p.znodes[below] = n
		}
	}
	p.brokerSettings()
	p.clients()
	return nil
}

// recall takes id, number of partitions and settings of a topic from ZooKeeper, unless that knows another topic by the name.
func (p *Plan) recall(t *Topic) {
	n, ok := p.znodes["brokers/topics/"+t.Name]
	if !ok {
		return
	}
	if id, err := record.ParseUUID(n.TopicID); err == nil && t.ID.IsZero() {
		t.ID = id
	} else if err == nil && id != t.ID {
		p.note("%s: ZooKeeper has it with the id %v, the partitions with %v; its settings are not taken", t.Name, id, t.ID)
		return
	}
	t.had, t.told = int32(len(n.Partitions)), p.znodes["config/topics/"+t.Name].Config
}

// usable are the settings that Kafka 4 takes; it does not start on a value that it finds wrong.
func (p *Plan) usable(whose string, keys *config.Set, all map[string]string) map[string]string {
	out := map[string]string{}
	nearest := map[string]string{"segment.bytes": strconv.Itoa(kafkaLeastSegment), "retention.ms": "-1"}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if d := keys.Lookup(key); d == nil {
			p.note("%s: %s is left out: Kafka 4 has no such setting", whose, key)
		} else if _, err := d.Parse(all[key]); err == nil {
			out[key] = all[key]
		} else if value := nearest[strings.TrimPrefix(key, "log.")]; value != "" {
			out[key] = value
			p.note("%s: %s was %s and becomes %s, the least that Kafka 4 takes", whose, key, all[key], value)
		} else {
			p.note("%s: %s is left out: %v", whose, key, err)
		}
	}
	return out
}

// brokerSettings takes what brokers were given as defaults for their topics. The rest is about listeners and threads of the old
// broker, or secrets that only it can read.
func (p *Plan) brokerSettings() {
	p.defaults = map[string]string{}
	for _, name := range []string{"", strconv.Itoa(int(p.NodeID))} {
		all, ofTopics := maps.Clone(p.znodes["config/brokers/"+cmp.Or(name, everybody)].Config), map[string]string{}
		for d := range config.TopicKeys().All() {
			for _, key := range d.Synonyms {
				if value, ok := all[key]; ok && key != minInsync {
					ofTopics[key] = value
					delete(all, key)
				}
			}
		}
		if len(all) > 0 {
			p.note("brokers: %s not taken from ZooKeeper", strings.Join(slices.Sorted(maps.Keys(all)), ", "))
		}
		values := p.usable("brokers", config.BrokerKeys(), ofTopics)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			p.note("brokers: %s=%s, as ZooKeeper has it", key, values[key])
			p.recalled = append(p.recalled, &stored.ConfigRecord{ResourceType: metadata.BrokerResource, ResourceName: name, Name: key, Value: new(values[key])})
		}
		maps.Copy(p.defaults, values)
	}
}
