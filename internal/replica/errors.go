package replica

import "errors"

// What a partition answers instead of data; the handler turns them into Kafka's codes.
var (
	// ErrUnknownPartition means that the cluster has no such topic or partition.
	ErrUnknownPartition = errors.New("no such partition")
	// ErrNotLeader means that the partition exists but this node does not lead it.
	ErrNotLeader = errors.New("not the leader of the partition")
	// ErrOffline means that the partition's log directory has failed.
	ErrOffline = errors.New("the partition's log directory is offline")
	// ErrFencedLeaderEpoch means that the client's leader epoch is older than ours.
	ErrFencedLeaderEpoch = errors.New("the client's leader epoch is older than the partition's")
	// ErrUnknownLeaderEpoch means that the client's leader epoch is newer than ours.
	ErrUnknownLeaderEpoch = errors.New("the client's leader epoch is newer than the partition's")
	// ErrNotEnoughReplicas means that acks=all was asked for while too few replicas are in sync.
	ErrNotEnoughReplicas = errors.New("fewer in-sync replicas than min.insync.replicas")
	// ErrNotEnoughReplicasAfterAppend means that they became too few while a record waited; it may still be committed.
	ErrNotEnoughReplicasAfterAppend = errors.New("written, but to fewer in-sync replicas than min.insync.replicas")
	// ErrTimedOut means that the followers took longer than the caller would wait.
	ErrTimedOut = errors.New("the followers did not answer in time")
	// ErrOffsetNotAvailable means that a new leader's high watermark may still be behind that of the last (KIP-207).
	ErrOffsetNotAvailable = errors.New("the high watermark has not reached the start of the leader's epoch")
	// ErrPolicy means that the topic's cleanup.policy forbids what was asked.
	ErrPolicy = errors.New("the topic's cleanup.policy has no delete")
)

// ErrNoClusterAction is what a refusal for lack of rights means between nodes.
var ErrNoClusterAction = errors.New("the principal lacks CLUSTER_ACTION on the cluster: give it that ACL, or add it to super.users of all nodes")
