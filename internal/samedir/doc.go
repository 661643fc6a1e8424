// Package samedir tells when two paths are one directory: relative or absolute, with a slash at the end, through a symbolic link
// or another mount.
//
// # What it owns
//
// Is, and lists of directories in which each stands once.
//
// # Data in and out
//
// Paths in, the same paths out: people find their own spelling in messages.
//
// # Invariants
//
//   - SAME-1: of several spellings the first one stays.
//
// # Concurrency
//
// There is no state.
//
// # Format
//
// None.
package samedir
