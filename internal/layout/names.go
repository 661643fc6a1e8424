package layout

// Kafka's names in a log directory.
const (
	MetaPropertiesFile = "meta.properties"
	LockFile           = ".lock"
	CleanShutdownFile  = ".kafka_cleanshutdown"
	RecoveryPointFile  = "recovery-point-offset-checkpoint"
	LogStartFile       = "log-start-offset-checkpoint"
	HighWatermarkFile  = "replication-offset-checkpoint"
	CleanerOffsetsFile = "cleaner-offset-checkpoint"
	BootstrapFile      = "bootstrap.checkpoint"
	MetadataDir        = "__cluster_metadata-0"
	RemoteCacheDir     = "remote-log-index-cache"
)

// Samsa's own files there; Apache Kafka passes over them.
const (
	BallastFile  = ".samsa-ballast"
	ScrubFile    = ".samsa-scrub"
	RepairPrefix = ".samsa-repair-"
)

// The files of a directory that "samsa secure" has given keys.
const (
	AuthorityFile    = "samsa-ca.pem"
	AuthorityKeyFile = "samsa-ca-key.pem"
	BrokerKeyFile    = "samsa-broker-key.pem"
	ClientPrefix     = "samsa-client-"
)

// Beside segments: snapshots of producers, and in MetadataDir snapshots of the metadata and the state of the election.
const (
	SnapshotSuffix   = ".snapshot"
	CheckpointSuffix = ".checkpoint"
	QuorumStateFile  = "quorum-state"
)

// The topics that brokers keep for themselves.
const (
	MetadataTopic     = "__cluster_metadata"
	OffsetsTopic      = "__consumer_offsets"
	TransactionsTopic = "__transaction_state"
	ShareStateTopic   = "__share_group_state"
)

// InternalTopic reports whether only brokers write to a topic (Topic.isInternal).
func InternalTopic(name string) bool {
	return name == OffsetsTopic || name == TransactionsTopic || name == ShareStateTopic
}
