package quota

import (
	"math"
	"time"
)

// Window is what use is measured over: Samples of Size each.
type Window struct {
	Samples int
	Size    time.Duration
}

func (w Window) seconds() float64 { return float64(w.Samples) * w.Size.Seconds() }

// Rate measures use over a Window. The zero value has seen none.
type Rate struct{ samples []sample }

type sample struct {
	first, last time.Time
	sum         float64
}

// Add counts n, and returns how long it takes without further use until the rate is down to limit a second. A negative n takes
// back what was counted.
func (r *Rate) Add(w Window, now time.Time, n, limit float64) time.Duration {
	if r.Idle(w, now) || now.Sub(r.samples[len(r.samples)-1].first) >= w.Size {
		r.samples = append(r.samples, sample{first: now})
	}
	newest := &r.samples[len(r.samples)-1]
	newest.last, newest.sum = now, newest.sum+n
	sum := 0.0
	for _, s := range r.samples {
		sum += s.sum
	}
	// A newcomer is measured as if it had been quiet for all samples but one, which allows it a burst.
	span := now.Sub(r.samples[0].first)
	missing := max(0, w.Samples-1-int(span/w.Size))
	return wait(sum/limit - span.Seconds() - float64(missing)*w.Size.Seconds())
}

// Idle forgets what has left the window, and reports whether that was all.
func (r *Rate) Idle(w Window, now time.Time) bool {
	for len(r.samples) > 0 && now.Sub(r.samples[0].last).Seconds() >= w.seconds() {
		r.samples = r.samples[1:]
	}
	return len(r.samples) == 0
}

// bucket holds a Window's worth of tokens, and can be overdrawn. The zero value is full.
type bucket struct {
	taken float64
	at    time.Time
}

// take removes n tokens, and returns how long it takes at limit a second until the bucket is no longer overdrawn.
func (b *bucket) take(w Window, now time.Time, n, limit float64) time.Duration {
	b.taken, b.at = b.missing(now, limit)+n, now
	return wait(b.taken/limit - w.seconds())
}

func (b *bucket) missing(now time.Time, limit float64) float64 {
	return max(0, b.taken-now.Sub(b.at).Seconds()*limit)
}

// wait is seconds in whole milliseconds, as many as a response can tell.
func wait(seconds float64) time.Duration {
	if seconds > 0 { // not so for 0 ÷ 0
		return time.Duration(min(math.Round(seconds*1e3), math.MaxInt32)) * time.Millisecond
	}
	return 0
}
