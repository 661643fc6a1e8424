package quota

import (
	"math"
	"time"
)

// Account is the quotas of one client.
type Account struct {
	ledger *Ledger
	// limits are amounts a second, 0 for none; shares tell with which clients each is shared.
	limits [kinds]float64
	shares [kinds]client
}

// Charge counts an amount, and returns how long the client has to wait. A negative amount is a refund.
func (a *Account) Charge(k Kind, now time.Time, n float64) (wait time.Duration) {
	if a == nil || a.limits[k] == 0 {
		return 0
	}
	l := a.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.meterLocked(meterKey{a.shares[k], k}, now)
	m.limit = a.limits[k]
	switch k {
	case Mutations:
		wait = m.bucket.take(l.mutations, now, n, m.limit)
	case Time: // one slow request must not end the client's sessions
		wait = min(m.rate.Add(l.rates, now, n, m.limit), l.rates.Size)
	default:
		wait = m.rate.Add(l.rates, now, n, m.limit)
	}
	if wait > 0 && n >= 0 {
		l.mu.throttled[k].Requests++
		l.mu.throttled[k].Seconds += wait.Seconds()
	}
	return wait
}

// LargestFetch is the most bytes that the client can be sent at once without exceeding its quota.
func (a *Account) LargestFetch() int {
	if a == nil || a.limits[Fetched] == 0 {
		return math.MaxInt32
	}
	w := a.ledger.rates
	return int(min(a.limits[Fetched]*(w.seconds()-w.Size.Seconds()), math.MaxInt32))
}
