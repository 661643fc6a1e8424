// Package keys turns Kafka's ssl.* settings into TLS.
//
// # What it owns
//
// Key stores and trust stores, the versions and suites that are spoken, the name that a certificate gives its holder, the
// change of keys while a listener runs, and the keys that a small installation makes for itself.
//
// # Data in and out
//
// In: the Settings of one listener or client, and the host's files that they name. Out: a *tls.Config, principals, PEM.
//
// # Invariants
//
//	KEY-1  a listener always has keys: stores that cannot be used leave the old ones in force.
//	KEY-2  no TLS session is resumed across a change of the stores.
//	KEY-3  a store costs bounded time and memory, whatever it holds.
//	KEY-4  a mapping rule gives the name that Kafka gives, or an error.
//	KEY-5  no error or log line holds a password or a key.
//
// # Concurrency
//
// A Listener may be used by any number of goroutines and starts none. No connection waits while another reads the files.
//
// # Format
//
// PEM (RFC 7468) with PKCS#8 keys (RFC 5958), PKCS#12 (RFC 7292) and Java's JKS. Names: RFC 2253. Mapping rules: KIP-371.
package keys
