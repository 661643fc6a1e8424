package handler

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/producer"
)

// fail fills in the details of an error. The log start goes with the errors that the log itself found, so that an
// idempotent producer can tell lost from expired records (KIP-360).
func (c *produceCall) fail(out *kmsg.ProduceResponseTopicPartition, part *replica.Partition, err error) {
	if errors.Is(err, errNotAdded) {
		c.describe(out, errNotAdded.Error())
	}
	var re *record.RecordsError
	if errors.As(err, &re) && len(re.Records) > 0 {
		c.describe(out, re.Message)
		if c.r.Version >= produceErrorText {
			for _, bad := range re.Records {
				e := kmsg.NewProduceResponseTopicPartitionErrorRecord()
				e.RelativeOffset = bad.Index
				if bad.Message != "" {
					e.ErrorMessage = &bad.Message
				}
				out.ErrorRecords = append(out.ErrorRecords, e)
			}
		}
	}
	if part != nil && part.Log() != nil && foundByLog(err) {
		out.LogStartOffset = int64(part.Log().LogStartOffset())
	}
	if out.ErrorCode == kerr.UnknownServerError.Code || out.ErrorCode == kerr.KafkaStorageError.Code {
		c.h.deps.Logger.Warn("produce failed", "client", c.r.Client.Addr, "client_id", c.r.ClientID, "partition", out.Partition, "err", err)
	}
}

func (c *produceCall) describe(out *kmsg.ProduceResponseTopicPartition, text string) {
	if text != "" && c.r.Version >= produceErrorText {
		out.ErrorMessage = &text
	}
}

// produceCode is the code of an error in the words of Produce.
func produceCode(err error) int16 {
	if errors.Is(err, errNoTransactionalID) {
		return kerr.TransactionalIDAuthorizationFailed.Code
	}
	return code(err)
}

// foundByLog reports whether an error was found by validation or by the producer's state, not before.
func foundByLog(err error) bool {
	for _, e := range []error{
		record.ErrInvalidRecord, record.ErrInvalidTimestamp, record.ErrDecompress, record.ErrUnsupportedCodec,
		producer.ErrOutOfOrderSequence, producer.ErrInvalidProducerEpoch, producer.ErrInvalidTxnState,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// leaderHint tells newer clients where the leader is.
func (c *produceCall) leaderHint(resp *kmsg.ProduceResponse, p *kmsg.ProduceResponseTopicPartition) {
	if c.r.Version < produceLeaderHint || p.CurrentLeader.LeaderID < 0 || c.hinted[p.CurrentLeader.LeaderID] {
		return
	}
	b := c.image.Brokers[p.CurrentLeader.LeaderID]
	host, port, ok := endpoint(b, c.r.Listener.Name)
	if !ok {
		return
	}
	n := kmsg.NewProduceResponseBroker()
	n.NodeID, n.Host, n.Port, n.Rack = p.CurrentLeader.LeaderID, host, port, b.Rack
	resp.Brokers = append(resp.Brokers, n)
	if c.hinted == nil {
		c.hinted = map[int32]bool{}
	}
	c.hinted[n.NodeID] = true
}
