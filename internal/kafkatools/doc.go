// Package kafkatools is Apache Kafka's command line tools without a JVM: kafka-topics, kafka-configs and the others.
//
// # What it owns
//
// Their flags, the lines that they print and their exit statuses, as Kafka 4.4 has them. Those that samsa has under another name
// (dump, bench) are passed on.
//
// # Data in and out
//
// A name and arguments in, with an Env that connects and reads files; the streams of Env and an exit status out.
//
// # Invariants
//
//   - TOOL-1: standard output and exit status are Kafka's, odd as they may be: scripts depend on them. Help and standard error
//     are ours.
//   - TOOL-2: a flag or a Java class that would change the result, and has no counterpart here, is refused.
//
// # Concurrency
//
// A tool runs on the caller's goroutine. Only the console producer leaves one behind, which waits for standard input.
//
// # Guide
//
// docs/kafka-commands.md. The transcripts in internal/cli/testdata/kafka are what Kafka's own tools print.
package kafkatools
