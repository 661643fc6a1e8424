// Package sleep is the pause before something is tried again.
//
// # What it owns
//
// Nothing.
//
// # Data in and out
//
// In: a context and a duration. Out: whether to go on.
//
// # Invariants
//
//   - SLEEP-1: a pause never holds up a stop.
//
// # Concurrency
//
// There is no state.
//
// # Format
//
// None.
package sleep
