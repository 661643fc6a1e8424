// Package quota measures what clients use against what they may, and says how long they have to wait.
//
// # What it owns
//
// Kafka's arithmetic of rates over sampled windows (KIP-13) and of buckets of tokens (KIP-599), and which of the quotas of
// users and client ids counts (KIP-55). It makes nobody wait: that is the caller's.
//
// # Data in and out
//
// Limits, amounts and the time in; waits out.
//
// # Invariants
//
//   - QUOTA-1: for each kind, the first entity in Kafka's order that has a quota counts, be it looser or tighter than later ones.
//   - QUOTA-2: clients share a measure as far as that entity does not tell them apart, over all their connections.
//   - QUOTA-3: memory is bounded whatever clients call themselves. Beyond mostMeters, new client ids of a user share one measure.
//
// # Concurrency
//
// A Ledger and its Accounts are safe anywhere; Ledger.mu is a leaf. A Rate needs its owner's lock.
//
// # Guide
//
// docs/quotas.md.
package quota
