// Package own judges the records of the topics that brokers keep for themselves.
//
// # What it owns
//
// Which records of the metadata log and the coordinators' topics no Apache Kafka can read, and what a batch is without them.
// The first release of Samsa wrote such records for strings above 32,767 bytes.
//
// # Data in and out
//
// A batch with a right checksum in; its unreadable records, or another batch with the same offsets, out.
//
// # Invariants
//
//   - OWN-1: a record of an unknown type or version is not unreadable: a newer Kafka may have written it.
//   - OWN-2: a metadata record is given up only if no later one can depend on it.
//
// # Concurrency
//
// Plain values.
//
// # Format
//
// docs/formats/metadata-log.md, docs/formats/consumer-offsets.md.
package own
