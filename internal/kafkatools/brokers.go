package kafkatools

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
)

const apiVersionsHelp = `Print the versions of each API that the brokers serve.
` + connectionHelp

func (c *call) apiVersions(ctx context.Context) error {
	if err := c.connect(ctx); err != nil {
		return err
	}
	brokers, err := c.admin.ListBrokers(ctx)
	for _, b := range brokers {
		who := fmt.Sprintf("%s:%d (id: %d rack: %s isFenced: false)", b.Host, b.Port, b.NodeID, orNull(b.Rack))
		if resp, err := apiVersionsRequest().RequestWith(ctx, c.client.Broker(int(b.NodeID))); err != nil {
			c.printf("%s -> ERROR: %s\n", who, exception(err))
		} else {
			c.printf("%s -> (\n\t%s\n)\n", who, strings.Join(versionLines(resp.ApiKeys), ",\n\t"))
		}
	}
	return err
}

func apiVersionsRequest() *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "samsa", "1"
	return req
}

// versionLines tell of the APIs that are served, and of those that a broker of 4.4 could serve to clients.
func versionLines(served []kmsg.ApiVersionsResponseApiKey) (lines []string) {
	spell := strings.NewReplacer("SASL", "Sasl", "ACLs", "Acls", "SCRAM", "Scram", "IDs", "Ids", "ID", "Id", "Assignments", "Reassignments")
	ofControllers := []int16{4, 5, 6, 7, 52, 53, 54, 56, 58, 59, 62, 63, 67, 70, 73, 82}
	for key := range int16(kmsg.MaxKey + 1) {
		name := fmt.Sprintf("%s(%d): ", spell.Replace(kmsg.NameForKey(key)), key)
		i := slices.IndexFunc(served, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == key })
		req := kmsg.RequestForKey(key)
		switch {
		case req == nil || i < 0 && slices.Contains(ofControllers, key):
		case i < 0:
			lines = append(lines, name+"UNSUPPORTED")
		default:
			lo, hi := served[i].MinVersion, served[i].MaxVersion
			if lo != hi {
				name += fmt.Sprint(lo, " to ")
			}
			lines = append(lines, fmt.Sprintf("%s%d [usable: %d]", name, hi, min(hi, req.MaxVersion())))
		}
	}
	return lines
}

const clusterHelp = `cluster-id, list-endpoints, or unregister a broker.

  --bootstrap-server, -b HOST:PORT,…  brokers to ask first
  --command-config, --config, -c FILE  client properties, for TLS and logins
  --include-fenced-brokers  with list-endpoints
  --id, -i ID  with unregister`

func (c *call) cluster(ctx context.Context) error {
	verb, id := c.verb("cluster-id", "list-endpoints", "unregister"), c.small("id", -1)
	if verb == "unregister" {
		c.need("id")
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	if verb == "unregister" {
		resp, err := (&kmsg.UnregisterBrokerRequest{BrokerID: id}).RequestWith(ctx, c.client)
		if err == nil && resp.ErrorCode == 0 {
			c.printf("Broker %d is no longer registered.\n", id)
		} else if err == nil {
			err = ask.Answered(resp.ErrorCode, resp.ErrorMessage)
		}
		return err
	}
	cluster, err := c.describeCluster(ctx)
	if err != nil {
		return err
	}
	if verb == "cluster-id" {
		c.println("Cluster ID: " + cluster.ClusterID)
		return nil
	}
	var rows [][]any
	for _, b := range cluster.Brokers {
		state := "unfenced"
		if b.IsFenced {
			state = "fenced"
		}
		rows = append(rows, []any{b.NodeID, b.Host, b.Port, orNull(b.Rack), state, "broker"})
	}
	printTable(c.Stdout, []column{{"ID", 10}, {"HOST", 4}, {"PORT", 10}, {"RACK", 10}, {"STATE", 10}, {"ENDPOINT_TYPE", 15}}, rows, "")
	return nil
}

func (c *call) describeCluster(ctx context.Context) (*kmsg.DescribeClusterResponse, error) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = c.has("include-fenced-brokers")
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return nil, err
	}
	return resp, ask.Answered(resp.ErrorCode, resp.ErrorMessage)
}

const logDirsHelp = `Print the log directories of brokers and the sizes of their partitions, as JSON.
` + connectionHelp + `
  --describe
  --broker-list ID,…
  --topic-list NAME,…`

