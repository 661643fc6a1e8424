// Package logfile reads the files of Kafka's data directories for people who look at them: from start to end, whatever
// state they are in, and without disturbing a broker that is using them.
//
// # What it owns
//
// The listing of a partition directory, and Entries, the walk through fixed-size entries of an index. Reader and File offer the
// engine's sequential reader to other programs.
//
// # Data in and out
//
// Files of vfs.FS in, one batch or entry at a time out.
//
// # Invariants
//
//   - LGF-1: nothing is ever written, locked or renamed.
//
// # Concurrency
//
// A Reader belongs to one goroutine. Large files are read and checked by that one and up to three others, which it owns.
//
// # Format
//
// docs/formats/record-batch.md, docs/formats/index.md.
package logfile
