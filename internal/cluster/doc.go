// Package cluster makes a node a member of a cluster whose controllers are Apache Kafka's.
//
// # What it owns
//
// Observer follows the metadata log and so knows the active controller. Member registers, sends heartbeats, leaves in order, and
// asks the controller for what only it may decide. Brokers reaches the other brokers. Watcher follows for a command.
// Nothing is decided in here.
//
// # Data in and out
//
// In: the controllers' addresses, and requests of other rooms. Out: batches and snapshots to a metadata.Follower, and answers.
//
// # Invariants
//
//   - CLU-1: a fetch names this node only once it is known not to be a voter: a voter's fetch counts towards commits.
//   - CLU-2: no other request holds up a heartbeat, and no client's request a change of the in-sync replicas.
//   - CLU-3: a request ends when its controller is replaced, or its broker is fenced.
//
// # Concurrency
//
// Observer and Member each have one goroutine, which Close waits for. All methods may be called concurrently.
//
// # Protocol
//
// KIP-595 and KIP-630 (following), KIP-631 (registration), KIP-590 (envelopes), KIP-858 (directories); docs/cluster.md.
package cluster
