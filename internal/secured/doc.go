// Package secured is a data directory that holds its own keys, as "samsa secure" leaves it.
//
// # What it owns
//
// The files of the authority, the broker and the first users, and the settings that their presence stands for.
//
// # Data in and out
//
// In: a directory, host names, a user with a password. Out: files of the host, and defaults for a broker's settings.
//
// # Invariants
//
//	SEC-1  a directory with any of the keys is secured: a lost file stops the start and opens nothing.
//	SEC-2  a file with a secret is whole or absent, and at no moment readable by others.
//	SEC-3  an authority that clients may trust is never replaced.
//
// # Concurrency
//
// Who writes holds the lock of the directory.
//
// # Format
//
// PEM and Java properties, as plain files: Apache Kafka passes over those, and refuses a folder that it does not know.
package secured
