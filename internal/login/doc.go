// Package login decides who a SASL client is.
//
// # What it owns
//
// The server's side of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI, and what they read: JAAS text, key
// sets, keytabs. It knows no connections: the order of requests, deadlines and delays are wire's.
//
// # Data in and out
//
// In: a listener's settings, the metadata image with SCRAM users and delegation tokens, and a client's messages.
// Out: the answers to them, and at last a Session or a Refusal.
//
// # Invariants
//
//   - LOGIN-1: a setting whose rule cannot be kept fails Open.
//   - LOGIN-2: no error holds a password, key or token; names that a client sent are clipped and quoted.
//   - LOGIN-3: only the files and the server that the settings name are asked, whatever a token or a redirect says.
//
// # Concurrency
//
// A Listener serves any number of goroutines and starts none. An Exchange belongs to one.
//
// # Format
//
// RFC 4616, 5802, 7628 and 4752, as far as Apache Kafka follows them; docs/logins.md.
package login
