// Package node is one running node: the rooms below, put together.
//
// # What it owns
//
// Node, the order in which it starts (node.go) and stops (stop.go), and what each room is told of settings and metadata. One file
// for each thing: directories, metadata, partitions, listeners, coordinators, share groups, read-only serving, space, scrub, metrics.
//
// # Data in and out
//
// In: Options with Kafka's settings. Out: a node that serves clients, and log lines for the events of the engine.
//
// # Invariants
//
//   - NODE-1: no client is served before the metadata and all logs are loaded.
//   - NODE-2: what Start began is undone when Start fails.
//
// # Concurrency
//
// Start sets each field once. The console runs from the first step on, and reads only atomics until the node is ready.
//
// # Settings
//
// docs/config.md.
package node
