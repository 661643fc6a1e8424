package main

import (
	"fmt"
	"strings"
	"sync"
)

// The kinds of violation, as counted in the last line.
const (
	lost       = "lost"       // acknowledged or seen, and not there now
	duplicated = "duplicated" // there twice, or at another offset than acknowledged
	neverSent  = "never sent"
	corrupt    = "corrupt"   // other bytes than sent, or unreadable
	reordered  = "reordered" // one producer's records out of order
	reused     = "reused"    // an offset which once had other content, a producer id given out twice
	torn       = "torn"      // half a transaction, a sum that is not zero
	dirty      = "dirty"     // read_committed shows what was not committed
	rewound    = "rewound"   // committed group offsets or a consumer's position jumped
	stale      = "stale"     // compacted topic: not the last acknowledged value
	changed    = "changed"   // topic ids, configs, groups, producers, transactions differ after a restart
	forgotten  = "forgotten" // producer state: a sequence number refused, a record answered with an error
	stuck      = "stuck"     // not serving, not stopping, no progress, died by itself
	diverged   = "diverged"  // replicas differ
)

var kinds = []string{lost, duplicated, neverSent, corrupt, reordered, reused, torn, dirty, rewound, stale, changed, forgotten, stuck, diverged}

type verdict struct {
	mu    sync.Mutex
	round int
	known map[string]bool
	count map[string]int
	first []string // facts, a few of each kind
}

func newVerdict() *verdict { return &verdict{known: map[string]bool{}, count: map[string]int{}} }

func (v *verdict) enter(round int) {
	v.mu.Lock()
	v.round = round
	v.mu.Unlock()
}

// bad notes one violation; the same kind at the same place counts once.
func (v *verdict) bad(kind, place, format string, args ...any) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if k := kind + " " + place; v.known[k] {
		return
	} else if len(v.known) < 1_000_000 {
		v.known[k] = true
	}
	if v.count[kind]++; v.count[kind] <= 5 {
		v.first = append(v.first, fmt.Sprintf("round %d: %s: %s: %s", v.round, strings.ToUpper(kind), place, fmt.Sprintf(format, args...)))
	}
}

func (v *verdict) any() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.count) > 0
}
