package secure

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/test/internal/rig"
)

func deleting(p acl.Permission) kmsg.Request {
	return &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{
		{ResourceType: acl.Any, ResourcePatternType: acl.Any, Operation: acl.Any, PermissionType: p},
	}}
}

func TestChangesOfRightsReachOpenSessions(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	b.rule(acl.Allow, acl.Read, acl.Group, "open")
	b.rule(acl.Allow, acl.All, acl.Topic, "open")
	b.want(b.guest, b.about(kmsg.AlterShareGroupOffsets, 0, "open"))
	fetch, share := b.about(kmsg.Fetch, 17, "open").(*kmsg.FetchRequest), b.about(kmsg.ShareFetch, 1, "open").(*kmsg.ShareFetchRequest)
	fetch.SessionEpoch = 0
	round := func(errs ...*kerr.Error) {
		t.Helper()
		b.want(b.guest, b.about(kmsg.Produce, 13, "open"), errs...)
		fetch.SessionID = b.want(b.guest, fetch, errs...).(*kmsg.FetchResponse).SessionID
		b.want(b.guest, share, errs...)
		fetch.Topics, share.Topics = nil, nil
		fetch.SessionEpoch++
		share.ShareSessionEpoch++
	}
	round()
	b.rule(acl.Deny, acl.All, acl.Topic, "*")
	round(kerr.TopicAuthorizationFailed)
	ack := b.about(kmsg.ShareAcknowledge, 1, "open").(*kmsg.ShareAcknowledgeRequest)
	ack.ShareSessionEpoch = share.ShareSessionEpoch
	share.ShareSessionEpoch++
	b.want(b.guest, ack, kerr.TopicAuthorizationFailed)
	b.want(b.root, deleting(acl.Deny))
	round()
}

func TestRightsOnATopicMakeNoReplicaAndNoTransaction(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	b.want(b.guest, &kmsg.InitProducerIDRequest{}, kerr.ClusterAuthorizationFailed)
	b.rule(acl.Allow, acl.All, acl.Topic, "open")
	b.want(b.guest, &kmsg.InitProducerIDRequest{})
	fetch := b.about(kmsg.Fetch, 12, "open").(*kmsg.FetchRequest)
	fetch.ReplicaID = 1
	b.want(b.guest, fetch, kerr.TopicAuthorizationFailed)
	o := record.DefaultBuilderOptions()
	o.Transactional, o.ProducerID, o.ProducerEpoch, o.BaseSequence = true, 0, 0, 0
	batch := record.NewBuilder(o)
	batch.Append(1, nil, nil, nil)
	produce := b.about(kmsg.Produce, 12, "open").(*kmsg.ProduceRequest)
	produce.Topics[0].Partitions[0].Records = batch.Build()
	b.want(b.guest, produce, kerr.TransactionalIDAuthorizationFailed)
}

func TestAPatternMatchesWhatItsMemberMayDescribe(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	b.rule(acl.Allow, acl.Read, acl.Group, "g")
	b.rule(acl.Allow, acl.Read, acl.Topic, "open")
	beat := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: "g", MemberID: "m", RebalanceTimeoutMillis: 60_000, SubscribedTopicRegex: new(".*"), Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	assigned := func(want ...string) {
		t.Helper()
		rig.Eventually(t, "an assignment of "+strings.Join(want, ", "), func() bool {
			beat.MemberEpoch = b.want(b.guest, beat).(*kmsg.ConsumerGroupHeartbeatResponse).MemberEpoch
			var got []string
			described := b.want(b.root, b.about(kmsg.ConsumerGroupDescribe, 1, "g")).(*kmsg.ConsumerGroupDescribeResponse)
			for _, x := range described.Groups[0].Members[0].TargetAssignment.TopicPartitions {
				got = append(got, x.Topic)
			}
			slices.Sort(got)
			return slices.Equal(got, want)
		})
	}
	assigned("open")
	epoch := beat.MemberEpoch
	b.Restart()
	b.connect()
	if assigned("open"); beat.MemberEpoch != epoch {
		t.Errorf("the restart changed what matches: epoch %d after %d", beat.MemberEpoch, epoch)
	}
	b.rule(acl.Allow, acl.Read, acl.Topic, "secret")
	assigned("open", "secret")
	b.rule(acl.Deny, acl.All, acl.Topic, "open")
	b.want(b.guest, b.about(kmsg.ConsumerGroupDescribe, 1, "g"), kerr.TopicAuthorizationFailed)
	assigned("secret")
}

