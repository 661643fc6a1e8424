package console

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/samsalog/samsa/internal/acl"
)

// handleRefusals adds the page of who was refused what, and their counters. Names that clients choose are no labels.
func handleRefusals(mux *http.ServeMux, registry *prometheus.Registry, a *acl.Authorizer) {
	for t := acl.Topic; t <= acl.User; t++ {
		registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "samsa_authorizer_refusals_total", Help: "Operations that clients were refused for lack of a right.",
			ConstLabels: prometheus.Labels{"resource_type": t.String()},
		}, func() float64 { return float64(a.Refused(t)) }))
	}
	mux.HandleFunc("GET /refusals", func(w http.ResponseWriter, _ *http.Request) {
		sendJSON(w, map[string][]acl.Refusal{"refusals": a.Refusals()})
	})
}
