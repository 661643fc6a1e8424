// Package samsatest starts a real Kafka broker for a test, in a few milliseconds.
//
//	b := samsatest.Start(t, samsatest.Topic("orders", 3))
//	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
//
// # What it owns
//
// A Broker for the life of one test: its disk, in memory unless OnDisk is given, its port and its clock.
//
// # Data in and out
//
// Options in, an address out. Whatever goes wrong fails the test. Settings are Kafka's defaults, except that groups begin without a
// delay and the topics of coordinators have four partitions.
//
// # Invariants
//
//   - TEST-1: when the test ends, the broker is stopped, and no goroutine, port or temporary file of it is left.
//   - TEST-2: the address stays the same over Restart and PowerCut, so clients go on by themselves.
//
// # Concurrency
//
// Any number of brokers may run side by side. Addr and Now are safe anywhere; the other methods belong to the test's goroutine.
//
// # Guide
//
// docs/library.md.
package samsatest