func TestTopicsAreMadeOnlyForWhoMayCreateThem(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	b.rule(acl.Allow, acl.Read, acl.Group, "g")
	b.rule(acl.Allow, acl.Describe, acl.Topic, "*")
	beat := &kmsg.StreamsGroupHeartbeatRequest{
		Group: "g", MemberID: "m", RebalanceTimeoutMillis: 60_000, ProcessID: new("p"),
		ActiveTasks: []kmsg.TaskIDs{}, StandbyTasks: []kmsg.TaskIDs{}, WarmupTasks: []kmsg.TaskIDs{},
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{"open"}, StateChangelogTopics: []kmsg.TopicInfo{{Topic: "changelog"}}},
		}},
	}
	b.want(b.guest, b.about(kmsg.Metadata, 12, "changelog"), kerr.TopicAuthorizationFailed)
	if told := string(b.want(b.guest, beat).AppendTo(nil)); !strings.Contains(told, "CREATE") {
		t.Errorf("the application is not told why: %q", told)
	}
	b.want(b.root, b.about(kmsg.DescribeTopicPartitions, 0, "changelog"), kerr.UnknownTopicOrPartition)
	b.rule(acl.Allow, acl.Create, acl.Topic, "changelog")
	b.want(b.guest, beat)
	if x := b.want(b.guest, b.about(kmsg.DescribeTopicPartitions, 0, "changelog")).(*kmsg.DescribeTopicPartitionsResponse).Topics[0]; x.AuthorizedOperations != 1<<acl.Create|1<<acl.Describe {
		t.Errorf("operations: %b", x.AuthorizedOperations)
	}
	b.rule(acl.Allow, acl.Create, acl.Cluster, acl.ClusterName)
	b.want(b.guest, b.about(kmsg.Metadata, 12, "asked"))
	if x := b.want(b.guest, b.about(kmsg.CreateTopics, 7, "made")).(*kmsg.CreateTopicsResponse).Topics[0]; len(x.Configs) > 0 {
		t.Errorf("configs are told: %+v", x)
	}
}

func TestLimitsOfACLRequests(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	var many []kmsg.CreateACLsRequestCreation
	for i := range 10_001 {
		many = append(many, guestACL(acl.Allow, acl.Read, acl.Topic, strconv.Itoa(i)))
	}
	b.want(b.root, creating(many...), kerr.PolicyViolation)
	b.want(b.root, creating(many[0], many[0], guestACL(acl.Allow, acl.Read, acl.Cluster, "mine")), kerr.InvalidRequest)
	b.want(b.root, creating(many[1], guestACL(acl.Any, acl.Read, acl.Topic, "x")), kerr.UnknownServerError)
	b.want(b.root, creating(many...)) // one is there already
	b.want(b.root, deleting(acl.Allow), kerr.InvalidRequest)
	b.want(b.root, deleting(9), kerr.InvalidRequest)
	one := &kmsg.DescribeACLsRequest{Version: 3, ResourceType: acl.Any, ResourceName: new("0"), ResourcePatternType: acl.Match, Operation: acl.Any, PermissionType: acl.Any}
	if got := b.want(b.root, one).(*kmsg.DescribeACLsResponse).Resources; len(got) != 1 || len(got[0].ACLs) != 1 {
		t.Errorf("created three times: %+v", got)
	}
	if resp, err := b.root.Ask(deleting(0)); err == nil {
		t.Errorf("code 0 is answered: %+v", resp)
	}
}
