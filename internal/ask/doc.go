// Package ask has the requests of the command line that franz-go's admin client has no fitting call for.
//
// # What it owns
//
// Listing offsets and ACLs, changing ACLs, and the error that keeps a broker's own words.
//
// # Data in and out
//
// A connected client in; what the broker has answered out.
//
// # Invariants
//
//   - ASK-1: an error code can be found with errors.Is, whatever words came with it.
//
// # Concurrency
//
// None of its own.
//
// # Protocol
//
// ListOffsets, DescribeAcls, CreateAcls, DeleteAcls.
package ask
