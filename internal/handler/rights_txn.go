package handler

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/wire"
)

// addedByBrokers is the version of AddPartitionsToTxn from which only brokers send it (KIP-890).
const addedByBrokers = 4

// producerID gives ids to those who may use the transactional id or, without one, may write somewhere.
func producerID(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	switch {
	case r.Body.(*kmsg.InitProducerIDRequest).TransactionalID != nil:
		return needs(acl.Write, acl.TransactionalID)(h, r, next)
	case h.rights(r).MayProduce(r.Key):
		return next()
	}
	return wire.Reply{Body: h.denial(r.Body, lacking(acl.Cluster))}
}

func addPartitionsRights() guard {
	return guard{
		needs(acl.Write, acl.TransactionalID).before(addedByBrokers),
		rule(addedTopics).before(addedByBrokers),
		needs(acl.ClusterAction, acl.Cluster).since(addedByBrokers),
	}
}

// addedTopics adds nothing to a transaction unless the client may write to all topics, which nobody may to the broker's own.
func addedTopics(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	req := r.Body.(*kmsg.AddPartitionsToTxnRequest)
	if !slices.ContainsFunc(req.Topics, func(t kmsg.AddPartitionsToTxnRequestTopic) bool {
		return layout.InternalTopic(t.Topic) || !h.may(r, acl.Write, acl.Topic, t.Topic)
	}) {
		return next()
	}
	resp, image := h.denial(req, lacking(acl.Topic)).(*kmsg.AddPartitionsToTxnResponse), h.deps.Metadata.Image()
	for _, t := range resp.Topics {
		if layout.InternalTopic(t.Topic) || !h.could(r, acl.Write, acl.Topic, t.Topic) {
			continue
		}
		for i, p := range t.Partitions {
			t.Partitions[i].ErrorCode = kerr.OperationNotAttempted.Code
			if !hasPartition(image, t.Topic, p.Partition) {
				t.Partitions[i].ErrorCode = kerr.UnknownTopicOrPartition.Code
			}
		}
	}
	return wire.Reply{Body: resp}
}

// topicsOfTransactions leaves out the topics that the client may not describe.
func topicsOfTransactions(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	reply := next()
	states := reply.Body.(*kmsg.DescribeTransactionsResponse).TransactionStates
	for i := range states {
		h.hide(r, acl.Topic, listOf(&states[i], acl.Topic))
	}
	return reply
}
