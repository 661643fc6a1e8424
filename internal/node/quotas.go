package node

import (
	"context"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/quota"
	"github.com/samsalog/samsa/internal/wire"
)

func newLedger(l config.Layers) *quota.Ledger {
	return quota.NewLedger(rateWindow(l), window(l.Int("controller.quota.window.num"), l.Int("controller.quota.window.size.seconds")))
}

func rateWindow(l config.Layers) quota.Window {
	return window(l.Int("quota.window.num"), l.Int("quota.window.size.seconds"))
}

func window(samples, seconds int) quota.Window {
	return quota.Window{Samples: samples, Size: time.Duration(seconds) * time.Second}
}

// admitter keeps the server's limits on connections up to date.
type admitter struct {
	*Node
	// hosts are the names that were looked up. As in Kafka that happens once, and so holds up one change of the metadata only.
	hosts map[string][]netip.Addr
}

func (n *Node) limitConnections() {
	a := admitter{n, map[string][]netip.Addr{}}
	a.apply(n.store.Image())
	n.store.Subscribe(a)
}

// Publish implements metadata.Publisher.
func (a admitter) Publish(d *metadata.Delta, i *metadata.Image) {
	if d.AddressQuotas || slices.ContainsFunc(d.ChangedConfigs, func(r metadata.ConfigResource) bool { return r.Type == metadata.BrokerResource }) {
		a.apply(i)
	}
}

func (a admitter) apply(i *metadata.Image) {
	l := a.layers(i)
	limits := wire.Admission{
		Open:      a.byListener(l, "max.connections", l.Int("max.connections")),
		PerSecond: a.byListener(l, "max.connection.creation.rate", l.Int("max.connection.creation.rate")),
		OpenFrom:  map[netip.Addr]int{{}: l.Int("max.connections.per.ip")}, PerSecondFrom: map[netip.Addr]int{}, Window: rateWindow(l),
	}
	if ls, err := l.Listeners("localhost"); err == nil && len(a.doors) > 1 {
		limits.Protected = ls.InterBroker
	}
	for host, limit := range l.ConnectionsPerIPOverrides() {
		a.limitHost(limits.OpenFrom, host, limit)
	}
	for entity, quotas := range i.ClientQuotas() {
		if limit, ok := quotas[metadata.ConnectionRateQuota]; ok && entity["ip"] == nil {
			limits.PerSecondFrom[netip.Addr{}] = int(limit)
		} else if ok {
			a.limitHost(limits.PerSecondFrom, *entity["ip"], int(limit))
		}
	}
	a.server.SetAdmission(limits)
}

func (a admitter) byListener(l config.Layers, key string, together int) map[string]int {
	limits := map[string]int{}
	if together < math.MaxInt32 {
		limits[wire.AllListeners] = together
	}
	for _, d := range a.doors {
		if limit, ok := l.ListenerLimit(d.Endpoint, key); ok {
			limits[d.Name] = limit
		}
	}
	return limits
}

func (a admitter) limitHost(limits map[netip.Addr]int, host string, limit int) {
	if _, known := a.hosts[host]; !known {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		var err error
		if a.hosts[host], err = net.DefaultResolver.LookupNetIP(ctx, "ip", strings.Trim(host, "[]")); err != nil {
			a.log.Warn("a limit on connections names a host without an address, and does not act", "host", host, "err", err)
		}
	}
	for _, ip := range a.hosts[host] {
		limits[ip.Unmap()] = limit
	}
}
