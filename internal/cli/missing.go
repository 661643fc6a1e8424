package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
)

// noTopic is the error of a topic that does not exist, with the one that may have been meant. Not being able to list them is no
// error of its own.
func (a *admin) noTopic(ctx context.Context, topic string) error {
	there, _ := a.ListTopicsWithInternal(ctx)
	return ask.Refused(kerr.UnknownTopicOrPartition, fmt.Sprintf("there is no topic %s%s", topic, didYouMean(topic, there.Names())))
}

// noGroup is the same of a group.
func (a *admin) noGroup(ctx context.Context, group string) error {
	// Lists leave out what the user may not see. Any broker tells that; asking for the coordinator would create its topic.
	req := kmsg.DescribeGroupsRequest{Groups: []string{group}}
	if resp, err := req.RequestWith(ctx, a.raw.SeedBrokers()[0]); err == nil && len(resp.Groups) == 1 &&
		resp.Groups[0].ErrorCode == kerr.GroupAuthorizationFailed.Code {
		return kerr.GroupAuthorizationFailed
	}
	there, _ := a.ListGroups(ctx)
	return ask.Refused(kerr.GroupIDNotFound, fmt.Sprintf("there is no group %s%s", group, didYouMean(group, there.Groups())))
}

// topicError says more of an error that the broker has given for a topic.
func (a *admin) topicError(ctx context.Context, topic string, err error, message string) error {
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return a.noTopic(ctx, topic)
	}
	return codeError(err, message)
}

// pick adds partition to set, if the topic has it.
func pick(set, all kadm.TopicsSet, topic string, partition int32) error {
	if !all.Lookup(topic, partition) {
		last := slices.Max(append(slices.Collect(maps.Keys(all[topic])), 0))
		return withHint(fmt.Errorf("there is no partition %d of topic %s", partition, topic), "The last one is %d; they count from 0.", last)
	}
	set.Add(topic, partition)
	return nil
}
