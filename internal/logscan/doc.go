// Package logscan is the engine's sequential reader: it reads segments from start to end, whatever
// state they are in, and without disturbing a broker that is using them.
//
// # What it owns
//
// Reader, the walk through the batches of a segment and over damage in it; File, a file whose pages do not push others out
// of the page cache.
//
// # Data in and out
//
// Files of vfs.FS in, one batch at a time out.
//
// # Invariants
//
//   - LGF-1: nothing is ever written, locked or renamed.
//   - LGF-2: memory holds a few pieces of a file, what a bounded part of their records expands to, and one batch, whatever sizes the
//     file claims: a length that is longer than usual is believed once the checksum has shown it to be right. However many are
//     wrong, the file is read for that no more than once.
//   - LGF-3: pages of a File that were in the page cache before it was opened stay there; those that it brought in go. Where
//     the first missing page lies in the middle of a file, some of those behind it may count as having been there.
//   - LGF-4: goroutines that read ahead end before Close returns.
//
// # Concurrency
//
// A Reader belongs to one goroutine. Large files are read and checked by that one and up to three others, which it owns.
//
// # Format
//
// docs/formats/record-batch.md.
package logscan
