package handler

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
)

// mostRepeats is how many things of one request are described again although it has named them before. Kafka answers every
// mention; a few bytes in a client's loop would then cost a whole group or all settings, again and again.
const mostRepeats = 100

// repeats counts what a request names more than once.
type repeats[K comparable] struct {
	seen map[K]bool
	n    int
}

// tooMany notes a mention, and reports whether it is a repeat beyond mostRepeats.
func (r *repeats[K]) tooMany(k K) bool {
	if r.seen[k] {
		r.n++
		return r.n > mostRepeats
	}
	if r.seen == nil {
		r.seen = map[K]bool{}
	}
	r.seen[k] = true
	return false
}

func fewRepeats[T any, K comparable](list []T, key func(T) K) []T {
	if len(list) <= mostRepeats {
		return list
	}
	var r repeats[K]
	return slices.DeleteFunc(list, func(x T) bool { return r.tooMany(key(x)) })
}

func itself(s string) string { return s }

// dropRepeats shortens the lists of requests whose answer to one element may be large.
func dropRepeats(req kmsg.Request) {
	switch req := req.(type) {
	case *kmsg.DescribeGroupsRequest:
		req.Groups = fewRepeats(req.Groups, itself)
	case *kmsg.ConsumerGroupDescribeRequest:
		req.Groups = fewRepeats(req.Groups, itself)
	case *kmsg.StreamsGroupDescribeRequest:
		req.Groups = fewRepeats(req.Groups, itself)
	case *kmsg.ShareGroupDescribeRequest:
		req.GroupIDs = fewRepeats(req.GroupIDs, itself)
	case *kmsg.DescribeTransactionsRequest:
		req.TransactionalIDs = fewRepeats(req.TransactionalIDs, itself)
	case *kmsg.OffsetFetchRequest:
		req.Groups = fewRepeats(req.Groups, func(g kmsg.OffsetFetchRequestGroup) string { return g.Group })
	case *kmsg.DescribeShareGroupOffsetsRequest:
		req.Groups = fewRepeats(req.Groups, func(g kmsg.DescribeShareGroupOffsetsRequestGroup) string { return g.GroupID })
	case *kmsg.DescribeConfigsRequest:
		req.Resources = fewRepeats(req.Resources, func(r kmsg.DescribeConfigsRequestResource) metadata.ConfigResource {
			return metadata.ConfigResource{Type: int8(r.ResourceType), Name: r.ResourceName}
		})
	case *kmsg.DescribeProducersRequest:
		var r repeats[record.TopicPartition]
		for i, t := range req.Topics {
			req.Topics[i].Partitions = slices.DeleteFunc(t.Partitions, func(p int32) bool {
				return r.tooMany(record.TopicPartition{Topic: t.Topic, Partition: p})
			})
		}
	}
}
