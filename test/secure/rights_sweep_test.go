package secure

import (
	"bytes"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/handler"
)

// everyRoute yields each API in each version that is served, listed or not.
func everyRoute() iter.Seq2[kmsg.Key, int16] {
	h := handler.New(handler.Deps{Config: func() config.Layers { return config.Layers{} }})
	return func(yield func(kmsg.Key, int16) bool) {
		for key := range int16(kmsg.MaxKey + 1) {
			for v, last, ok := h.Range(nil, key); ok && v <= last; v++ {
				if !yield(kmsg.Key(key), v) {
					return
				}
			}
		}
	}
}

// keepSecrets gives the name "secret" records, offsets, a transaction and an ACL.
func (b *ruled) keepSecrets() {
	b.want(b.root, b.about(kmsg.Produce, 9, "secret"))
	b.want(b.root, b.about(kmsg.OffsetCommit, 8, "secret"))
	b.want(b.root, &kmsg.FindCoordinatorRequest{Version: 1, CoordinatorType: 1, CoordinatorKey: "secret"})
	add := b.about(kmsg.AddPartitionsToTxn, 3, "secret").(*kmsg.AddPartitionsToTxnRequest)
	add.ProducerID = b.want(b.root, b.about(kmsg.InitProducerID, 4, "secret")).(*kmsg.InitProducerIDResponse).ProducerID
	b.want(b.root, add)
	b.rule(acl.Deny, acl.All, acl.User, "secret")
}

// written tells the size of every log, the metadata's too.
func (b *ruled) written() string {
	dirs := b.want(b.root, &kmsg.DescribeLogDirsRequest{Version: 1}).(*kmsg.DescribeLogDirsResponse).Dirs
	quorum := b.want(b.root, b.about(kmsg.DescribeQuorum, 0, "__cluster_metadata")).(*kmsg.DescribeQuorumResponse)
	return fmt.Sprint(dirs, quorum.Topics[0].Partitions[0].HighWatermark)
}

// refusesNobody are the APIs that need no right, leave out in silence, or (tokens) are turned off here.
func refusesNobody(key kmsg.Key, version int16) bool {
	return key == kmsg.DescribeLogDirs && version < 3 || slices.Contains([]kmsg.Key{
		kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.DescribeCluster, kmsg.GetTelemetrySubscriptions, kmsg.PushTelemetry,
		kmsg.ListGroups, kmsg.ListTransactions,
		kmsg.CreateDelegationToken, kmsg.RenewDelegationToken, kmsg.ExpireDelegationToken, kmsg.DescribeDelegationToken,
	}, key)
}

func TestWithoutRightsNothingIsToldOrChanged(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	b.keepSecrets()
	b.ids["absent"] = b.ids["open"]
	before := b.written()
	for key, version := range everyRoute() {
		there, missing := b.guest.MustAsk(t, b.about(key, version, "secret")), b.guest.MustAsk(t, b.about(key, version, "absent"))
		if !refusesNobody(key, version) {
			if errs := errorsIn(there); len(errs) != 1 || !strings.HasSuffix(errs[0].Message, "_AUTHORIZATION_FAILED") {
				t.Errorf("%s %d: %v", key.Name(), version, errs)
			}
			secret, open := b.ids["secret"], b.ids["open"]
			if strings.NewReplacer("secret", "absent", string(secret[:]), string(open[:])).Replace(string(there.AppendTo(nil))) != string(missing.AppendTo(nil)) {
				t.Errorf("%s %d tells what exists: %+v, %+v", key.Name(), version, there, missing)
			}
		}
		if key == kmsg.Produce || key == kmsg.DescribeACLs {
			continue // with nothing filled in they get no answer
		}
		all := key.Request()
		all.SetVersion(version)
		if resp := b.guest.MustAsk(t, all); bytes.Contains(resp.AppendTo(nil), []byte("secret")) {
			t.Errorf("%s %d, asked for all: %+v", key.Name(), version, resp)
		}
	}
	if g := b.want(b.guest, b.about(kmsg.DescribeGroups, 6, "g"), kerr.GroupAuthorizationFailed).(*kmsg.DescribeGroupsResponse).Groups[0]; g.Group != "g" {
		t.Errorf("the refusal does not say of what: %+v", g)
	}
	if after := b.written(); after != before {
		t.Errorf("logs were %s, are %s", before, after)
	}
}

func TestRightsOnGroupsAndTransactionsOpenNoTopic(t *testing.T) {
	t.Parallel()
	b := startRuled(t)
	b.keepSecrets()
	b.rule(acl.Allow, acl.All, acl.Group, "*")
	b.rule(acl.Allow, acl.All, acl.TransactionalID, "*")
	b.rule(acl.Allow, acl.All, acl.Topic, "open")
	for key, version := range everyRoute() {
		switch key {
		case kmsg.OffsetFetch:
			b.want(b.guest, b.about(key, version, "secret"), kerr.TopicAuthorizationFailed)
			all := &kmsg.OffsetFetchRequest{Version: version, Group: "secret", Groups: []kmsg.OffsetFetchRequestGroup{{Group: "secret", MemberEpoch: -1}}}
			if resp := b.want(b.guest, all).(*kmsg.OffsetFetchResponse); len(resp.Topics) > 0 || version >= 8 && len(resp.Groups[0].Topics) > 0 {
				t.Errorf("all offsets: %+v", resp)
			}
		case kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.OffsetCommit, kmsg.OffsetDelete, kmsg.DescribeShareGroupOffsets:
			b.want(b.guest, b.about(key, version, "open"))
			fallthrough
		case kmsg.TxnOffsetCommit, kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.StreamsGroupHeartbeat, kmsg.ShareFetch:
			b.want(b.guest, b.about(key, version, "secret"), kerr.TopicAuthorizationFailed)
		}
	}
	add := b.about(kmsg.AddPartitionsToTxn, 3, "secret").(*kmsg.AddPartitionsToTxnRequest)
	add.Topics = append(add.Topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: "open", Partitions: []int32{0, 1}})
	b.want(b.guest, add, kerr.TopicAuthorizationFailed, kerr.OperationNotAttempted, kerr.UnknownTopicOrPartition)
	if x := b.want(b.guest, b.about(kmsg.DescribeTransactions, 0, "secret")).(*kmsg.DescribeTransactionsResponse).TransactionStates[0]; len(x.Topics) > 0 {
		t.Errorf("the transaction: %+v", x)
	}
	for _, byID := range []kmsg.Request{
		&kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{TopicID: b.ids["open"]}, {TopicID: b.ids["secret"]}}},
		&kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: 1000, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: b.ids["secret"]}, {TopicID: b.ids["open"]}}},
	} {
		if told := string(b.want(b.guest, byID, kerr.TopicAuthorizationFailed).AppendTo(nil)); strings.Contains(told, "secret") || !strings.Contains(told, "open") {
			t.Errorf("%T by id: %q", byID, told)
		}
	}
}
