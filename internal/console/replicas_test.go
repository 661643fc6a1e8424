package console

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/samsalog/samsa/internal/metadata"
)

func TestReplicasAreShown(t *testing.T) {
	view := replicaView(func() *Replicas {
		return &Replicas{Broker: 1, Partitions: []metadata.PartitionReport{
			{Leader: 1, Lag: map[int32]int64{2: 7}}, {Leader: 1, Lag: map[int32]int64{2: 3}}, {Leader: -1, Troubles: []metadata.Trouble{metadata.Offline}},
		}}
	})
	registry, page := prometheus.NewRegistry(), httptest.NewRecorder()
	registry.MustRegister(view)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(page, httptest.NewRequest("GET", "/", nil))
	view.ServeHTTP(page, nil)
	for _, want := range []string{`samsa_cluster_partitions{trouble="offline"} 1`, `samsa_replica_max_lag_offsets{broker="2"} 7`, "samsa_partitions_led 2", `"lag":{"2":3}`} {
		if !strings.Contains(page.Body.String(), want) {
			t.Errorf("no %s in\n%s", want, page.Body)
		}
	}
}
