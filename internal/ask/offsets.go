package ask

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Offsets asks the leaders for the first offset at or after timestampMs, or for the special timestamps. A partition that has no
// such record gets -1. One that fails is left out, and the first error comes with the others. Unlike kadm's calls it also lists
// internal topics.
func Offsets(ctx context.Context, cl *kgo.Client, topics kadm.TopicsSet, timestampMs int64, committed bool) (listed map[string]map[int32]int64, failed error) {
	req := kmsg.NewPtrListOffsetsRequest()
	if committed {
		req.IsolationLevel = 1
	}
	for _, t := range topics.Sorted() {
		rt := kmsg.ListOffsetsRequestTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			rp := kmsg.NewListOffsetsRequestTopicPartition()
			rp.Partition, rp.Timestamp = p, timestampMs
			rt.Partitions = append(rt.Partitions, rp)
		}
		req.Topics = append(req.Topics, rt)
	}
	listed = map[string]map[int32]int64{}
	for _, shard := range cl.RequestSharded(ctx, req) {
		if shard.Err != nil {
			failed = cmp.Or(failed, fmt.Errorf("list offsets: %w", shard.Err))
			continue
		}
		for _, t := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range t.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					failed = cmp.Or(failed, fmt.Errorf("list offsets of %s-%d: %w", t.Topic, p.Partition, err))
					continue
				}
				if listed[t.Topic] == nil {
					listed[t.Topic] = map[int32]int64{}
				}
				listed[t.Topic][p.Partition] = p.Offset
			}
		}
	}
	return listed, failed
}
