package coordinator

import (
	"context"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// Router takes each partition of a request to the broker that coordinates it.
type Router struct {
	Here    *Service
	Brokers coord.Brokers
}

// InitializeState is Service.InitializeState for a cluster.
func (r Router) InitializeState(ctx context.Context, req *kmsg.InitializeShareGroupStateRequest) *kmsg.InitializeShareGroupStateResponse {
	return route(ctx, r, req, r.Here.InitializeState)
}

// ReadState is Service.ReadState for a cluster.
func (r Router) ReadState(ctx context.Context, req *kmsg.ReadShareGroupStateRequest) *kmsg.ReadShareGroupStateResponse {
	return route(ctx, r, req, r.Here.ReadState)
}

// WriteState is Service.WriteState for a cluster.
func (r Router) WriteState(ctx context.Context, req *kmsg.WriteShareGroupStateRequest) *kmsg.WriteShareGroupStateResponse {
	return route(ctx, r, req, r.Here.WriteState)
}

// DeleteState is Service.DeleteState for a cluster.
func (r Router) DeleteState(ctx context.Context, req *kmsg.DeleteShareGroupStateRequest) *kmsg.DeleteShareGroupStateResponse {
	return route(ctx, r, req, r.Here.DeleteState)
}

// ReadStateSummary is Service.ReadStateSummary for a cluster.
func (r Router) ReadStateSummary(ctx context.Context, req *kmsg.ReadShareGroupStateSummaryRequest) *kmsg.ReadShareGroupStateSummaryResponse {
	return route(ctx, r, req, r.Here.ReadStateSummary)
}

// routePatience outlasts the session of a broker that was killed.
const routePatience = 15 * time.Second

// route goes by reflection: the five APIs have one shape, Topics with Partitions, in types of their own.
func route[Q kmsg.Request, A kmsg.Response](ctx context.Context, r Router, req Q, here func(context.Context, Q) A) A {
	ctx, cancel := context.WithTimeout(ctx, routePatience)
	defer cancel()
	resp := req.ResponseKind().(A)
	wire.Blame(resp, req, kerr.CoordinatorNotAvailable.Code, nil) // until there is a better answer
	answers, singles := partitionsOf(resp), split(req)
	coord.Together(len(singles), func(i int) {
		one := singles[i]
		for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
			if got := r.ask(ctx, one, func() kmsg.Response { return here(ctx, one.req.(Q)) }); len(got) == 1 {
				answers[i].Set(got[0])
			}
			if !moving(int16(answers[i].FieldByName("ErrorCode").Int())) || !sleep.For(ctx, pause) {
				return
			}
		}
	})
	return resp
}

// moving tells whether a code is that of a coordinator on its way to another broker.
func moving(code int16) bool {
	return code == kerr.NotCoordinator.Code || code == kerr.CoordinatorNotAvailable.Code || code == kerr.CoordinatorLoadInProgress.Code
}

// ask returns the partitions of the coordinator's answer; none if it was not reached.
func (r Router) ask(ctx context.Context, one single, here func() kmsg.Response) []reflect.Value {
	partition, err := r.Here.Locate(ctx, one.key.String())
	if err != nil {
		return nil
	}
	id, isHere := r.Brokers.Leader(record.TopicPartition{Topic: StateTopic, Partition: partition})
	if isHere {
		return partitionsOf(here())
	}
	resp, err := r.Brokers.Ask(ctx, id, one.req)
	if err != nil {
		return nil
	}
	return partitionsOf(resp)
}

// single is a request about one share partition.
type single struct {
	key Key
	req kmsg.Request
}

func split(req kmsg.Request) (out []single) {
	whole := reflect.ValueOf(req).Elem()
	for _, topic := range whole.FieldByName("Topics").Seq2() {
		for _, p := range topic.FieldByName("Partitions").Seq2() {
			key := Key{whole.FieldByName("GroupID").String(), topic.FieldByName("TopicID").Interface().([16]byte), int32(p.FieldByName("Partition").Int())}
			out = append(out, single{key, withOnly(whole, "Topics", withOnly(topic, "Partitions", p)).Addr().Interface().(kmsg.Request)})
		}
	}
	return out
}

// withOnly copies a structure, with one element in place of a list.
func withOnly(v reflect.Value, list string, element reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	field := out.FieldByName(list)
	field.Set(reflect.Append(reflect.Zero(field.Type()), element))
	return out
}

func partitionsOf(resp kmsg.Response) (out []reflect.Value) {
	for _, topic := range reflect.ValueOf(resp).Elem().FieldByName("Topics").Seq2() {
		for _, p := range topic.FieldByName("Partitions").Seq2() {
			out = append(out, p)
		}
	}
	return out
}
