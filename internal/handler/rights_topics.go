package handler

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// createdConfigs keeps the settings of new topics from a client that may not describe them (KIP-525).
func createdConfigs(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	reply := next()
	topics := reply.Body.(*kmsg.CreateTopicsResponse).Topics
	for i := range topics {
		if t := &topics[i]; t.ErrorCode == 0 && !h.could(r, acl.DescribeConfigs, acl.Topic, t.Topic) {
			t.ConfigErrorCode, t.NumPartitions, t.ReplicationFactor = kerr.TopicAuthorizationFailed.Code, -1, -1
			t.Configs = []kmsg.CreateTopicsResponseTopicConfig{}
		}
	}
	return reply
}

// deletedTopics passes on the topics that the client may delete.
func deletedTopics(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	req := r.Body.(*kmsg.DeleteTopicsRequest)
	var refused []kmsg.DeleteTopicsResponseTopic
	refuses := func(name *string, id record.UUID) bool {
		told, why := h.undeletable(r, name, id)
		if why != nil {
			out := kmsg.NewDeleteTopicsResponseTopic()
			out.Topic, out.TopicID, out.ErrorCode, out.ErrorMessage = told, id, why.Code, &why.Description
			refused = append(refused, out)
		}
		return why != nil
	}
	req.TopicNames = slices.DeleteFunc(req.TopicNames, func(name string) bool { return refuses(&name, record.UUID{}) })
	req.Topics = slices.DeleteFunc(req.Topics, func(t kmsg.DeleteTopicsRequestTopic) bool { return refuses(t.Topic, t.TopicID) })
	reply := next()
	resp := reply.Body.(*kmsg.DeleteTopicsResponse)
	resp.Topics = append(resp.Topics, oncePerTopic(refused)...)
	return reply
}

// undeletable says why a topic is not deleted, and under which name. Only who may describe it learns whether a name exists, or
// what an id is called.
func (h *Handler) undeletable(r *wire.Request, name *string, id record.UUID) (*string, *kerr.Error) {
	topics := h.deps.Metadata.Image().Topics
	switch t := topics.ByID(id); {
	case (name == nil) == id.IsZero():
		return name, kerr.InvalidRequest
	case name != nil && !h.may(r, acl.Describe, acl.Topic, *name):
	case name != nil && topics.ByName(*name) == nil:
		return name, kerr.UnknownTopicOrPartition
	case name != nil:
		if h.may(r, acl.Delete, acl.Topic, *name) {
			return nil, nil
		}
	case t == nil:
		return nil, kerr.UnknownTopicID
	case h.may(r, acl.Delete, acl.Topic, t.Name):
		return nil, nil
	case h.could(r, acl.Describe, acl.Topic, t.Name):
		name = &t.Name
	}
	return name, kerr.TopicAuthorizationFailed
}

// configRight returns the fault of a client that may not describe or alter the configs of a resource.
func (h *Handler) configRight(r *wire.Request, op acl.Operation, kind int8, name string) error {
	t := acl.Cluster
	switch kind {
	case metadata.TopicResource:
		t = acl.Topic
	case metadata.GroupResource:
		t = acl.Group
	case metadata.BrokerResource, metadata.BrokerLoggerResource, metadata.ClientMetricsResource:
		name = acl.ClusterName
	default:
		return faultf(kerr.InvalidRequest, "there are no configs of resource type %d", kind)
	}
	switch {
	case h.may(r, op, t, name):
		return nil
	case op == acl.AlterConfigs && t == acl.Cluster && kind != metadata.ClientMetricsResource:
		return &fault{code: lacking(t)} // Kafka has no text here
	}
	return &fault{lacking(t), lacking(t).Description}
}
