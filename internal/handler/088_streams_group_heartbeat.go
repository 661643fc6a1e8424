package handler

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/wire"
)

// streamsGroupHeartbeat is how members of the streams protocol join, stay and leave (KIP-1071).
func (h *Handler) streamsGroupHeartbeat(ctx context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.StreamsGroupHeartbeatRequest)
	if name, ok := refusedTopic(req.Topology); ok {
		resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
		resp.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
		resp.Version, resp.ErrorCode = req.Version, kerr.StreamsInvalidTopology.Code
		resp.ErrorMessage = kmsg.StringPtr("An application cannot have a topic called " + name + ".")
		return wire.Reply{Body: resp}
	}
	return wire.Reply{Body: h.deps.Groups.StreamsGroupHeartbeat(ctx, h.caller(ctx, r), req)}
}

// refusedTopic finds a topic that an application cannot have: the broker's own, and those that no topic can be called.
func refusedTopic(t *kmsg.StreamsGroupHeartbeatRequestTopology) (string, bool) {
	for _, name := range topologyTopics(t) {
		if layout.InternalTopic(name) || controller.CheckTopicName(name) != nil {
			return name, true
		}
	}
	return "", false
}

func topologyTopics(t *kmsg.StreamsGroupHeartbeatRequestTopology) (names []string) {
	if t == nil {
		return nil
	}
	for _, s := range t.Subtopologies {
		names = append(names, subtopologyTopics(s.SourceTopics, s.RepartitionSinkTopics, s.RepartitionSourceTopics, s.StateChangelogTopics)...)
	}
	return names
}

func subtopologyTopics(sources, sinks []string, repartitioned, changelogs []kmsg.TopicInfo) []string {
	names := slices.Concat(sources, sinks)
	for _, x := range slices.Concat(repartitioned, changelogs) {
		names = append(names, x.Topic)
	}
	return names
}
