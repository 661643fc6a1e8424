package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// clientPatience bounds what the controller is asked while a client waits that can as well be told to try again.
const clientPatience = 3 * time.Second

// CreateTopic makes a topic unless it exists. When it returns nil, the image has it.
func (m *Member) CreateTopic(name string, partitions int32, replicas int16, configs map[string]string) error {
	exists := func(i *metadata.Image) bool { return i.Topics.ByName(name) != nil }
	if exists(m.o.Metadata.Image()) {
		return nil
	}
	if err := m.Progress().Trouble; err != nil { // a request may name thousands of topics
		return err
	}
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: replicas}
	for key, value := range configs {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	ctx, cancel := context.WithTimeout(m.life, clientPatience)
	defer cancel()
	req := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{t}, TimeoutMillis: int32(m.settings.RequestTimeout.Milliseconds())}
	_, err := askController(ctx, m.Observer, &m.clients, req, func(r *kmsg.CreateTopicsResponse) int16 {
		if len(r.Topics) != 1 {
			return kerr.UnknownServerError.Code
		}
		return r.Topics[0].ErrorCode
	})
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("creating topic %s with %d replicas: %w", name, replicas, err)
	}
	return m.Await(ctx, exists)
}

// AllocateProducerIDs returns a block of ids that no other broker gets.
func (m *Member) AllocateProducerIDs() (first record.ProducerID, count int32, err error) {
	if err := m.Progress().Trouble; err != nil { // producers queue up for it
		return record.NoProducerID, 0, err
	}
	ctx, cancel := context.WithTimeout(m.life, clientPatience)
	defer cancel()
	req := &kmsg.AllocateProducerIDsRequest{BrokerID: m.o.NodeID, BrokerEpoch: m.epoch}
	resp, err := askController(ctx, m.Observer, &m.own, req, func(r *kmsg.AllocateProducerIDsResponse) int16 { return r.ErrorCode })
	if err != nil {
		return record.NoProducerID, 0, err
	}
	return record.ProducerID(resp.ProducerIDStart), resp.ProducerIDLen, nil
}

// AlterPartition proposes in-sync replicas.
func (m *Member) AlterPartition(ctx context.Context, topics []kmsg.AlterPartitionRequestTopic) (*kmsg.AlterPartitionResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, m.settings.SessionTimeout)
	defer cancel()
	req := &kmsg.AlterPartitionRequest{BrokerID: m.o.NodeID, BrokerEpoch: m.epoch, Topics: topics}
	return askController(ctx, m.Observer, &m.own, req, func(r *kmsg.AlterPartitionResponse) int16 { return r.ErrorCode })
}

// mostAssignments is how many replicas Kafka takes in one AssignReplicasToDirs.
const mostAssignments = 2250

// AssignDirectories tells the controller where replicas lie, so that it knows which to give up with a directory. It tries until
// ctx ends. A single replica is refused only when it is no longer this broker's.
func (m *Member) AssignDirectories(ctx context.Context, placed []replica.Placement) error {
	for lot := range slices.Chunk(placed, mostAssignments) {
		for err := m.assign(ctx, lot); err != nil; err = m.assign(ctx, lot) {
			if !sleep.For(ctx, m.settings.HeartbeatInterval) {
				return err
			}
		}
	}
	return nil
}

func (m *Member) assign(ctx context.Context, placed []replica.Placement) error {
	ctx, cancel := context.WithTimeout(ctx, m.settings.RequestTimeout)
	defer cancel()
	req := &kmsg.AssignReplicasToDirsRequest{BrokerID: m.o.NodeID, BrokerEpoch: m.epoch}
	for _, p := range placed {
		req.Directories = append(req.Directories, kmsg.AssignReplicasToDirsRequestDirectory{ID: p.Directory, Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{
			{TopicID: p.TopicID, Partitions: []kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition{{Partition: p.Partition}}},
		}})
	}
	_, err := askController(ctx, m.Observer, &m.own, req, func(r *kmsg.AssignReplicasToDirsResponse) int16 { return r.ErrorCode })
	return err
}

// Forward has the controller answer req as if the client of r had asked it (KIP-590). The controller checks the client's rights.
func (m *Member) Forward(ctx context.Context, r *wire.Request, req kmsg.Request) (kmsg.Response, error) {
	frame := kmsg.NewRequestFormatter(kmsg.FormatterClientID(r.ClientID)).AppendRequest(nil, req, r.CorrelationID)
	if frame == nil {
		return nil, kerr.InvalidRequest
	}
	who := kmsg.DefaultPrincipalData{TokenAuthenticated: r.Client.Proof == wire.ByDelegationToken}
	who.Type, who.Name, _ = strings.Cut(r.Client.Principal, ":")
	envelope := &kmsg.EnvelopeRequest{RequestData: frame[4:], RequestPrincipal: who.AppendTo(nil), ClientHostAddress: r.Client.IP.AsSlice()}
	resp, err := askController(ctx, m.Observer, &m.clients, envelope, func(r *kmsg.EnvelopeResponse) int16 { return r.ErrorCode })
	if err != nil {
		return nil, err
	}
	return peer.Decode(req, resp.ResponseData)
}
