package kafkatools

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
)

const quorumHelp = `describe the controllers' quorum.
` + connectionHelp + `
  --status
  --replication
  --human-readable  with --replication: times as ages`

type (
	quorum     = kmsg.DescribeQuorumResponseTopicPartition
	quorumNode = kmsg.DescribeQuorumResponseTopicPartitionReplicaState
)

func (c *call) quorum(ctx context.Context) error {
	c.verb("describe")
	view := c.oneOf("status", "replication")
	if err := c.connect(ctx); err != nil {
		return err
	}
	req := kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: metadata.TopicName, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return cmp.Or(ask.Answered(resp.ErrorCode, resp.ErrorMessage), errUnanswered)
	}
	q := resp.Topics[0].Partitions[0]
	leader := slices.IndexFunc(q.CurrentVoters, func(n quorumNode) bool { return n.ReplicaID == q.LeaderID })
	if leader < 0 {
		return cmp.Or(ask.Answered(q.ErrorCode, q.ErrorMessage), errUnanswered)
	}
	if view == "replication" {
		c.showReplication(q, leader)
		return nil
	}
	cluster, err := c.describeCluster(ctx)
	if err == nil {
		c.showQuorum(cluster.ClusterID, q, q.CurrentVoters[leader], resp.Nodes)
	}
	return err
}

func (c *call) showQuorum(cluster string, q quorum, leader quorumNode, nodes []kmsg.DescribeQuorumResponseNode) {
	last, lagMillis := leader, int64(0)
	for _, v := range q.CurrentVoters {
		if v.LogEndOffset < last.LogEndOffset {
			if last, lagMillis = v, leader.LastCaughtUpTimestamp-v.LastCaughtUpTimestamp; v.LastCaughtUpTimestamp < 0 {
				lagMillis = -1
			}
		}
	}
	line := func(name string, value any) { c.printf("%-23s %v\n", name+":", value) }
	line("ClusterId", cluster)
	line("LeaderId", q.LeaderID)
	line("LeaderEpoch", q.LeaderEpoch)
	line("HighWatermark", q.HighWatermark)
	line("MaxFollowerLag", leader.LogEndOffset-last.LogEndOffset)
	line("MaxFollowerLagTimeMs", lagMillis)
	line("CurrentVoters", nodesText(q.CurrentVoters, nodes))
	line("CurrentObservers", nodesText(q.Observers, nodes))
}

func nodesText(replicas []quorumNode, nodes []kmsg.DescribeQuorumResponseNode) string {
	var all []string
	for _, r := range replicas {
		text, endpoints := fmt.Sprintf(`{"id": %d`, r.ReplicaID), []string(nil)
		if id := record.UUID(r.ReplicaDirectoryID); !id.IsZero() {
			text += fmt.Sprintf(`, "directoryId": "%s"`, id)
		}
		if i := slices.IndexFunc(nodes, func(n kmsg.DescribeQuorumResponseNode) bool { return n.NodeID == r.ReplicaID }); i >= 0 {
			for _, l := range nodes[i].Listeners {
				endpoints = append(endpoints, `"`+l.Name+"://"+net.JoinHostPort(l.Host, fmt.Sprint(l.Port))+`"`)
			}
		}
		if endpoints != nil {
			text += `, "endpoints": [` + strings.Join(endpoints, ", ") + "]"
		}
		all = append(all, text+"}")
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func (c *call) showReplication(q quorum, leader int) {
	when := func(ms int64) any {
		if ms < 0 || !c.has("human-readable") {
			return ms
		}
		return fmt.Sprint(time.Now().UnixMilli()-ms, " ms ago")
	}
	var rows [][]any
	add := func(status string, nodes ...quorumNode) {
		for _, n := range nodes {
			lag := q.CurrentVoters[leader].LogEndOffset - n.LogEndOffset
			rows = append(rows, []any{n.ReplicaID, record.UUID(n.ReplicaDirectoryID), n.LogEndOffset, lag, when(n.LastFetchTimestamp), when(n.LastCaughtUpTimestamp), status})
		}
	}
	add("Leader", q.CurrentVoters[leader])
	add("Follower", slices.Concat(q.CurrentVoters[:leader], q.CurrentVoters[leader+1:])...)
	add("Observer", q.Observers...)
	printTabbed(c.Stdout, "NodeId DirectoryId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status", rows)
}
