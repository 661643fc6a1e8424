package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// Watcher follows a cluster in memory, as no node of it.
type Watcher struct{ *Observer }

// Watch begins to follow the cluster of these controllers.
func Watch(ctx context.Context, controllers []string, d *peer.Dialer) (*Watcher, error) {
	dialer := func() (*peer.Dialer, error) { return d, nil }
	id, err := clusterID(ctx, controllers, &peer.Line{Dialer: dialer})
	if err != nil {
		return nil, err
	}
	mem := vfs.NewMem()
	f, err := metadata.Follow(metadata.Options{
		FS: mem, Handles: vfs.NewHandles(mem, 16), Dir: "/", ClusterID: id, SegmentBytes: 16 << 20, Snapshots: metadata.SnapshotPolicy{RetentionBytes: 1},
	})
	if err != nil {
		return nil, err
	}
	return &Watcher{Observe(ObserverOptions{
		Metadata: f, NodeID: Onlooker, Controllers: controllers, Dialer: dialer, Timeout: clientPatience, MaxBytes: 1 << 20,
		Failed: func(error) {}, Logger: slog.New(slog.DiscardHandler), // Survey tells
	})}, nil
}

// ErrBroker is the address of a broker where a controller's is needed.
var ErrBroker = errors.New("it is a broker's listener, not a controller's")

func clusterID(ctx context.Context, controllers []string, line *peer.Line) (_ string, last error) {
	const controllerEndpoints = 2
	defer line.Close()
	for _, address := range controllers {
		ctx, cancel := context.WithTimeout(ctx, clientPatience)
		answer, err := line.Ask(ctx, address, &kmsg.DescribeClusterRequest{EndpointType: controllerEndpoints})
		cancel()
		if last = err; err != nil {
			continue
		}
		resp := answer.(*kmsg.DescribeClusterResponse)
		if resp.ErrorCode == kerr.MismatchedEndpointType.Code {
			return "", fmt.Errorf("%s: %w", address, ErrBroker)
		}
		return resp.ClusterID, kerr.ErrorForCode(resp.ErrorCode)
	}
	return "", last
}

// Close stops following.
func (w *Watcher) Close() error {
	w.Observer.Close()
	return w.o.Metadata.Close()
}

// Survey is a cluster at one moment.
type Survey struct {
	ClusterID      string                     `json:"cluster_id"`
	MetadataOffset record.Offset              `json:"metadata_offset"`
	Features       map[string]int16           `json:"features"`
	Nodes          []Node                     `json:"nodes"`
	Topics         int                        `json:"topics"`
	Partitions     []metadata.PartitionReport `json:"partitions"`
}

// Node is a controller or a broker; one with both roles stands twice.
type Node struct {
	ID   int32  `json:"id"`
	Role string `json:"role"`
	// State is active or standby for a controller; serving, leaving or fenced for a broker.
	State string `json:"state"`
	// MetadataLag is how many committed records it has not fetched; nil if the controller has not heard of it lately.
	MetadataLag *int64   `json:"metadata_lag"`
	Rack        string   `json:"rack,omitempty"`
	Listeners   []string `json:"listeners,omitempty"`
	Replicas    int      `json:"replicas"`
	Leads       int      `json:"leads"`
}

// Survey returns the present state.
func (w *Watcher) Survey(ctx context.Context) (*Survey, error) {
	if err := w.CatchUp(ctx); err != nil {
		return nil, err
	}
	q, err := w.quorum(ctx)
	if err != nil {
		return nil, err
	}
	i, lag := w.o.Metadata.Image(), map[int32]*int64{}
	s := &Survey{ClusterID: i.ClusterID, MetadataOffset: i.Offset, Features: i.Features, Topics: i.Topics.Len(), Partitions: i.Reports(1)}
	for _, r := range slices.Concat(q.CurrentVoters, q.Observers) { // a broker with a new disk stands twice
		if n := max(q.HighWatermark-r.LogEndOffset, 0); r.LogEndOffset >= 0 && (lag[r.ReplicaID] == nil || n < *lag[r.ReplicaID]) {
			lag[r.ReplicaID] = &n
		}
	}
	for _, v := range q.CurrentVoters {
		n := Node{ID: v.ReplicaID, Role: "controller", State: "standby", MetadataLag: lag[v.ReplicaID]}
		if n.ID == q.LeaderID {
			n.State = "active"
		}
		s.Nodes = append(s.Nodes, n)
	}
	for id, b := range i.Brokers {
		s.Nodes = append(s.Nodes, s.broker(b, lag[id]))
	}
	slices.SortStableFunc(s.Nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	return s, nil
}

func (s *Survey) broker(b *metadata.Broker, lag *int64) Node {
	n := Node{ID: b.ID, Role: "broker", State: "serving", MetadataLag: lag, Rack: *cmp.Or(b.Rack, new(""))}
	if b.Fenced {
		n.State = "fenced"
	} else if b.InControlledShutdown {
		n.State = "leaving"
	}
	for _, e := range b.Endpoints {
		n.Listeners = append(n.Listeners, e.Name+"://"+peer.Address(e.Host, e.Port))
	}
	for _, p := range s.Partitions {
		if slices.Contains(p.Replicas, b.ID) {
			n.Replicas++
		}
		if p.Leader == b.ID {
			n.Leads++
		}
	}
	return n
}

// Differs reports whether more has changed since an earlier Survey than what moves all the time.
func (s *Survey) Differs(earlier *Survey) bool {
	same := func(a, b Node) bool {
		a.MetadataLag, b.MetadataLag = nil, nil
		return reflect.DeepEqual(a, b)
	}
	return earlier == nil || !slices.EqualFunc(s.Nodes, earlier.Nodes, same) || !reflect.DeepEqual(s.Partitions, earlier.Partitions)
}

// quorum returns the active controller's view of who has how much of the log.
func (ob *Observer) quorum(ctx context.Context) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	line := peer.Line{Dialer: ob.o.Dialer}
	defer line.Close()
	req := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{Topic: metadata.TopicName, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}}
	resp, err := askController(ctx, ob, &line, req, func(r *kmsg.DescribeQuorumResponse) int16 {
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].ErrorCode != 0 {
			return cmp.Or(r.ErrorCode, kerr.NotController.Code)
		}
		return r.ErrorCode
	})
	if err != nil {
		return nil, err
	}
	return &resp.Topics[0].Partitions[0], nil
}
