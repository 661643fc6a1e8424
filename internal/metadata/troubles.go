package metadata

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/record"
)

// Trouble is something about a partition that an operator wants to know.
type Trouble string

// The troubles, the gravest first.
const (
	Offline         Trouble = "offline"
	UnderMinISR     Trouble = "under-min-isr"
	UnderReplicated Trouble = "under-replicated"
	Reassigning     Trouble = "reassigning"
	NotPreferred    Trouble = "not-preferred"
)

// AllTroubles lists them.
func AllTroubles() []Trouble {
	return []Trouble{Offline, UnderMinISR, UnderReplicated, Reassigning, NotPreferred}
}

// PartitionReport is a partition as pages and commands show it.
type PartitionReport struct {
	Topic       string             `json:"topic"`
	Partition   int32              `json:"partition"`
	Leader      int32              `json:"leader"`
	LeaderEpoch record.LeaderEpoch `json:"leader_epoch"`
	Replicas    []int32            `json:"replicas"`
	ISR         []int32            `json:"isr"`
	ELR         []int32            `json:"elr,omitempty"`
	Adding      []int32            `json:"adding,omitempty"`
	Removing    []int32            `json:"removing,omitempty"`
	// Lag is how many offsets followers lack, by broker, as far as that is known.
	Lag      map[int32]int64 `json:"lag,omitempty"`
	Troubles []Trouble       `json:"troubles"`
}

// Report judges a partition whose topic has min.insync.replicas of minISR.
func (p *Partition) Report(tp record.TopicPartition, minISR int) PartitionReport {
	r := PartitionReport{
		Topic: tp.Topic, Partition: tp.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch,
		Replicas: p.Replicas, ISR: append([]int32{}, p.ISR...), ELR: p.ELR, Adding: p.Adding, Removing: p.Removing, Troubles: []Trouble{},
	}
	note := func(t Trouble, has bool) {
		if has {
			r.Troubles = append(r.Troubles, t)
		}
	}
	note(Offline, p.Leader < 0)
	note(UnderMinISR, len(p.ISR) < min(minISR, len(p.Replicas)))
	note(UnderReplicated, len(p.ISR) < len(p.Replicas)-len(p.Adding))
	note(Reassigning, len(p.Adding)+len(p.Removing) > 0)
	note(NotPreferred, slices.Index(p.Replicas, p.Leader) > 0)
	return r
}

// Reports are those of all partitions, in order. minISR holds where neither topic nor cluster has a setting.
func (i *Image) Reports(minISR int) []PartitionReport {
	out := []PartitionReport{}
	for _, t := range slices.SortedFunc(i.Topics.All(), func(a, b *Topic) int { return cmp.Compare(a.Name, b.Name) }) {
		set := cmp.Or(i.Config(ConfigResource{TopicResource, t.Name})[minInsyncReplicas], i.Config(ConfigResource{Type: BrokerResource})[minInsyncReplicas])
		least, err := strconv.Atoi(strings.TrimSpace(set))
		if err != nil {
			least = minISR
		}
		for n, p := range t.Partitions {
			out = append(out, p.Report(record.TopicPartition{Topic: t.Name, Partition: int32(n)}, least))
		}
	}
	return out
}