type (
	brokerDirs struct {
		Broker  int32    `json:"broker"`
		LogDirs []logDir `json:"logDirs"`
	}
	logDir struct {
		Partitions []replicaSize `json:"partitions"`
		Error      *string       `json:"error"`
		LogDir     string        `json:"logDir"`
	}
	replicaSize struct {
		Partition string `json:"partition"`
		Size      int64  `json:"size"`
		OffsetLag int64  `json:"offsetLag"`
		IsFuture  bool   `json:"isFuture"`
	}
)

func (c *call) logDirs(ctx context.Context) error {
	c.need("describe")
	ids, topics := c.ids("--broker-list", c.text("broker-list"), ","), split(c.text("topic-list"), ",")
	if err := c.connect(ctx); err != nil {
		return err
	}
	brokers, err := c.admin.ListBrokers(ctx)
	if err != nil {
		return err
	}
	if ids == nil {
		ids = brokers.NodeIDs()
	} else if slices.ContainsFunc(ids, func(id int32) bool { return !slices.Contains(brokers.NodeIDs(), id) }) {
		return errors.New("--broker-list names a broker that is not there; there are " + join(brokers.NodeIDs(), ","))
	}
	c.println("Querying brokers for log directories information")
	all := make([]brokerDirs, len(ids))
	for i, id := range ids {
		dirs, err := c.admin.DescribeBrokerLogDirs(ctx, id, nil)
		if err != nil {
			return err
		}
		all[i].Broker = id
		for _, d := range dirs.Sorted() {
			all[i].LogDirs = append(all[i].LogDirs, sizesIn(d, topics))
		}
	}
	c.println("Received log directory information from brokers " + join(ids, ","))
	out := json.NewEncoder(c.Stdout)
	out.SetEscapeHTML(false)
	return out.Encode(map[string]any{"brokers": all, "version": 1})
}

func sizesIn(d kadm.DescribedLogDir, topics []string) logDir {
	dir := logDir{Partitions: []replicaSize{}, LogDir: d.Dir}
	if d.Err != nil {
		class, _, _ := strings.Cut(exception(d.Err), ":")
		dir.Error = &class
	}
	for _, p := range d.Topics.Sorted() {
		if topics == nil || slices.Contains(topics, p.Topic) {
			dir.Partitions = append(dir.Partitions, replicaSize{fmt.Sprintf("%s-%d", p.Topic, p.Partition), p.Size, p.OffsetLag, p.IsFuture})
		}
	}
	return dir
}

const electionHelp = `Elect the leaders of partitions.

  --bootstrap-server HOST:PORT,…  brokers to ask first
  --command-config, --admin.config FILE  client properties, for TLS and logins
  --election-type TYPE  preferred or unclean
  --all-topic-partitions
  --topic NAME
  --partition N
  --path-to-json-file FILE  {"partitions": [{"topic": "t", "partition": 0}]}`

func (c *call) elect(ctx context.Context) error {
	kinds := []string{"PREFERRED", "UNCLEAN"}
	kind := slices.Index(kinds, strings.ToUpper(c.text("election-type")))
	if kind < 0 {
		c.refuse("--election-type is preferred or unclean")
	}
	var set kadm.TopicsSet
	switch c.oneOf("all-topic-partitions", "topic", "path-to-json-file") {
	case "topic":
		c.need("partition")
		set.Add(c.text("topic"), c.small("partition", 0))
	case "path-to-json-file":
		for _, p := range c.partitionsIn("path-to-json-file") {
			set.Add(p.Topic, *p.Partition)
		}
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	results, err := c.admin.ElectLeaders(ctx, kadm.ElectLeadersHow(kind), set)
	var elected, already, failed []string
	for _, topic := range sortedKeys(results) {
		for _, p := range sortedKeys(results[topic]) {
			switch r, name := results[topic][p], fmt.Sprintf("%s-%d", topic, p); {
			case r.Err == nil:
				elected = append(elected, name)
			case errors.Is(r.Err, kerr.ElectionNotNeeded):
				already = append(already, name)
			default:
				failed = append(failed, name+": "+exception(ask.Refused(r.Err, r.ErrMessage)))
			}
		}
	}
	if elected != nil {
		c.printf("Successfully completed leader election (%s) for partitions %s\n", kinds[kind], strings.Join(elected, ", "))
	}
	if already != nil {
		c.println("Valid replica already elected for partitions " + strings.Join(already, ", "))
	}
	for _, why := range failed {
		c.printf("Error completing leader election (%s) for partition: %s\n", kinds[kind], why)
		err = cmp.Or(err, errTold)
	}
	return err
}
