package peer

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestSamsaNeedsKafkaForACluster(t *testing.T) {
	l := &Launcher{Binaries: map[Name]string{Samsa: "samsa"}}
	if got := l.MissingForCluster(t.Context(), Samsa); !strings.Contains(got, "no jars") {
		t.Errorf("%q", got)
	}
}

func TestAmiss(t *testing.T) {
	all := []int32{0, 1, 2}
	for want, p := range map[string]partition{
		"": {Replicas: all, ISR: all}, "in sync [0 1]": {Replicas: all, ISR: all[:2]}, "leader 1": {Leader: 1, Replicas: all, ISR: all},
	} {
		m := &kmsg.MetadataResponse{Brokers: make([]kmsg.MetadataResponseBroker, Replicas), Topics: []kmsg.MetadataResponseTopic{{Partitions: []partition{p}}}}
		if err := amiss(m, balanced); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", want, err)
		}
	}
}

// TestLongestWait: kill -9 is over at once, and what it costs comes later. A failover that loses a record has no figure.
func TestLongestWait(t *testing.T) {
	for lost := range int64(2) {
		synctest.Test(t, func(t *testing.T) {
			var offset, stall atomic.Int64
			stall.Store(int64(time.Minute)) // of the first record, which does not count
			send := func() (int64, error) {
				time.Sleep(time.Duration(stall.Swap(0)))
				return offset.Add(1), nil
			}
			got, err := longestWait([]func() (int64, error){send}, func() error {
				stall.Store(int64(9 * time.Second))
				offset.Add(-lost)
				return nil
			})
			if (err != nil) != (lost > 0) || err == nil && got != 9*time.Second {
				t.Errorf("%d lost: %s, %v", lost, got, err)
			}
		})
	}
}
