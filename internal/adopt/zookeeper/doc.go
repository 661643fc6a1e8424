// Package zookeeper reads the files of a ZooKeeper server, without the server.
//
// # What it owns
//
// Read, which folds the newest whole snapshot and the transactions behind it; and Near, which finds such files.
//
// # Data in and out
//
// dataDir and dataLogDir in; the content of each node by its path out. Sessions are not followed, so ephemeral nodes stay.
//
// # Invariants
//
//   - ZOO-1: the result is the last state or an error. Only a torn end of a log is passed over.
//   - ZOO-2: memory is taken for bytes that were read, not for what a length claims.
//
// # Concurrency
//
// A call uses its caller's goroutine.
//
// # Format
//
// Version 2, uncompressed. Numbers are big endian; strings, bytes and lists have a length of four bytes, -1 for none. Each file
// begins with a magic, the version and an id of eight bytes, and has a transaction id in hexadecimal in its name. snapshot.* has
// sessions, ACLs, nodes up to the path "/", and an Adler-32 of all that. log.* has transactions, each with its Adler-32 before and a
// "B" behind it, and then zeros.
package zookeeper
