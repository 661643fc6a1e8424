// Package hunt asks a broker what nobody should ask, and sees whether it lives.
//
// # What it owns
//
// A property test over every API, version and field that the broker lists: values as long as they can be and longer,
// null, negative, largest, not UTF-8, repeated, a hundred thousand elements, ids that nobody has, cut and changed bytes.
// Ordinary requests come before and between them, so that they meet topics, groups of all kinds, transactions and share
// groups. Whoever asks is a client with a bug, not an attacker, and the broker is one that the test started itself.
//
// Beside it: jobs against the same of ten times the size, and a directory that the first release spoilt with long strings.
//
// # Data in and out
//
// In: a seed, how long, and optionally the jars of an Apache Kafka. Out: the fault with the fewest and smallest requests
// that show it, as lines for a file in testdata/found, which is asked again with every go test.
//
// # Invariants
//
//   - HUNT-1: after each batch of requests the broker answers others, has logged no bug, and has taken memory and
//     processor time in proportion to what it was sent.
//   - HUNT-2: after each round it stops in order, or is killed, starts again, every coordinator works, and its directory is
//     sound; Apache Kafka starts on the directory too, where there is one.
//   - HUNT-3: a round depends on nothing but its seed.
//
// # Concurrency
//
// One request at a time on one connection; a second one asks whether the broker still serves others.
//
// # Format of a question
//
// A line of JSON: {"api":"Heartbeat","version":4,"ask":{"Group":"g"}}. The fields of ask have kmsg's names; what is left
// out has the protocol's default. Besides JSON's own values there are
//
//	"$MemberID"                      what the last answer with such a field had there
//	{"repeat":"m","times":40000}     a long text, or a list of equal elements; %d is the number of the element
//	{"hex":"6dff"}                   bytes that are not text
//	["a",{"hex":"ff"}]               for a text: its pieces
//	{"claim":-1}                     a text that says it has that length, -1 being null, and has no bytes
//	{"records":3}                    a batch of records; with "transactional":true one of the last producer, with "codec":4
//	                                 compressed, with "value":… of other values, with "patch":… changed under a checksum that fits
//
// "patch":[{"at":3,"hex":"ffff"}] changes bytes of the encoded request, its header included, and "cut":9 leaves as many.
// "client" is the client id. "want" is the outcome that is right: "ok", "closed" or the name of an error.
//
// make hunt runs it for long; HUNT=1h says how long, SEED=7 begins with that round, and KAFKA=DIR names the jars of an
// Apache Kafka.
package hunt
