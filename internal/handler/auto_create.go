package handler

import (
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/group"
	sharestate "github.com/samsalog/samsa/internal/share/coordinator"
	"github.com/samsalog/samsa/internal/txn"
)

// autoCreate makes a topic with the broker's defaults, or a coordinator's topic with its own.
func (h *Handler) autoCreate(name string) error {
	switch {
	case name == group.OffsetsTopic:
		return h.deps.CreateOffsetsTopic()
	case name == txn.TransactionsTopic:
		return h.deps.CreateTransactionsTopic()
	case name == sharestate.StateTopic:
		return h.deps.CreateShareStateTopic()
	}
	l := h.deps.Config()
	if h.deps.Cluster != nil {
		return h.deps.Cluster.CreateTopic(name, int32(ifSet(l, "num.partitions")), int16(ifSet(l, "default.replication.factor")), nil)
	}
	_, err := h.deps.Controller.CreateTopic(name, int32(l.Int("num.partitions")), int16(l.Int("default.replication.factor")), nil)
	return err
}

// ifSet is a broker's setting, or -1 for that of the controller (KIP-1211).
func ifSet(l config.Layers, key string) int {
	if l.IsSet(key) {
		return l.Int(key)
	}
	return -1
}
