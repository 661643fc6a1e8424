package handler

import (
	"context"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/wire"
)

// route is one API. What is served may begin earlier than what is listed: clients that take versions from a setting
// instead of asking still find what Apache Kafka 4 dropped, while those that ask see Kafka's own numbers.
type route struct {
	// min and max are the versions served.
	min, max int16
	// listed is the oldest version that ApiVersions names; max is the newest in both.
	listed int16
	// unlisted keeps the API out of ApiVersions.
	unlisted bool
	serve    serveFunc
	rights   guard
}

type serveFunc func(context.Context, *wire.Request) wire.Reply

// same is a route whose served and listed versions are those of Apache Kafka 4.4.
func same(min, max int16, serve serveFunc, rights guard) route {
	return route{min: min, max: max, listed: min, serve: serve, rights: rights}
}

// older is a route that is served from an older version than it is listed.
func older(min, listed, max int16, serve serveFunc, rights guard) route {
	return route{min: min, max: max, listed: listed, serve: serve, rights: rights}
}

// table is every API served on client listeners, with the rights that it needs (HND-5).
//
// Versions follow Apache Kafka 4.4. Served beyond it, for clients that pin old versions (KIP-896 dropped them):
// ListOffsets 0, OffsetCommit 0-1, OffsetFetch 0, CreateTopics 0-1, DeleteTopics 0, OffsetForLeaderEpoch 0-1,
// DescribeConfigs 0 and DescribeLogDirs 0. Not served: Fetch 0-3 and Produce 0-2, whose record formats are no longer
// written by anybody who could do without them, and which would need every batch converted.
func (h *Handler) table() map[int16]route {
	return map[int16]route{
		// librdkafka takes the oldest Produce version as the sign for which codecs may be used, so it is listed from 0.
		0:  {min: 3, max: 13, listed: 0, serve: h.produce, rights: asksItself},
		1:  same(4, 18, h.fetch, asksItself),
		2:  older(0, 1, 11, h.listOffsets, guard{each(acl.Describe, acl.Topic)}),
		3:  same(0, 13, h.metadata, asksItself),
		8:  older(0, 2, 10, h.offsetCommit, guard{needs(acl.Read, acl.Group), each(acl.Read, acl.Topic)}),
		9:  older(0, 1, 10, h.offsetFetch, offsetFetchRights()),
		10: same(0, 6, h.findCoordinator, asksItself),
		11: same(0, 9, h.joinGroup, guard{needs(acl.Read, acl.Group)}),
		12: same(0, 4, h.heartbeat, guard{needs(acl.Read, acl.Group)}),
		13: same(0, 5, h.leaveGroup, guard{needs(acl.Read, acl.Group)}),
		14: same(0, 5, h.syncGroup, guard{needs(acl.Read, acl.Group)}),
		15: same(0, 6, h.describeGroups, guard{each(acl.Describe, acl.Group)}),
		16: same(0, 5, h.listGroups, guard{visible(acl.Group).unless(acl.Describe)}),
		17: same(0, 1, h.saslHandshake, forAnybody),
		18: same(0, 5, h.apiVersions, forAnybody),
		19: older(0, 2, 7, h.createTopics, guard{each(acl.Create, acl.Topic).unless(acl.Create), createdConfigs}),
		20: older(0, 1, 6, h.deleteTopics, guard{rule(deletedTopics).unless(acl.Delete)}),
		21: same(0, 2, h.deleteRecords, guard{each(acl.Delete, acl.Topic)}),
		22: same(0, 5, h.initProducerID, guard{producerID}),
		23: older(0, 2, 4, h.offsetForLeaderEpoch, guard{each(acl.Describe, acl.Topic).unless(acl.ClusterAction)}),
		24: same(0, 5, h.addPartitionsToTxn, addPartitionsRights()),
		25: same(0, 4, h.addOffsetsToTxn, guard{needs(acl.Write, acl.TransactionalID), needs(acl.Read, acl.Group)}),
		26: same(0, 5, h.endTxn, guard{needs(acl.Write, acl.TransactionalID)}),
		27: same(1, 2, h.writeTxnMarkers, guard{needs(acl.ClusterAction, acl.Cluster).unless(acl.Alter)}),
		28: same(0, 6, h.txnOffsetCommit, guard{needs(acl.Write, acl.TransactionalID), needs(acl.Read, acl.Group), each(acl.Read, acl.Topic)}),
		29: same(1, 3, h.describeACLs, guard{noCodeZero, needs(acl.Describe, acl.Cluster)}),
		30: same(1, 3, h.createACLs, guard{noCodeZero, needs(acl.Alter, acl.Cluster)}),
		31: same(1, 3, h.deleteACLs, guard{noCodeZero, needs(acl.Alter, acl.Cluster)}),
		32: older(0, 1, 4, h.describeConfigs, asksItself),
		33: same(0, 2, h.alterConfigs, asksItself),
		34: older(0, 1, 2, h.alterReplicaLogDirs, guard{needs(acl.Alter, acl.Cluster)}),
		35: older(0, 1, 5, h.describeLogDirs, guard{needs(acl.Describe, acl.Cluster)}),
		36: same(0, 2, h.saslAuthenticate, forAnybody),
		37: same(0, 3, h.createPartitions, guard{each(acl.Alter, acl.Topic)}),
		38: same(1, 3, h.createDelegationToken, asksItself),
		39: same(1, 2, h.renewDelegationToken, asksItself),
		40: same(1, 2, h.expireDelegationToken, asksItself),
		41: same(1, 3, h.describeDelegationToken, asksItself),
		42: same(0, 3, h.deleteGroups, guard{each(acl.Delete, acl.Group)}),
		43: same(0, 2, h.electLeaders, guard{needs(acl.Alter, acl.Cluster)}),
		44: same(0, 1, h.incrementalAlterConfigs, asksItself),
		45: same(0, 1, h.alterPartitionReassignments, guard{needs(acl.Alter, acl.Cluster)}),
		46: same(0, 0, h.listPartitionReassignments, guard{needs(acl.Describe, acl.Cluster)}),
		47: same(0, 0, h.offsetDelete, guard{needs(acl.Delete, acl.Group), each(acl.Read, acl.Topic)}),
		48: same(0, 1, h.describeClientQuotas, guard{needs(acl.DescribeConfigs, acl.Cluster)}),
		49: same(0, 1, h.alterClientQuotas, guard{needs(acl.AlterConfigs, acl.Cluster)}),
		50: same(0, 0, h.describeUserScramCredentials, guard{needs(acl.Describe, acl.Cluster)}),
		51: same(0, 0, h.alterUserScramCredentials, guard{needs(acl.Alter, acl.Cluster)}),
		55: same(0, 2, h.describeQuorum, guard{needs(acl.Describe, acl.Cluster)}),
		57: same(0, 2, h.updateFeatures, guard{needs(acl.Alter, acl.Cluster)}),
		60: same(0, 2, h.describeCluster, forAnybody),
		61: same(0, 0, h.describeProducers, guard{each(acl.Read, acl.Topic)}),
		64: same(0, 0, h.unregisterBroker, guard{needs(acl.Alter, acl.Cluster)}),
		65: same(0, 0, h.describeTransactions, guard{each(acl.Describe, acl.TransactionalID), topicsOfTransactions}),
		66: same(0, 2, h.listTransactions, guard{visible(acl.TransactionalID)}),
		68: same(0, 1, h.consumerGroupHeartbeat, guard{needs(acl.Read, acl.Group), subscribedTopics}),
		69: same(0, 1, h.consumerGroupDescribe, guard{each(acl.Describe, acl.Group), assignedTopics}),
		71: {unlisted: true, serve: h.getTelemetrySubscriptions, rights: forAnybody},
		72: {unlisted: true, serve: h.pushTelemetry, rights: forAnybody},
		74: same(0, 1, h.listConfigResources, guard{needs(acl.DescribeConfigs, acl.Cluster)}),
		75: same(0, 0, h.describeTopicPartitions, asksItself),
		76: same(1, 1, h.shareGroupHeartbeat, guard{needs(acl.Read, acl.Group), subscribedTopics}),
		77: same(1, 1, h.shareGroupDescribe, guard{each(acl.Describe, acl.Group), assignedTopics}),
		78: same(1, 2, h.shareFetch, guard{needs(acl.Read, acl.Group)}),       // topics: shareCall.find
		79: same(1, 2, h.shareAcknowledge, guard{needs(acl.Read, acl.Group)}), // topics: shareCall.find
		80: same(0, 1, h.addRaftVoter, guard{needs(acl.Alter, acl.Cluster)}),
		81: same(0, 0, h.removeRaftVoter, guard{needs(acl.Alter, acl.Cluster)}),
		83: same(0, 0, h.initializeShareGroupState, guard{needs(acl.ClusterAction, acl.Cluster)}),
		84: same(0, 0, h.readShareGroupState, guard{needs(acl.ClusterAction, acl.Cluster)}),
		85: same(0, 1, h.writeShareGroupState, guard{needs(acl.ClusterAction, acl.Cluster)}),
		86: same(0, 0, h.deleteShareGroupState, guard{needs(acl.ClusterAction, acl.Cluster)}),
		87: same(0, 1, h.readShareGroupStateSummary, guard{needs(acl.ClusterAction, acl.Cluster)}),
		88: same(0, 1, h.streamsGroupHeartbeat, guard{needs(acl.Read, acl.Group), subscribedTopics}),
		89: same(0, 1, h.streamsGroupDescribe, guard{each(acl.Describe, acl.Group), assignedTopics}),
		90: same(0, 1, h.describeShareGroupOffsets, guard{each(acl.Describe, acl.Group), topicsOfEachGroup}),
		91: same(0, 0, h.alterShareGroupOffsets, guard{needs(acl.Read, acl.Group), each(acl.Read, acl.Topic)}),
		92: same(0, 0, h.deleteShareGroupOffsets, guard{needs(acl.Delete, acl.Group), each(acl.Read, acl.Topic)}),
		93: same(0, 0, h.streamsGroupTopologyDescriptionUpdate, guard{needs(acl.Read, acl.Group)}),
		94: same(0, 0, h.unregisterController, guard{needs(acl.Alter, acl.Cluster)}),
	}
}
