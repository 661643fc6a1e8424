package repair

import (
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/record"
)

// Metadata is what the metadata log says, as far as a repair asks.
type Metadata struct {
	Topics []Topic
	// Brokers are the brokers that are registered, with the ids of their log directories; none before Apache Kafka 3.7.
	Brokers map[int32][]record.UUID
	// Voters are the controllers, with the ids of their metadata directories; zero: not known.
	Voters map[int32]record.UUID
}

// Topic is a topic that exists.
type Topic struct {
	Name string
	ID   record.UUID
	// Compacted: its cleanup.policy has compact, so that its oldest segments hold the only copy of what is current.
	Compacted bool
	// Partitions are the replicas of each, by number.
	Partitions [][]Replica
}

// Replica is where a replica of a partition lies.
type Replica struct {
	Node int32
	// Dir is the id of the log directory; reserved: not known.
	Dir record.UUID
}

// asKnown makes an Options.Known of an Options.Metadata.
func asKnown(ask func() (*Metadata, error)) func() (*verify.Metadata, error) {
	return func() (*verify.Metadata, error) {
		m, err := ask()
		if m == nil {
			return nil, err
		}
		out := &verify.Metadata{Brokers: m.Brokers, Voters: m.Voters}
		for _, t := range m.Topics {
			partitions := make([][]verify.Replica, len(t.Partitions))
			for i, replicas := range t.Partitions {
				for _, r := range replicas {
					partitions[i] = append(partitions[i], verify.Replica(r))
				}
			}
			out.Topics = append(out.Topics, verify.Topic{Name: t.Name, ID: t.ID, Compacted: t.Compacted, Partitions: partitions})
		}
		return out, err
	}
}
