package txn

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/record"
)

// leaderElsewhere tells whether a partition is not this node's, and whose it is.
func (s *Service) leaderElsewhere(tp record.TopicPartition) (id int32, elsewhere bool) {
	if s.o.Brokers == nil {
		return -1, false
	}
	id, here := s.o.Brokers.Leader(tp)
	return id, !here
}

// each calls f for 0 to n-1: at the same time in a cluster, where each waits for replicas.
func (s *Service) each(n int, f func(i int)) {
	if s.o.Brokers != nil {
		coord.Together(n, f)
		return
	}
	for i := range n {
		f(i)
	}
}

// spread has a marker written to partitions, with one request for each other broker, and returns an error for each.
func (s *Service) spread(ctx context.Context, partitions []record.TopicPartition, m coord.Marker) []error {
	errs := make([]error, len(partitions))
	var jobs []func()
	away := map[int32]map[record.TopicPartition]*error{}
	for i, tp := range partitions {
		id, elsewhere := s.leaderElsewhere(tp)
		if !elsewhere {
			jobs = append(jobs, func() { errs[i] = s.writeMarker(tp, m) })
			continue
		}
		if away[id] == nil {
			away[id] = map[record.TopicPartition]*error{}
			jobs = append(jobs, func() { s.sendMarker(ctx, id, m, away[id]) })
		}
		away[id][tp] = &errs[i]
	}
	s.each(len(jobs), func(i int) { jobs[i]() })
	return errs
}

func (s *Service) sendMarker(ctx context.Context, broker int32, m coord.Marker, outcomes map[record.TopicPartition]*error) {
	marker := kmsg.WriteTxnMarkersRequestMarker{
		ProducerID: int64(m.ProducerID), ProducerEpoch: int16(m.ProducerEpoch), Committed: m.Commit,
		CoordinatorEpoch: m.CoordinatorEpoch, TransactionVersion: int8(m.TxnVersion),
	}
	for topic, partitions := range numbersByTopic(maps.Keys(outcomes)) {
		marker.Topics = append(marker.Topics, kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: topic, Partitions: partitions})
	}
	resp, err := s.o.Brokers.Ask(ctx, broker, &kmsg.WriteTxnMarkersRequest{Markers: []kmsg.WriteTxnMarkersRequestMarker{marker}})
	for _, outcome := range outcomes {
		*outcome = cmp.Or(err, errUnanswered)
	}
	if err != nil {
		return
	}
	for _, written := range resp.(*kmsg.WriteTxnMarkersResponse).Markers {
		for _, t := range written.Topics {
			for _, p := range t.Partitions {
				if outcome := outcomes[record.TopicPartition{Topic: t.Topic, Partition: p.Partition}]; outcome != nil {
					*outcome = kerr.ErrorForCode(p.ErrorCode)
				}
			}
		}
	}
}

var errUnanswered = errors.New("the leader's answer leaves the partition out")

func numbersByTopic(partitions iter.Seq[record.TopicPartition]) map[string][]int32 {
	out := map[string][]int32{}
	for tp := range partitions {
		out[tp.Topic] = append(out[tp.Topic], tp.Partition)
	}
	return out
}

// coordinatorElsewhere tells whether a transactional id is not this node's, and whose it is.
func (s *Service) coordinatorElsewhere(id string) (broker int32, elsewhere bool) {
	partition, err := s.runtime.PartitionOf(id)
	if err != nil {
		return -1, false
	}
	return s.leaderElsewhere(record.TopicPartition{Topic: TransactionsTopic, Partition: partition})
}

// verifyAt is Verify with another broker's coordinator, which does not wait for the end of the transaction before.
func (s *Service) verifyAt(ctx context.Context, broker int32, v Verification, patience time.Duration) []int16 {
	t := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: v.TransactionalID, ProducerID: int64(v.ProducerID), ProducerEpoch: int16(v.ProducerEpoch), VerifyOnly: !v.Add}
	for topic, partitions := range numbersByTopic(slices.Values(v.Partitions)) {
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: topic, Partitions: partitions})
	}
	req := &kmsg.AddPartitionsToTxnRequest{Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{t}}
	for pause := time.Millisecond; ; pause *= 2 {
		resp, err := s.o.Brokers.Ask(ctx, broker, req)
		if err != nil {
			return repeat(kerr.CoordinatorNotAvailable.Code, len(v.Partitions))
		}
		codes := verdicts(resp.(*kmsg.AddPartitionsToTxnResponse), v.Partitions)
		if !v.Add || codes[0] != kerr.ConcurrentTransactions.Code || pause > patience || !sleep.For(ctx, pause) {
			return codes
		}
	}
}

// verdicts are the codes of partitions in a coordinator's answer.
func verdicts(resp *kmsg.AddPartitionsToTxnResponse, partitions []record.TopicPartition) []int16 {
	if resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code { // this broker's fault, which Kafka keeps from the client too
		return repeat(kerr.InvalidTxnState.Code, len(partitions))
	}
	told := map[record.TopicPartition]int16{}
	for _, x := range resp.Transactions {
		for _, t := range x.Topics {
			for _, p := range t.Partitions {
				told[record.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.ErrorCode
			}
		}
	}
	codes := repeat(kerr.CoordinatorNotAvailable.Code, len(partitions))
	for i, tp := range partitions {
		// Nothing is attempted while the coordinator has not yet heard of one of the partitions.
		if c, ok := told[tp]; ok && c != kerr.OperationNotAttempted.Code {
			codes[i] = c
		}
	}
	return codes
}
