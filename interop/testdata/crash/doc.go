// Command crash judges a cluster from outside. It starts the nodes, harms one in each round while clients work, and accounts
// for every record, transaction and commit. It shares no code with Samsa, and needs Linux.
//
//	crash -nodes FILE -rounds 50    every kind of fault equally often, in a random order
//	crash -nodes FILE -plan FILE    the rounds of the plan, a line each:
//
//	FAULT NODE DURATION     kill, term, pause, cut, oneway or slow, healed after that time
//	restart NODE COMMAND    SIGTERM, the shell command, a new start: one step of a roll
//	run NODE COMMAND        the shell command, while all nodes run
//
// The load is four idempotent producers, two transactional ones, a transaction that is open across each fault, a group, a
// compacted topic and two readers, with three replicas, acks=all and min.insync.replicas=2. After each round all replicas must
// come back in sync, leaders go home, and what was written is read. At the end the replicas are compared, through Fetch and on disk.
//
// Nodes reach each other through relays in this process, which is how their network fails. Clients do not: a broker that is
// cut off still answers them. scripts/cluster/judge.sh writes the file of nodes.
//
// The exit status is 0 if nothing is wrong, 1 for violations (verdict.go has their kinds), 2 if nothing could be judged.
package main
