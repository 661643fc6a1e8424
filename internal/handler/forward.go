package handler

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
)

// Cluster is the way to the controller of a node that is only a broker.
type Cluster interface {
	// Forward has the controller answer req for the client of r.
	Forward(ctx context.Context, r *wire.Request, req kmsg.Request) (kmsg.Response, error)
	// CreateTopic makes a topic in the broker's own name; -1 leaves a number to the controller.
	CreateTopic(name string, partitions int32, replicas int16, configs map[string]string) error
	// Newest is the controller's newest version of an API, -1 if it has none.
	Newest(key int16) int16
}

// forwardedWhole tells whether the controller answers an API alone, rights included. Settings and tokens are checked here first.
func forwardedWhole(key int16) bool {
	switch key {
	case 19, 20, 30, 31, 37, 43, 45, 46, 49, 51, 55, 57, 64, 80, 81, 94:
		return true
	}
	return false
}

// newest is the newest version of an API that both this node and its controller serve; -1 if there is none.
func (h *Handler) newest(key int16) int16 {
	if h.deps.Cluster != nil && forwardedWhole(key) {
		return min(h.routes[key].max, h.deps.Cluster.Newest(key))
	}
	return h.routes[key].max
}

func (h *Handler) forward(ctx context.Context, r *wire.Request) wire.Reply {
	reply := wire.Reply{Body: h.askController(ctx, r, r.Body)}
	if t, ok := reply.Body.(kmsg.ThrottleResponse); ok {
		ms, _ := t.Throttle()
		reply.Throttle = time.Duration(ms) * time.Millisecond
	}
	return reply
}

// askController returns the controller's response, or one that tells why there is none.
func (h *Handler) askController(ctx context.Context, r *wire.Request, req kmsg.Request) (resp kmsg.Response) {
	req.SetVersion(max(r.Version, h.routes[r.Key].listed)) // Kafka has dropped the older ones
	asking, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	var err error
	go func() {
		defer close(done)
		resp, err = h.deps.Cluster.Forward(asking, r, req)
	}()
	failure := kerr.RequestTimedOut
	if r.Wait(ctx, done, h.deps.Config().Duration("request.timeout.ms")) && !errors.Is(err, context.Canceled) {
		failure = kerr.UnknownServerError // of the envelope, and so none of the client's making
	}
	cancel()
	<-done
	if err != nil {
		r.Complain("forward", "a request could not be passed on to the controller", "api", kmsg.NameForKey(r.Key), "err", err)
		resp = req.ResponseKind()
		wire.Blame(resp, req, failure.Code, &failure.Description)
	}
	resp.SetVersion(r.Version)
	return resp
}

// errForController is a change of settings against which this broker has nothing.
var errForController = errors.New("the controller decides")
