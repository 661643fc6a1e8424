package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/ask"
)

// Timestamps with a meaning of their own in ListOffsets.
const (
	timestampLatest   int64 = -1
	timestampEarliest int64 = -2
)

// partitionOffsets holds an offset for each partition of some topics; -1 stands for "none".
type partitionOffsets map[string]map[int32]int64

// offset returns the offset of a partition, -1 when there is none.
func (o partitionOffsets) offset(topic string, partition int32) int64 {
	if offset, ok := o[topic][partition]; ok {
		return offset
	}
	return -1
}

func (o partitionOffsets) set(topic string, partition int32, offset int64) {
	if o[topic] == nil {
		o[topic] = map[int32]int64{}
	}
	o[topic][partition] = offset
}

// reach tells whether one of them is at least offset.
func (o partitionOffsets) reach(offset int64) bool {
	for _, partitions := range o {
		for _, at := range partitions {
			if at >= offset {
				return true
			}
		}
	}
	return false
}

// listOffsets is ask.Offsets, all or nothing.
func listOffsets(ctx context.Context, cl *kgo.Client, topics kadm.TopicsSet, timestampMs int64, committed bool) (partitionOffsets, error) {
	listed, err := ask.Offsets(ctx, cl, topics, timestampMs, committed)
	if err != nil {
		return nil, err
	}
	return listed, nil
}

// partitionsOf returns the partitions of topics, or an error that names the topic that is missing.
func partitionsOf(ctx context.Context, adm *admin, topics []string) (kadm.TopicsSet, error) {
	details, err := adm.ListTopicsWithInternal(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("look up topics: %w", err)
	}
	set := kadm.TopicsSet{}
	for _, topic := range topics {
		d, ok := details[topic]
		switch {
		case !ok || errors.Is(d.Err, kerr.UnknownTopicOrPartition):
			return nil, adm.noTopic(ctx, topic)
		case d.Err != nil:
			return nil, fmt.Errorf("topic %s: %w", topic, d.Err)
		}
		set.Add(topic, d.Partitions.Numbers()...)
	}
	return set, nil
}
