// Package rig is what the tests of a whole broker share beyond samsatest.
//
// # What it owns
//
// Brokers in processes of their own, clients, and single requests.
//
// # Data in and out
//
// A test in; whatever goes wrong fails it.
//
// # Invariants
//
//   - RIG-1: what is started here ends with its test.
//
// # Concurrency
//
// Tests that use it may run in parallel.
//
// # Use
//
// A package's TestMain calls Main.
package rig
