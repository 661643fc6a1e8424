// Package acl decides who may do what, by the rules of Apache Kafka's StandardAuthorizer.
//
// # What it owns
//
// ACLs (Entry), an index of them (Set) and the decision (Policy.Decide), which are pure; and for a running node the Authorizer,
// which remembers decisions for each connection (Subject) and keeps the audit log.
//
// # Data in and out
//
// In: ACLs, a principal with its address, an operation and a resource. Out: yes or no, and the rule that says so. Which
// request needs which right is the handler's to know.
//
// # Invariants
//
//   - ACL-1: a Set never changes. Adding, removing and deciding take time by the logarithm of its size.
//   - ACL-2: a remembered decision counts only for the Set that it was made by.
//   - ACL-3: whatever clients ask, what is remembered and logged of refusals is bounded.
//
// # Concurrency
//
// Everything may be used by several goroutines at once.
//
// # Format
//
// None. The rules are in docs/rights.md.
package acl
