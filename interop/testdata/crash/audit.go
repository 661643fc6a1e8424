package main

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// tally compares one reading of a topic, partition by partition from one offset to another, with the book.
type tally struct {
	b         *book
	v         *verdict
	t         *topic
	from, to  []int64
	committed bool // read_committed: only what was committed may be there
	gen       int32
	last      map[place]int // by actor and partition: number of the last record
	got       [][]bool      // by partition: which offsets had a record
	keys      map[string]int
	moves     [][]move // by partition, transfers in order
}

type place struct {
	actor  string
	part   int32
	client int64 // producer id: what a closed client sent last may be written after its successor's first records
}

type move struct {
	txn     string
	account int
	amount  int64
}

func (b *book) tally(v *verdict, t *topic, from, to []int64, readCommitted bool) *tally {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.gen++
	x := &tally{b: b, v: v, t: t, from: from, to: to, committed: readCommitted, gen: b.gen, last: map[place]int{}, keys: map[string]int{},
		got: make([][]bool, t.parts), moves: make([][]move, t.parts)}
	for p := range x.got {
		x.got[p] = make([]bool, max(0, to[p]-from[p]))
	}
	return x
}

func spot(r *kgo.Record) string { return fmt.Sprintf("%s/%d@%d", r.Topic, r.Partition, r.Offset) }

func (x *tally) take(r *kgo.Record) {
	if r.Offset < x.from[r.Partition] || r.Offset >= x.to[r.Partition] {
		return
	}
	x.got[r.Partition][r.Offset-x.from[r.Partition]] = true
	if !x.b.see(x.t, r) {
		x.v.bad(reused, spot(r), "a reader saw another record here before; now %q", identity(r))
	}
	if r.Attrs.IsControl() {
		return
	}
	x.b.mu.Lock()
	defer x.b.mu.Unlock()
	a, n := x.b.whose(r)
	if a == nil {
		x.v.bad(neverSent, spot(r), "%q", identity(r))
		return
	}
	id := fmt.Sprintf("%s %d", a.name, n)
	if !equal(r, x.b.compose(a, n)) {
		x.v.bad(corrupt, spot(r), "%s: other bytes than sent", id)
		return
	}
	e := &a.recs[n]
	switch {
	case e.gen == x.gen || e.at >= 0 && e.at != r.Offset:
		x.v.bad(duplicated, spot(r), "%s: belongs to offset %d", id, e.at)
		return
	case e.at < 0: // unanswered, but written: from now on it stays here
		e.at = r.Offset
	}
	e.gen = x.gen
	k := place{a.name, r.Partition, r.ProducerID}
	if l, ok := x.last[k]; ok && l >= n {
		x.v.bad(reordered, spot(r), "%s after number %d", id, l)
	}
	x.last[k] = n
	if x.t.compact {
		x.keys[string(r.Key)] = n
	}
	if x.committed {
		if o := a.txns[n/2]; o == aborted || o == open {
			x.v.bad(dirty, spot(r), "%s: read_committed shows a transaction that was not committed", id)
		}
		m := move{txn: string(r.Key)}
		if _, err := fmt.Sscan(string(r.Value), &m.account, &m.amount); err != nil {
			x.v.bad(corrupt, spot(r), "%s: %v", id, err)
		}
		x.moves[r.Partition] = append(x.moves[r.Partition], m)
	}
}

// finish looks for what should have been there.
func (x *tally) finish() {
	x.b.mu.Lock()
	defer x.b.mu.Unlock()
	for _, a := range x.b.actors {
		if a.topic != x.t {
			continue
		}
		switch {
		case x.committed:
			x.outcomes(a)
		case x.t.compact:
			x.latest(a)
		default:
			for n := range a.recs {
				x.present(a, n)
			}
		}
	}
	if x.committed || x.t.compact {
		return
	}
	for p, s := range x.t.seen {
		for o := x.from[p]; o < int64(len(s)); o++ {
			if s[o] != 0 && (o >= x.to[p] || !x.got[p][o-x.from[p]]) {
				x.v.bad(lost, fmt.Sprintf("%s/%d@%d", x.t.name, p, o), "a reader saw a record here, now there is none (end %d)", x.to[p])
			} else if x.t == x.b.seq && o < x.to[p] && !x.got[p][o-x.from[p]] {
				x.v.bad(lost, fmt.Sprintf("%s/%d@%d", x.t.name, p, o), "a hole: no record at this offset")
			}
		}
	}
}

