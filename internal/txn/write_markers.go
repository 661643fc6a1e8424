package txn

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/producer"
)

// WriteMarkers answers a WriteTxnMarkers request (versions 1 and 2): of the coordinator of another node, or of a person
// who aborts a transaction that hangs (KIP-664). codeOf says what an error of Options.Append means.
func (s *Service) WriteMarkers(req *kmsg.WriteTxnMarkersRequest, codeOf func(error) int16) *kmsg.WriteTxnMarkersResponse {
	r := kmsg.NewPtrWriteTxnMarkersResponse()
	r.Version = req.Version
	var writes []func()
	for _, in := range req.Markers {
		out := kmsg.WriteTxnMarkersResponseMarker{ProducerID: in.ProducerID}
		m := coord.Marker{
			ProducerID: record.ProducerID(in.ProducerID), ProducerEpoch: record.ProducerEpoch(in.ProducerEpoch), Commit: in.Committed,
			CoordinatorEpoch: in.CoordinatorEpoch, TxnVersion: int16(in.TransactionVersion),
		}
		for _, t := range in.Topics {
			answers := make([]kmsg.WriteTxnMarkersResponseMarkerTopicPartition, len(t.Partitions))
			for i, p := range t.Partitions {
				answers[i].Partition = p
				writes = append(writes, func() {
					answers[i].ErrorCode = s.writeRequested(record.TopicPartition{Topic: t.Topic, Partition: p}, m, codeOf)
				})
			}
			out.Topics = append(out.Topics, kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: t.Topic, Partitions: answers})
		}
		r.Markers = append(r.Markers, out)
	}
	s.each(len(writes), func(i int) { writes[i]() })
	return r
}

func (s *Service) writeRequested(tp record.TopicPartition, m coord.Marker, codeOf func(error) int16) int16 {
	switch {
	case !s.o.Exists(tp):
		return kerr.UnknownTopicOrPartition.Code
	case tp.Topic == s.o.OffsetsTopic:
		return groupsCode(s.writeMarker(tp, m))
	}
	return codeOf(s.writeMarker(tp, m))
}

// groupsCode is the code of a marker that the group coordinator has not written. Whatever ails it, the sender is to try
// again, which it does for NOT_LEADER_OR_FOLLOWER.
func groupsCode(err error) int16 {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, producer.ErrInvalidProducerEpoch):
		return kerr.InvalidProducerEpoch.Code
	case errors.Is(err, producer.ErrCoordinatorFenced):
		return kerr.TransactionCoordinatorFenced.Code
	}
	return kerr.NotLeaderForPartition.Code
}
