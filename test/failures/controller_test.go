package failures

import (
	"cmp"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

const clusterID = "MkU3OEVBNTcwNTJENDM2Qg"

// standIn is as much of a KRaft controller as brokers need to come, replicate and go. scripts/cluster-checks.sh has the real one.
type standIn struct {
	t     *testing.T
	addr  string
	store *metadata.Store
	// clean counts the registrations that have claimed their last epoch, forwarded is the principal of the last envelope.
	clean     atomic.Int32
	forwarded atomic.Value
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startStandIn(t *testing.T) *standIn {
	mem := vfs.NewMem()
	must(t, metadata.Format(mem, metadata.FormatOptions{Dirs: []string{"/c"}, NodeID: 100, DirectoryIDs: map[string]record.UUID{"/c": {1}}}))
	store, err := metadata.Open(metadata.Options{FS: mem, Handles: vfs.NewHandles(mem, 16), Dir: "/c", NodeID: 100, DirectoryID: record.UUID{1}, MinInsyncReplicas: "2"})
	must(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	c := &standIn{t: t, addr: l.Addr().String(), store: store}
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serving.Go(func() { c.serve(conn) })
		}
	})
	t.Cleanup(func() { l.Close(); serving.Wait(); store.Close() })
	return c
}

func (c *standIn) serve(conn net.Conn) {
	defer conn.Close()
	for size := int32(0); binary.Read(conn, binary.BigEndian, &size) == nil; {
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		if _, err := conn.Write(kbin.AppendBytes(nil, c.answer(frame))); err != nil {
			return
		}
	}
}

func (c *standIn) answer(frame []byte) []byte {
	r := kbin.Reader{Src: frame}
	req := kmsg.RequestForKey(r.Int16())
	req.SetVersion(r.Int16())
	head := kbin.AppendInt32(nil, r.Int32())
	if r.NullableString(); req.IsFlexible() {
		head = append(head, byte(r.Uvarint()))
	}
	resp := req.ResponseKind()
	if err := cmp.Or(req.ReadFrom(r.Src), c.handle(req, resp)); err != nil {
		c.t.Errorf("%T: %v", req, err)
	}
	return resp.AppendTo(head)
}

func (c *standIn) handle(req kmsg.Request, resp kmsg.Response) (err error) {
	switch resp := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		for key := range int16(80) {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: 99})
		}
	case *kmsg.FetchResponse:
		return c.fetch(req.(*kmsg.FetchRequest), resp)
	case *kmsg.EnvelopeResponse:
		var who kmsg.DefaultPrincipalData
		err = who.ReadFrom(req.(*kmsg.EnvelopeRequest).RequestPrincipal)
		c.forwarded.Store(who.Type + ":" + who.Name)
		resp.ResponseData = c.answer(req.(*kmsg.EnvelopeRequest).RequestData)
	case *kmsg.AllocateProducerIDsResponse:
		resp.ProducerIDStart, resp.ProducerIDLen = 1000*req.(*kmsg.AllocateProducerIDsRequest).BrokerEpoch, 1000
	default:
		_, err = c.store.Update(func(i *metadata.Image, next record.Offset) ([]stored.Message, error) {
			return c.decide(i, next, req, resp), nil
		})
	}
	return err
}

func (c *standIn) fetch(req *kmsg.FetchRequest, resp *kmsg.FetchResponse) error {
	if *req.ClusterID != clusterID {
		resp.ErrorCode = kerr.InconsistentClusterID.Code
		return nil
	}
	time.Sleep(5 * time.Millisecond) // in place of a long poll
	info, err := c.store.Log().Read(record.Offset(req.Topics[0].Partitions[0].FetchOffset), storage.LogEnd, 1<<20, true)
	defer info.Region.Release()
	p := kmsg.NewFetchResponseTopicPartition()
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = 100, int32(c.store.Epoch())
	p.HighWatermark, p.RecordBatches = int64(info.HighWatermark), make([]byte, info.Region.Length)
	resp.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}
	return cmp.Or(err, info.Region.ReadInto(p.RecordBatches))
}

