package handler

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/wire"
)

// offsetsOfGroups is the version of OffsetFetch from which it asks about several groups (KIP-709).
const offsetsOfGroups = 8

// offsetFetchRights are the same in both forms of the request.
func offsetFetchRights() guard {
	return guard{
		needs(acl.Describe, acl.Group).before(offsetsOfGroups),
		each(acl.Describe, acl.Topic).before(offsetsOfGroups),
		visible(acl.Topic).before(offsetsOfGroups),
		each(acl.Describe, acl.Group).since(offsetsOfGroups),
		rule(topicsOfEachGroup).since(offsetsOfGroups),
	}
}

// topicsOfEachGroup is each and visible for the topics whose offsets are asked for, group by group.
func topicsOfEachGroup(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	asked := listOf(r.Body, acl.Group)
	refused := make([]reflect.Value, asked.Len())
	for i := range refused {
		refused[i] = takeOut(field(asked.Index(i), "Topics"), func(v reflect.Value) bool { return h.allows(r, h.may, acl.Describe, acl.Topic, v) })
	}
	reply, why := next(), lacking(acl.Topic)
	for i := range refused {
		group := listOf(reply.Body, acl.Group).Index(i).Addr().Interface()
		topics := listOf(group, acl.Topic)
		h.hide(r, acl.Topic, topics)
		if failedWhole(group) {
			continue
		}
		served := topics.Len()
		wire.BlameEach(topics, refused[i], why.Code, &why.Description)
		for j := served; j < topics.Len(); j++ {
			h.finishDenial(topics.Index(j).Addr().Interface())
		}
	}
	return reply
}

// subscribedTopics refuses a heartbeat unless the member may describe every topic that it names.
func subscribedTopics(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	var topics []string
	switch req := r.Body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		topics = req.SubscribedTopicNames
	case *kmsg.ShareGroupHeartbeatRequest:
		topics = req.SubscribedTopicNames
	case *kmsg.StreamsGroupHeartbeatRequest:
		if _, invalid := refusedTopic(req.Topology); !invalid { // else that is the answer
			topics = topologyTopics(req.Topology)
		}
	}
	if !h.describesAll(r, topics) {
		return wire.Reply{Body: h.denial(r.Body, lacking(acl.Topic))}
	}
	return next()
}

func (h *Handler) describesAll(r *wire.Request, topics []string) bool {
	return !slices.ContainsFunc(topics, func(name string) bool { return !h.may(r, acl.Describe, acl.Topic, name) })
}

// assignedTopics tells nothing of a group that works on a topic which the client may not describe.
func assignedTopics(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	reply := next()
	groups := listOf(reply.Body, acl.Group)
	refused := takeOut(groups, func(g reflect.Value) bool { return h.describesAll(r, topicsOf(g.Addr().Interface())) })
	wire.BlameEach(groups, refused, kerr.TopicAuthorizationFailed.Code, new("the group has topics that the client may not describe"))
	return reply
}

// topicsOf are the topics that a described group works on.
func topicsOf(group any) (names []string) {
	switch g := group.(type) {
	case *kmsg.ConsumerGroupDescribeResponseGroup:
		for _, m := range g.Members {
			for _, t := range slices.Concat(m.Assignment.TopicPartitions, m.TargetAssignment.TopicPartitions) {
				names = append(names, t.Topic)
			}
		}
	case *kmsg.ShareGroupDescribeResponseGroup:
		for _, m := range g.Members {
			for _, t := range m.Assignment.TopicPartitions {
				names = append(names, t.Topic)
			}
		}
	case *kmsg.StreamsGroupDescribeResponseGroup:
		if g.Topology != nil {
			for _, s := range g.Topology.Subtopologies {
				names = append(names, subtopologyTopics(s.SourceTopics, s.RepartitionSinkTopics, s.RepartitionSourceTopics, s.StateChangelogTopics)...)
			}
		}
	}
	return names
}
