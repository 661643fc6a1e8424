package handler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// deleteRecords raises log starts, and waits until the living followers have too.
func (h *Handler) deleteRecords(ctx context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.DeleteRecordsRequest)
	resp := req.ResponseKind().(*kmsg.DeleteRecordsResponse)
	image := h.deps.Metadata.Image()
	followers := replicaWait{ctx: ctx, r: r, millis: req.TimeoutMillis}
	var waits []func()
	for i, t := range req.Topics {
		out := kmsg.NewDeleteRecordsResponseTopic()
		out.Topic = t.Topic
		for j, p := range t.Partitions {
			op := kmsg.NewDeleteRecordsResponseTopicPartition()
			op.Partition, op.LowWatermark = p.Partition, -1
			part, err := h.hostedByName(image, t.Topic, p.Partition)
			if err == nil && h.deps.ReadOnly {
				err = controller.ReadOnly()
			}
			if err == nil {
				var low record.Offset
				low, err = part.DeleteRecords(record.Offset(p.Offset))
				op.LowWatermark = int64(low)
			}
			if op.ErrorCode = code(err); err == nil {
				waits = append(waits, func() {
					resp.Topics[i].Partitions[j].ErrorCode = code(part.AwaitLogStart(record.Offset(op.LowWatermark), followers.wait))
				})
			}
			out.Partitions = append(out.Partitions, op)
		}
		resp.Topics = append(resp.Topics, out)
	}
	for _, wait := range waits {
		wait()
	}
	return wire.Reply{Body: resp}
}
