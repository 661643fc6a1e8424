package wire

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// outOfTurn refuses a request between SaslHandshake and the end of the login with ILLEGAL_SASL_STATE.
func outOfTurn(req kmsg.Request) *denial {
	d := denyf("%s came in the middle of a login", apiName(req.Key()))
	if p, ok := req.(*kmsg.ProduceRequest); !ok || p.Acks != 0 {
		d.reply.Body = req.ResponseKind()
		Blame(d.reply.Body, req, kerr.IllegalSaslState.Code, &kerr.IllegalSaslState.Description)
		markUnknown(d.reply.Body)
	}
	return d
}

// markUnknown puts Kafka's -1 where 0 would be an offset, a node or an epoch, for what clients ask first.
func markUnknown(resp kmsg.Response) {
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				t.Partitions[i].BaseOffset = -1
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				p := &t.Partitions[i]
				p.HighWatermark, p.RecordBatches, p.AbortedTransactions = -1, []byte{}, []kmsg.FetchResponseTopicPartitionAbortedTransaction{}
			}
		}
	case *kmsg.FindCoordinatorResponse:
		resp.NodeID, resp.Port = -1, -1
		for i := range resp.Coordinators {
			resp.Coordinators[i].NodeID, resp.Coordinators[i].Port = -1, -1
		}
	case *kmsg.InitProducerIDResponse:
		resp.ProducerEpoch = -1
	}
}
