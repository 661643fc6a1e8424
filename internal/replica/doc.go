// Package replica hosts the partitions of this node.
//
// # What it owns
//
// The set of hosted partitions (Manager), for each its log and its leadership (Partition), the rules that
// need both (epoch checks, the high watermark, min.insync.replicas, delete records), and the fetches that
// wait for data (Wait). It follows the metadata image: topics come, change and go by its deltas.
//
// In a Cluster a leader also keeps track of its followers and proposes the in-sync replicas, and fetchers copy the partitions
// that others lead.
//
// # Data in and out
//
// In: metadata deltas, batches from Produce and the coordinators, reads from Fetch. Out: storage.AppendInfo,
// file regions, wake-ups, and the directory that each new replica was placed in.
//
// # Invariants
//
//   - REP-1: a partition whose directory is offline is never created a second time somewhere else.
//   - REP-2: the high watermark never goes back except by truncation; with one replica it is the log end.
//   - REP-3: a waiting fetch is in the watch list of each of its partitions, or it is finished; a finished
//     one is in none.
//   - REP-4: a leader has recorded its epoch in the log's epoch cache before its first append.
//   - REP-5: every replica that the controller may take for in sync, those of a pending proposal too, has all that is below the
//     high watermark. Below min.insync.replicas it stands still, so that eligible leader replicas have it as well (KIP-966).
//   - REP-6: a record counts as committed only to a leader that has led without a break since it wrote it.
//   - REP-7: nothing is written or cut for a role that has ended.
//
// # Concurrency
//
// Lookups and reads take no lock. Changes of the set come one at a time from the metadata store. The watch
// list of a partition has a mutex of its own that is held for list operations only. Partition.turn comes before Partition.lead.
// A Cluster has one goroutine for each fetcher, one for proposals and one that looks for lagging followers.
//
// # Protocol
//
// KIP-101 and KIP-320 (epochs), KIP-497 (proposals). The leader's half of KIP-227 is in the handler.
package replica
