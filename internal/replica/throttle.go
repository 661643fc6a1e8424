package replica

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/quota"
)

// throttle measures the bytes of throttled replicas in one direction (KIP-73). All count, but only replicas that are not in
// sync are held back.
type throttle struct {
	mu   sync.Mutex
	rate quota.Rate
}

// add counts bytes, and returns how long it takes until the rate is down to the limit.
func (t *throttle) add(w quota.Window, bytes int, limit float64) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rate.Add(w, time.Now(), float64(bytes), limit)
}

func (p *Partition) countSent(bytes int) time.Duration {
	if !p.throttledAsLeader.Load() {
		return 0
	}
	s := p.cluster.settings.Load()
	return p.cluster.sending.add(s.RateWindow, bytes, s.LeaderRate)
}

func (p *Partition) countCopied(bytes int) time.Duration {
	if !p.throttledAsFollower.Load() {
		return 0
	}
	s := p.cluster.settings.Load()
	return p.cluster.copying.add(s.RateWindow, bytes, s.FollowerRate)
}

// markThrottled tells the replicas of a topic whether its settings name them.
func (m *Manager) markThrottled(i *metadata.Image, topic string, partitions hosted) {
	if m.cluster == nil {
		return
	}
	own := i.Config(metadata.ConfigResource{Type: metadata.TopicResource, Name: topic})
	leaders, followers := m.named(own["leader.replication.throttled.replicas"]), m.named(own["follower.replication.throttled.replicas"])
	for n, p := range partitions {
		if p != nil {
			p.throttledAsLeader.Store(leaders(n))
			p.throttledAsFollower.Store(followers(n))
		}
	}
}

// named reads "partition:broker,…" or "*".
func (m *Manager) named(list string) func(partition int) bool {
	all, here := strings.TrimSpace(list) == "*", map[int]bool{}
	for entry := range strings.SplitSeq(list, ",") {
		var partition, broker int
		if _, err := fmt.Sscanf(entry, "%d:%d", &partition, &broker); err == nil && broker == int(m.o.NodeID) {
			here[partition] = true
		}
	}
	return func(partition int) bool { return all || here[partition] }
}
