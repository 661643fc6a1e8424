// Package undelete finds what deletions have left on disk, and plans bringing it back.
//
// # What it owns
//
// Find, which counts the records that can still be had; Plan, the changes that bring those of one topic back; and the reading of
// the metadata log for what it once said. inspect/repair makes the changes, with its journal.
//
// # Data in and out
//
// The log directories of a node in. Records are left in three ways: in the directories of a deleted topic, in segments that were
// renamed to .deleted, and below the log start offset.
//
// # Invariants
//
//   - UND-1: nothing is changed here.
//   - UND-2: directories are known by the topic id in them, not by their names, so a plan that was carried out in part is followed
//     by one that does the rest.
//   - UND-3: directories get their names before the metadata speaks of them, and segments after the settings keep them: a Samsa
//     that starts in between deletes nothing that it would not have deleted before.
//   - UND-4: no record is given up. A topic that has taken the name and holds records goes on under another one.
//   - UND-5: segments that compaction has replaced stay deleted.
//
// # Concurrency
//
// A call uses its caller's goroutine.
//
// # Format
//
// docs/inspect.md, docs/formats/metadata-log.md.
package undelete
