// Package peer asks other nodes.
//
// # What it owns
//
// The way in (Dialer): TLS and a login, from a client's or a broker's settings. Connections: a Line for one who asks all the
// time, a Pool for many who ask now and then. Unlike a client library it finds no leaders, repeats nothing, and reads into a
// buffer that it keeps.
//
// # Data in and out
//
// In: an address and a request. Out: the response, at the newest version that both sides know.
//
// # Invariants
//
//   - PEER-1: a connection has one request under way, and is closed after any failure.
//   - PEER-2: memory for a response grows with the bytes that arrive, not with the size that they claim.
//
// # Concurrency
//
// A Line belongs to one goroutine; a Pool may be used by many. Neither has a goroutine.
//
// # Protocol
//
// Kafka's frames, ApiVersions, SaslHandshake and SaslAuthenticate.
package peer
