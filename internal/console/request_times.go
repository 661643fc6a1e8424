package console

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// RequestTimes is how long requests take, by API and stage. Any goroutine may use it.
type RequestTimes struct {
	seconds *prometheus.HistogramVec
	// byAPI has the five histograms of each API that was asked, so that labels are hashed once.
	byAPI sync.Map
}

// NewRequestTimes returns one that has seen no request.
func NewRequestTimes() *RequestTimes {
	return &RequestTimes{seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "samsa_request_seconds", Help: "Time from the last byte of a request to its reply, by stage.",
		Buckets: prometheus.ExponentialBuckets(16e-6, 4, 11),
	}, []string{"api", "stage"})}
}

// Observe takes the stages of one request.
func (t *RequestTimes) Observe(api string, queue, handle, wait, send time.Duration) {
	stages := t.of(api)
	for i, d := range [...]time.Duration{queue, handle, wait, send, queue + handle + wait + send} {
		stages[i].Observe(d.Seconds())
	}
}

func (t *RequestTimes) of(api string) []prometheus.Observer {
	if known, ok := t.byAPI.Load(api); ok {
		return known.([]prometheus.Observer)
	}
	var stages []prometheus.Observer
	for _, stage := range []string{"queue", "handle", "wait", "send", "total"} {
		stages = append(stages, t.seconds.WithLabelValues(api, stage))
	}
	t.byAPI.Store(api, stages)
	return stages
}
