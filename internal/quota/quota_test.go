package quota

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"
)

var (
	usual = Window{11, time.Second}
	noon  = time.Unix(1_700_000_000, 0)
)

// table has limits of every kind by "user/client id"; * is the default.
type table map[string]float64

func (t *table) Of(entity map[string]*string) map[string]float64 {
	var names [2]string
	for i, kind := range []string{userType, clientType} {
		if name, ok := entity[kind]; name != nil {
			names[i] = *name
		} else if ok {
			names[i] = "*"
		}
	}
	n := (*t)[strings.Join(names[:], "/")]
	return map[string]float64{Produced.String(): n, Fetched.String(): n, Time.String(): n, Mutations.String(): n}
}

var order = []string{"u/c", "u/*", "u/", "*/c", "*/*", "*/", "/c", "/*"}

// QUOTA-1, for every set of entities.
func TestTheFirstEntityCounts(t *testing.T) {
	l := NewLedger(usual, usual)
	for set := range 1 << len(order) {
		limits, want := table{"v/c": 1, "u/d": 1}, math.MaxInt32
		for i := len(order) - 1; i >= 0; i-- {
			if n := 2 + i*5%8; set>>i&1 == 1 {
				limits[order[i]], want = float64(n), 10*n
			}
		}
		if got := l.Account(&limits, "u", "c").LargestFetch(); got != want {
			t.Errorf("%v: %d bytes at once, want %d", limits, got, want)
		}
	}
}

// QUOTA-2.
func TestWhoSharesAMeasure(t *testing.T) {
	for _, entity := range order {
		l, limits := NewLedger(usual, usual), &table{entity: 10}
		waits := func(user, id string, n float64) bool {
			return l.Account(limits, user, id).Charge(Produced, noon, n) > 0
		}
		got := fmt.Sprint(waits("u", "c", 1000), waits("u", "d", 1), waits("v", "c", 1), waits("v", "d", 1))
		if want := fmt.Sprint(true, strings.HasSuffix(entity, "/"), strings.HasPrefix(entity, "/"), false); got != want {
			t.Errorf("%s: %s, want %s", entity, got, want)
		}
	}
}

func TestWaits(t *testing.T) {
	a := NewLedger(usual, usual).Account(&table{"u/": 10}, "u", "c")
	for i, step := range []struct {
		kind        Kind
		at, n, wait float64
	}{
		{Produced, 0, 100, 0}, {Produced, 0, 25, 2.5}, {Produced, 0.5, 0, 2}, {Produced, 0.5, -25, 0}, {Produced, 12, 100, 0},
		{Fetched, 12, 1e18, math.MaxInt32 / 1e3}, {Time, 12, 1e6, 1},
		{Mutations, 12, 110, 0}, {Mutations, 12, 500, 50}, {Mutations, 42, 0, 20}, {Mutations, 1000, 120, 1},
	} {
		if got := a.Charge(step.kind, noon.Add(time.Duration(step.at*1e9)), step.n); got.Seconds() != step.wait {
			t.Errorf("step %d, %+v: waits %v", i, step, got)
		}
	}
}

func TestAClientThatWaitsGetsItsRate(t *testing.T) {
	const limit, seconds = 1e6, 1000
	for _, largest := range []float64{2e4, 1e5, 1e6} {
		a, random := NewLedger(usual, usual).Account(&table{"u/": limit}, "u", "c"), rand.New(rand.NewPCG(1, 2))
		sent := 0.0
		for now := noon; now.Sub(noon) < seconds*time.Second; {
			n := random.Float64() * largest
			sent, now = sent+n, now.Add(time.Millisecond+a.Charge(Produced, now, n))
		}
		if share := sent / seconds / limit; share < 0.9 || share > 1.1 {
			t.Errorf("requests of up to %v bytes get %.2f of the quota", largest, share)
		}
	}
}

// QUOTA-3.
func TestEverNewClientIDs(t *testing.T) {
	l, limits := NewLedger(usual, usual), &table{"*/*": 10}
	l.Account(limits, "debtor", "c").Charge(Mutations, noon, 1e6)
	var last time.Duration
	for i := range mostMeters + 10 {
		last = l.Account(limits, "u", strconv.Itoa(i)).Charge(Produced, noon, 50)
	}
	other := l.Account(limits, "v", "c").Charge(Produced, noon, 50)
	if last == 0 || other > 0 || len(l.mu.meters) > mostMeters+2 || len(l.mu.accounts) > mostMeters {
		t.Errorf("the last waits %v, another user %v; %d meters, %d accounts", last, other, len(l.mu.meters), len(l.mu.accounts))
	}
	l.Account(limits, "w", "c").Charge(Produced, noon.Add(time.Minute), 1)
	if len(l.mu.meters) != 2 {
		t.Errorf("%d meters after a quiet minute, want the debtor's and the new one", len(l.mu.meters))
	}
}