func (x *tally) inRange(e rec, p int32) bool { return e.at >= x.from[p] || e.at < 0 }

func (x *tally) present(a *actor, n int) {
	e := a.recs[n]
	if e.gen == x.gen || !e.acked && e.at < 0 {
		return
	}
	if p := x.b.compose(a, n).Partition; x.inRange(e, p) {
		x.v.bad(lost, fmt.Sprintf("%s/%d@%d", x.t.name, p, e.at), "%s %d acknowledged=%v, not there (end %d)", a.name, n, e.acked, x.to[p])
	}
}

func (x *tally) outcomes(a *actor) {
	for t, o := range a.txns {
		i, j := 2*t, 2*t+1
		if j >= len(a.recs) || !x.inRange(a.recs[i], x.b.compose(a, i).Partition) {
			continue // the first half lies before this reading, so the second does: readings start between transactions
		}
		n := 0
		for _, k := range []int{i, j} {
			if a.recs[k].gen == x.gen {
				n++
			}
		}
		id := fmt.Sprintf("transaction %s/%d", a.name, t)
		switch {
		case n == 1:
			x.v.bad(torn, id, "one of two records in read_committed (at %d and %d)", a.recs[i].at, a.recs[j].at)
		case o == committed && n == 0:
			x.v.bad(lost, id, "committed, not in read_committed (at %d and %d)", a.recs[i].at, a.recs[j].at)
		case o == unknown && n == 0:
			a.txns[t] = aborted // decided: must stay so
		case o == unknown:
			a.txns[t] = committed
		}
	}
}

func (x *tally) latest(a *actor) {
	want, dead := map[string]int{}, map[string]bool{}
	for n, e := range a.recs {
		k := string(x.b.compose(a, n).Key)
		if e.acked {
			want[k], dead[k] = n, tombstone(n)
		} else if tombstone(n) {
			dead[k] = true
		}
	}
	for k, n := range want {
		if have, ok := x.keys[k]; !ok && !dead[k] {
			x.v.bad(lost, x.t.name+" key "+k, "last acknowledged is %s %d at offset %d, no record", a.name, n, a.recs[n].at)
		} else if ok && have < n {
			x.v.bad(stale, x.t.name+" key "+k, "last acknowledged is %s %d at offset %d, found %d", a.name, n, a.recs[n].at, have)
		}
	}
}

// boundaries walks both partitions from one transaction boundary to the next and wants every sum over the accounts zero.
func boundaries(v *verdict, moves [][]move) (n int) {
	homes := map[string][]int{} // the partitions of a transaction's records
	for p, ms := range moves {
		for _, m := range ms {
			homes[m.txn] = append(homes[m.txn], p)
		}
	}
	var next, need [2]int // by partition: position, halves waited for
	var balance [accounts]int64
	met := map[string]bool{}
	for next[0] < len(moves[0]) || next[1] < len(moves[1]) {
		p := 0
		if need[0] == 0 && (need[1] > 0 || next[0] == len(moves[0])) {
			p = 1
		}
		m := moves[p][next[p]]
		next[p]++
		h := homes[m.txn]
		if len(h) != 2 {
			v.bad(torn, "transaction "+m.txn, "%d of two records in read_committed", len(h))
			continue
		}
		balance[m.account] += m.amount
		if !met[m.txn] {
			met[m.txn] = true
			need[h[0]+h[1]-p]++
		} else {
			need[p]--
		}
		if need == [2]int{} {
			n++
			sum := int64(0)
			for _, b := range balance {
				sum += b
			}
			if sum != 0 {
				v.bad(torn, "sum", "accounts add up to %d at a transaction boundary (positions %v)", sum, next)
			}
		}
	}
	return n
}
