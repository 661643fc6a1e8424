package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

type result struct {
	Rounds       int
	Acknowledged int
	Unanswered   int // sent, no answer
	Found        int // of those, written all the same
	Unplaced     int // acknowledged as duplicates, without an offset
	Committed    int // transactions
	Aborted      int
	Boundaries   int // transaction boundaries at which the accounts were summed up
	GroupCommits int
	KeysWritten  int
	KeysKept     int // records left in the compacted topic
	Strikes      []strike
	Compared     int // offsets at which all replicas were compared
	Batches      int // found equal byte by byte on two disks
	Violations   map[string]int
	Facts, Notes []string
}

func (r *result) line() string {
	s := fmt.Sprintf("crash: %d rounds, %d acknowledged", r.Rounds, r.Acknowledged)
	for _, k := range kinds {
		s += fmt.Sprintf(", %d %s", r.Violations[k], k)
	}
	return s
}

func (r *result) print() {
	fmt.Printf("transactions: %d committed, %d aborted, %d boundaries with sum zero; group commits: %d; compacted: %d written, %d kept\n",
		r.Committed, r.Aborted, r.Boundaries, r.GroupCommits, r.KeysWritten, r.KeysKept)
	fmt.Printf("unanswered: %d, of those %d found; acknowledged without an offset: %d\n", r.Unanswered, r.Found, r.Unplaced)
	printFailover(r)
	for _, n := range r.Notes {
		fmt.Println("note:", n)
	}
	for _, f := range r.Facts {
		fmt.Println(f)
	}
	fmt.Println(r.line())
}

func trim(s string, n int) string {
	if s = strings.ReplaceAll(s, "\n", " "); len(s) > n {
		s = s[:n] + "..."
	}
	return s
}

// report tells of a round as soon as it is over: a run takes a while.
func (s strike) report() {
	fmt.Fprintf(os.Stderr, "round %d: %s of node %d for %.1f s; whole again after %.1f s; writes waited up to %d ms, before the fault %d ms\n",
		s.Round, s.Fault, s.Node, float64(s.HeldMs)/1000, float64(s.WholeMs)/1000, s.FailoverMs, s.UsualMs)
}

func printFailover(r *result) {
	by := map[string][]int64{}
	var all []int64
	for _, s := range r.Strikes {
		by[s.Fault] = append(by[s.Fault], s.FailoverMs)
		all = append(all, s.FailoverMs)
	}
	if len(all) == 0 {
		return
	}
	fmt.Print("longest wait of a write in ms, median/max: ", middle(all))
	for _, n := range sorted(by, nil) {
		fmt.Printf(", %s %s", n, middle(by[n]))
	}
	fmt.Printf("; replicas compared at %d offsets, %d pairs of batches equal on disk\n", r.Compared, r.Batches)
}

func middle(ms []int64) string {
	slices.Sort(ms)
	return fmt.Sprintf("%d/%d", ms[len(ms)/2], ms[len(ms)-1])
}
