package handler

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
)

// denial answers all of a request with the error for a missing right, in the shape that Kafka gives it for that API.
func (h *Handler) denial(req kmsg.Request, why *kerr.Error) kmsg.Response {
	text := &why.Description
	switch req.Key() {
	case 15, 37, 42, 48, 50, 68, 69, 76, 77, 78, 79, 88, 89, 90, 93:
		text = nil
	}
	if why != kerr.TopicAuthorizationFailed && deniedAtTheTop(req) {
		bare := kmsg.RequestForKey(req.Key())
		bare.SetVersion(req.GetVersion())
		req = bare
	}
	resp := req.ResponseKind()
	wire.Blame(resp, req, why.Code, text)
	h.finishDenial(resp)
	echo(req, resp, why)
	return resp
}

// deniedAtTheTop reports whether the answer to a request that is refused as a whole lists nothing.
func deniedAtTheTop(req kmsg.Request) bool {
	switch req.Key() {
	case 9:
		return req.GetVersion() >= 2 && req.GetVersion() < offsetsOfGroups
	case 24:
		return req.GetVersion() >= addedByBrokers
	case 13, 47, 55, 78, 79, 91, 92:
		return true
	}
	return false
}

// finishDenial sets the fields that Kafka does not leave at their defaults.
func (h *Handler) finishDenial(answer any) {
	switch a := answer.(type) {
	case *kmsg.InitProducerIDResponse:
		a.ProducerEpoch = -1
	case *kmsg.StreamsGroupHeartbeatResponse:
		a.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
	case *kmsg.DeleteRecordsResponse:
		for _, t := range a.Topics {
			for i := range t.Partitions {
				t.Partitions[i].LowWatermark = -1
			}
		}
	case *kmsg.OffsetFetchResponse:
		for i := range a.Groups {
			a.Groups[i].Topics = nil
		}
		for _, t := range a.Topics {
			for i := range t.Partitions {
				t.Partitions[i].Offset, t.Partitions[i].Metadata = -1, new("")
			}
		}
	case *kmsg.OffsetFetchResponseGroupTopic:
		for i := range a.Partitions {
			a.Partitions[i].Offset, a.Partitions[i].Metadata = -1, new("")
		}
	case *kmsg.DescribeShareGroupOffsetsResponse:
		for i := range a.Groups {
			a.Groups[i].Topics = nil
		}
	case *kmsg.DescribeShareGroupOffsetsResponseGroupTopic:
		for i := range a.Partitions {
			a.Partitions[i].StartOffset = -1
		}
	case *kmsg.AlterShareGroupOffsetsResponse:
		for i := range a.Topics {
			if t := h.deps.Metadata.Image().Topics.ByName(a.Topics[i].Topic); t != nil {
				a.Topics[i].TopicID = t.ID
			}
		}
	case *kmsg.CreateTopicsResponse:
		for i := range a.Topics {
			a.Topics[i].Configs = []kmsg.CreateTopicsResponseTopicConfig{}
		}
		a.Topics = oncePerTopic(a.Topics)
	case *kmsg.DeleteGroupsResponse:
		a.Groups = distinct(a.Groups, func(g kmsg.DeleteGroupsResponseGroup) string { return g.Group })
	case *kmsg.CreatePartitionsResponse:
		a.Topics = oncePerTopic(a.Topics)
	}
}

// echo repeats what was asked for in those answers that are not laid out like their requests.
func echo(req kmsg.Request, resp kmsg.Response, why *kerr.Error) {
	switch resp := resp.(type) {
	case *kmsg.AlterReplicaLogDirsResponse:
		for _, d := range req.(*kmsg.AlterReplicaLogDirsRequest).Dirs {
			wire.Blame(resp, &d, why.Code, nil)
		}
	case *kmsg.AlterClientQuotasResponse:
		for i, e := range req.(*kmsg.AlterClientQuotasRequest).Entries {
			for _, part := range e.Entity {
				resp.Entries[i].Entity = append(resp.Entries[i].Entity, kmsg.AlterClientQuotasResponseEntryEntity(part))
			}
		}
	case *kmsg.DescribeUserSCRAMCredentialsResponse:
		out := kmsg.NewDescribeUserSCRAMCredentialsResponseResult()
		out.ErrorCode = why.Code
		for range req.(*kmsg.DescribeUserSCRAMCredentialsRequest).Users {
			resp.Results = append(resp.Results, out)
		}
	case *kmsg.AlterUserSCRAMCredentialsResponse:
		resp.Results = distinct(resp.Results, func(x kmsg.AlterUserSCRAMCredentialsResponseResult) string { return x.User })
	case *kmsg.ListPartitionReassignmentsResponse:
		for _, t := range req.(*kmsg.ListPartitionReassignmentsRequest).Topics {
			out := kmsg.NewListPartitionReassignmentsResponseTopic()
			out.Topic = t.Topic
			for _, n := range t.Partitions {
				p := kmsg.NewListPartitionReassignmentsResponseTopicPartition()
				p.Partition = n
				out.Partitions = append(out.Partitions, p)
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

// oncePerTopic makes one INVALID_REQUEST of the refusals of a topic that was named twice: Kafka's controller sees that first.
func oncePerTopic[T any](answers []T) (out []T) {
	at := map[any]int{}
	for _, a := range answers {
		v := reflect.ValueOf(a)
		name := reflect.Indirect(field(v, "Topic"))
		if !name.IsValid() {
			name = field(v, "TopicID")
		}
		if i, twice := at[name.Interface()]; twice {
			wire.Blame(&out[i], &struct{}{}, kerr.InvalidRequest.Code, new("the topic stands in the request more than once"))
			continue
		}
		at[name.Interface()] = len(out)
		out = append(out, a)
	}
	return out
}

func distinct[T any](list []T, name func(T) string) []T {
	slices.SortFunc(list, func(a, b T) int { return cmp.Compare(name(a), name(b)) })
	return slices.CompactFunc(list, func(a, b T) bool { return name(a) == name(b) })
}
