// Package modern is what groups of the protocols since KIP-848 have in common: consumer, streams and share groups, whose
// members are led to a target assignment from epoch to epoch.
//
// # What it owns
//
// Core is what every such group has: Roster, its members; Progress, how far it has come; the targets; the keys and tombstones
// of the five Parts that these are stored in. Draft is a group that is being changed: a fork, and the records that bring the
// group there. CheckEpoch, MayCommit and MayFetch are what a member may do with an epoch. The protocols themselves, and the
// values of their records, are their packages'.
//
// # Data in and out
//
// In: records of a group, members, epochs of requests. Out: records in Kafka's encoding, Kafka errors.
//
// # Invariants
//
//   - MODERN-1: what a Draft has become is what the group becomes when the Draft's records are applied to it.
//   - MODERN-2: an instance id names the member that took it last, and nobody when that one has gone.
//   - MODERN-3: a Draft costs what it changes, not what the group holds.
//
// # Concurrency
//
// None: a group belongs to its shard's goroutine.
//
// # Format
//
// docs/formats/consumer-offsets.md.
package modern
