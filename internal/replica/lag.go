package replica

// Lag is how many offsets followers lack, by broker: all that have fetched if this node leads, else this node alone.
func (p *Partition) Lag() map[int32]int64 {
	if p.cluster == nil || p.log == nil {
		return nil
	}
	if !p.Leads() {
		return map[int32]int64{p.cluster.node: p.lag.Load()}
	}
	p.lead.Lock()
	defer p.lead.Unlock()
	lag := map[int32]int64{}
	for _, f := range p.lead.followers {
		if f.end >= 0 {
			lag[f.id] = int64(p.log.LogEndOffset() - f.end)
		}
	}
	return lag
}

// ISRChanges counts how often the in-sync replicas of partitions led here became fewer and more.
func (m *Manager) ISRChanges() (shrinks, expands int64) {
	if m.cluster == nil {
		return 0, 0
	}
	return m.cluster.shrinks.Load(), m.cluster.expands.Load()
}
