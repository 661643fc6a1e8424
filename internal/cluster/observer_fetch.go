package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/record"
)

// fetchWait is how long the leader may wait for records.
const fetchWait = 500 * time.Millisecond

var errShape = errors.New("the answer is not about what was asked")

// fetch asks one controller for the next records and takes them in.
func (ob *Observer) fetch(address string) error {
	m := ob.o.Metadata
	answer, err := ob.ask(address, ob.fetchRequest())
	if err != nil {
		return err
	}
	resp := answer.(*kmsg.FetchResponse)
	if err := ob.checkStranger(address, resp.ErrorCode); err != nil {
		return err
	}
	if resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code {
		return elsewhere{error: replica.ErrNoClusterAction}
	}
	if resp.ErrorCode != 0 || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return elsewhere{error: cmp.Or(kerr.ErrorForCode(resp.ErrorCode), errShape)}
	}
	p := &resp.Topics[0].Partitions[0]
	leader := p.CurrentLeader
	if err := m.Elected(leader.LeaderID, record.LeaderEpoch(leader.LeaderEpoch)); err != nil {
		return err
	}
	if p.ErrorCode != 0 {
		return elsewhere{kerr.ErrorForCode(p.ErrorCode), addressOf(resp.Brokers, leader.LeaderID)}
	}
	ob.found(address, leader.LeaderID, leader.LeaderEpoch)
	switch {
	case p.DivergingEpoch.EndOffset >= 0:
		return m.Diverged(record.LeaderEpoch(p.DivergingEpoch.Epoch), record.Offset(p.DivergingEpoch.EndOffset))
	case p.SnapshotID.EndOffset >= 0:
		return m.Install(record.Offset(p.SnapshotID.EndOffset), record.LeaderEpoch(p.SnapshotID.Epoch), func(w io.WriterAt) error {
			return ob.download(address, p, w)
		})
	}
	if err := m.Replicate(p.RecordBatches, record.Offset(p.HighWatermark)); err != nil {
		return err
	}
	return ob.advanced(record.Offset(p.HighWatermark))
}

// checkStranger ends a start that has the address of something else. A node that runs goes on looking.
func (ob *Observer) checkStranger(address string, code int16) (err error) {
	if _, isController := ob.line.Versions()[kmsg.FetchSnapshot.Int16()]; !isController {
		err = fmt.Errorf("%s: %w", address, ErrBroker)
	} else if code == kerr.InconsistentClusterID.Code {
		err = fmt.Errorf("the log directories are formatted for cluster %s, and the controller at %s belongs to another", ob.o.Metadata.Image().ClusterID, address)
	}
	if err != nil && ob.now.CaughtUp {
		return elsewhere{error: err}
	}
	return err
}

func addressOf(nodes []kmsg.FetchResponseBroker, id int32) string {
	for _, n := range nodes {
		if n.NodeID == id {
			return peer.Address(n.Host, n.Port)
		}
	}
	return ""
}

func (ob *Observer) advanced(highWatermark record.Offset) error {
	ob.now.HighWatermark = max(ob.now.HighWatermark, highWatermark)
	image := ob.o.Metadata.Image()
	if ob.now.CaughtUp || highWatermark <= 0 || image.Offset+1 < highWatermark || image.MetadataVersion() == 0 {
		return nil
	}
	if slices.Contains(ob.o.Metadata.Voters(), ob.o.NodeID) {
		return fmt.Errorf("node.id %d is that of a controller; a broker needs its own", ob.o.NodeID)
	}
	ob.now.CaughtUp = true
	return nil
}

func (ob *Observer) ask(address string, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ob.life, fetchWait+ob.o.Timeout)
	defer cancel()
	resp, err := ob.line.Ask(ctx, address, req)
	if err != nil {
		return nil, elsewhere{error: err}
	}
	return resp, nil
}

func (ob *Observer) fetchRequest() *kmsg.FetchRequest {
	m := ob.o.Metadata
	at, p, req := m.Position(), kmsg.NewFetchRequestTopicPartition(), kmsg.NewPtrFetchRequest()
	p.CurrentLeaderEpoch, p.FetchOffset, p.LastFetchedEpoch = int32(at.LeaderEpoch), int64(at.End), int32(at.LastEpoch)
	req.ClusterID, req.MaxBytes = &m.Image().ClusterID, ob.o.MaxBytes
	req.MaxWaitMillis = int32(retryPause.Milliseconds())
	if ob.now.CaughtUp { // CLU-1
		req.ReplicaID, req.ReplicaState.ID, req.MaxWaitMillis = ob.o.NodeID, ob.o.NodeID, int32(fetchWait.Milliseconds())
		p.ReplicaDirectoryID, p.HighWatermark = m.Directory(), int64(at.Committed)
	}
	req.Topics = []kmsg.FetchRequestTopic{{Topic: metadata.TopicName, TopicID: record.MetadataTopicUUID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return req
}

// download fetches the snapshot that the leader has named.
func (ob *Observer) download(address string, named *kmsg.FetchResponseTopicPartition, w io.WriterAt) error {
	want := []kmsg.FetchSnapshotRequestTopicPartition{{CurrentLeaderEpoch: named.CurrentLeader.LeaderEpoch}}
	want[0].SnapshotID.EndOffset, want[0].SnapshotID.Epoch = named.SnapshotID.EndOffset, named.SnapshotID.Epoch
	req := &kmsg.FetchSnapshotRequest{
		ClusterID: &ob.o.Metadata.Image().ClusterID, ReplicaID: Onlooker, MaxBytes: ob.o.MaxBytes,
		Topics: []kmsg.FetchSnapshotRequestTopic{{Topic: metadata.TopicName, Partitions: want}},
	}
	for {
		answer, err := ob.ask(address, req)
		if err != nil {
			return err
		}
		resp := answer.(*kmsg.FetchSnapshotResponse)
		if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
			return elsewhere{error: cmp.Or(kerr.ErrorForCode(resp.ErrorCode), errShape)}
		}
		p := &resp.Topics[0].Partitions[0]
		if p.ErrorCode != 0 || p.Position != want[0].Position || len(p.Bytes) == 0 {
			return elsewhere{error: cmp.Or(kerr.ErrorForCode(p.ErrorCode), errShape)}
		}
		if _, err := w.WriteAt(p.Bytes, p.Position); err != nil {
			return err
		}
		if want[0].Position += int64(len(p.Bytes)); want[0].Position >= p.Size {
			return nil
		}
	}
}
