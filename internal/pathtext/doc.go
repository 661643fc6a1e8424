// Package pathtext puts paths, which are any bytes but 0, where only UTF-8 may stand.
//
// # What it owns
//
// Two spellings of a path: one to be read back from JSON, one to be shown in labels and replies.
//
// # Data in and out
//
// Strings.
//
// # Invariants
//
//   - PTH-1: a path that is UTF-8 is spelt as it is.
//   - PTH-2: [Unpack] gives back every path that [Pack] was given, byte for byte.
//
// # Concurrency
//
// No state.
//
// # Format
//
// A byte that is not UTF-8 is two hexadecimal digits: packed behind U+0000, which no path has; shown behind `\x`.
package pathtext
