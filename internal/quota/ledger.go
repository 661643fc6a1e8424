package quota

import (
	"hash/maphash"
	"maps"
	"sync"
	"time"
)

// mostMeters is how many clients are measured apart at a time (QUOTA-3).
const mostMeters = 50_000

// Ledger knows what all clients have used lately.
type Ledger struct {
	rates, mutations Window
	seed             maphash.Seed
	mu               struct {
		sync.Mutex
		// accounts were worked out from limits; nil stands for a client without quotas.
		limits    Limits
		accounts  map[client]*Account
		meters    map[meterKey]*meter
		swept     time.Time
		throttled [kinds]Throttled
	}
}

type meterKey struct {
	client
	kind Kind
}

// meter uses its bucket for Mutations, and else its rate.
type meter struct {
	rate   Rate
	bucket bucket
	limit  float64
}

// Throttled sums up the waits that one kind of quota has caused.
type Throttled struct {
	Requests uint64
	Seconds  float64
}

// NewLedger returns an empty one, with the window of Mutations and that of the other kinds.
func NewLedger(rates, mutations Window) *Ledger {
	l := &Ledger{rates: rates, mutations: mutations, seed: maphash.MakeSeed()}
	l.mu.meters = map[meterKey]*meter{}
	return l
}

// Account returns that of a client under limits; nil, which never has to wait, if no quota applies to it.
func (l *Ledger) Account(limits Limits, user, clientID string) *Account {
	c := client{maphash.String(l.seed, user), maphash.String(l.seed, clientID)}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.limits != limits || len(l.mu.accounts) >= mostMeters {
		l.mu.limits, l.mu.accounts = limits, map[client]*Account{}
	}
	a, known := l.mu.accounts[c]
	if !known {
		a = l.open(limits, c, entities(user, clientID))
		l.mu.accounts[c] = a
	}
	return a
}

func (l *Ledger) open(limits Limits, c client, entities []map[string]*string) *Account {
	a := &Account{ledger: l}
	for _, e := range entities {
		quotas := limits.Of(e)
		for k := range kinds {
			if limit := quotas[k.String()]; limit > 0 && a.limits[k] == 0 {
				a.limits[k], a.shares[k] = limit, c.within(e)
			}
		}
	}
	if a.limits == [kinds]float64{} {
		return nil
	}
	return a
}

// Throttled returns the waits so far, by the key of their quota.
func (l *Ledger) Throttled() map[string]Throttled {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := map[string]Throttled{}
	for k := range kinds {
		out[k.String()] = l.mu.throttled[k]
	}
	return out
}

func (l *Ledger) meterLocked(key meterKey, now time.Time) *meter {
	if m := l.mu.meters[key]; m != nil {
		return m
	}
	if now.Sub(l.mu.swept).Seconds() >= l.rates.seconds() {
		l.mu.swept = now
		maps.DeleteFunc(l.mu.meters, func(_ meterKey, m *meter) bool {
			return m.rate.Idle(l.rates, now) && m.bucket.missing(now, m.limit) == 0
		})
	}
	if len(l.mu.meters) >= mostMeters && key.id != 0 {
		key.id = 0
		return l.meterLocked(key, now)
	}
	l.mu.meters[key] = &meter{}
	return l.mu.meters[key]
}