func (c *standIn) decide(i *metadata.Image, next record.Offset, req kmsg.Request, resp kmsg.Response) []stored.Message {
	switch req := req.(type) {
	case *kmsg.BrokerRegistrationRequest:
		if last := i.Brokers[req.BrokerID]; last != nil && last.Epoch == req.PreviousBrokerEpoch {
			c.clean.Add(1)
		}
		resp.(*kmsg.BrokerRegistrationResponse).BrokerEpoch = int64(next)
		at := stored.RegisterBrokerRecordBrokerEndpoint{Name: req.Listeners[0].Name, Host: req.Listeners[0].Host, Port: req.Listeners[0].Port}
		return append(withdraw(i, req.BrokerID), &stored.RegisterBrokerRecord{BrokerID: req.BrokerID, BrokerEpoch: int64(next), Fenced: true, EndPoints: []stored.RegisterBrokerRecordBrokerEndpoint{at}})
	case *kmsg.BrokerHeartbeatRequest:
		switch resp := resp.(*kmsg.BrokerHeartbeatResponse); {
		case req.BrokerEpoch != i.Brokers[req.BrokerID].Epoch:
			resp.ErrorCode = kerr.StaleBrokerEpoch.Code
		case req.WantShutdown:
			resp.ShouldShutdown = true
			return append(withdraw(i, req.BrokerID), &stored.FenceBrokerRecord{ID: req.BrokerID, Epoch: req.BrokerEpoch})
		case !req.WantFence && i.Brokers[req.BrokerID].Fenced:
			return []stored.Message{&stored.UnfenceBrokerRecord{ID: req.BrokerID, Epoch: req.BrokerEpoch}}
		}
	case *kmsg.CreateTopicsRequest:
		resp.(*kmsg.CreateTopicsResponse).Topics = []kmsg.CreateTopicsResponseTopic{{Topic: req.Topics[0].Topic}}
		return createOnAll(i, req.Topics[0].Topic)
	case *kmsg.AlterPartitionRequest:
		return alterISRs(i, req, resp.(*kmsg.AlterPartitionResponse))
	}
	return nil
}

// createOnAll makes three partitions on brokers 1 to 3, each with another leader.
func createOnAll(i *metadata.Image, name string) []stored.Message {
	if i.Topics.ByName(name) != nil {
		return nil
	}
	id, all := record.UUID{1, byte(i.Topics.Len())}, []int32{1, 2, 3}
	records := []stored.Message{&stored.TopicRecord{Name: name, TopicID: id}}
	for _, leader := range all {
		records = append(records, &stored.PartitionRecord{TopicID: id, PartitionID: leader - 1, Replicas: all, ISR: all, Leader: leader})
	}
	return records
}

func partitionChange(topic record.UUID, partition, leader int32, isr []int32) stored.Message {
	c := stored.NewPartitionChangeRecord()
	c.TopicID, c.PartitionID, c.Leader, c.ISR = topic, partition, leader, isr
	return &c
}

// withdraw takes a broker out of the in-sync replicas where it is not the last, and elects anew everywhere.
func withdraw(i *metadata.Image, broker int32) (records []stored.Message) {
	for t := range i.Topics.All() {
		for n, p := range t.Partitions {
			if isr := slices.DeleteFunc(slices.Clone(p.ISR), func(id int32) bool { return id == broker }); len(isr) > 0 {
				records = append(records, partitionChange(t.ID, int32(n), isr[n%len(isr)], isr))
			}
		}
	}
	return records
}

func alterISRs(i *metadata.Image, req *kmsg.AlterPartitionRequest, resp *kmsg.AlterPartitionResponse) (records []stored.Message) {
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			resp.Topics = append(resp.Topics, kmsg.AlterPartitionResponseTopic{TopidID: t.TopicID, Partitions: []kmsg.AlterPartitionResponseTopicPartition{{Partition: p.Partition}}})
			var isr []int32
			for _, member := range p.NewEpochISR {
				isr = append(isr, member.BrokerID)
			}
			if i.Topics.ByID(t.TopicID).Partitions[p.Partition].PartitionEpoch == p.PartitionEpoch {
				records = append(records, partitionChange(t.TopicID, p.Partition, stored.NoLeaderChange, isr))
			}
		}
	}
	return records
}
