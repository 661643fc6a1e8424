// Package layout is the one home of names on disk.
//
// # What it owns
//
// What the files and directories of a log directory are called, and how such names are made and read. Public packages repeat
// some of them for their users.
//
// # Data in and out
//
// Names in, what they stand for out, and the other way round. It opens no file.
//
// # Invariants
//
//   - LAY-1: a name is read as Apache Kafka reads it.
//
// # Concurrency
//
// Constants and pure functions.
//
// # Format
//
// docs/formats/directory.md.
package layout
