package console

import (
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/samsalog/samsa/internal/metadata"
)

// Replicas is a member's view of its cluster.
type Replicas struct {
	Broker int32 `json:"broker"`
	Fenced bool  `json:"fenced"`
	// Controller is the active one, which last answered ControllerSilence seconds ago.
	Controller        int32   `json:"controller"`
	ControllerSilence float64 `json:"controller_silence_seconds"`
	MetadataOffset    int64   `json:"metadata_offset"`
	ISRShrinks        int64   `json:"isr_shrinks"`
	ISRExpands        int64   `json:"isr_expands"`
	// Partitions are all of the cluster; those with a replica here have a lag.
	Partitions []metadata.PartitionReport `json:"partitions"`
}

// replicaView returns nil until the node serves.
type replicaView func() *Replicas

func (v replicaView) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	r := v()
	if r == nil {
		http.Error(w, "the broker is starting", http.StatusServiceUnavailable)
		return
	}
	sendJSON(w, r)
}

// Describe sends nothing, as metrics.Describe.
func (v replicaView) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (v replicaView) Collect(ch chan<- prometheus.Metric) {
	r, out := v(), sink(ch)
	if r == nil {
		return
	}
	led, troubled, lag := 0.0, map[metadata.Trouble]float64{}, map[int32]int64{}
	for _, p := range r.Partitions {
		led += bool2float(p.Leader == r.Broker)
		for _, t := range p.Troubles {
			troubled[t]++
		}
		for id, n := range p.Lag {
			lag[id] = max(lag[id], n)
		}
	}
	for _, t := range metadata.AllTroubles() {
		out.gauge(desc("cluster_partitions", "Partitions of the whole cluster that have a trouble.", "trouble"), troubled[t], string(t))
	}
	for id, n := range lag {
		out.gauge(desc("replica_max_lag_offsets", "The most that this broker, or one that follows it, lacks of a partition.", "broker"), float64(n), strconv.Itoa(int(id)))
	}
	out.gauge(desc("partitions_led", "Partitions that this broker leads."), led)
	out.counter(desc("isr_shrinks_total", "Times that a partition led here lost in-sync replicas."), float64(r.ISRShrinks))
	out.counter(desc("isr_expands_total", "Times that one gained some."), float64(r.ISRExpands))
	out.gauge(desc("broker_fenced", "1 while the metadata says that this broker is fenced."), bool2float(r.Fenced))
	out.gauge(desc("controller_silence_seconds", "Time since the active controller last answered a fetch."), r.ControllerSilence)
	out.gauge(desc("metadata_offset", "The last metadata record that is applied here."), float64(r.MetadataOffset))
}
