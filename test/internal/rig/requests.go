package rig

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

// BatchOf builds one batch with the given timestamps, keys "k" and values of size bytes.
func BatchOf(codec record.Codec, size int, timestamps ...int64) []byte {
	o := record.DefaultBuilderOptions()
	o.Codec = codec
	b := record.NewBuilder(o)
	for _, ts := range timestamps {
		b.Append(ts, []byte("k"), bytes.Repeat([]byte("v"), size), nil)
	}
	return b.Build()
}

// ProduceBatch sends a batch as it is and returns what the broker says of the partition.
func ProduceBatch(t *testing.T, cl *kgo.Client, topic string, partition int32, batch []byte) kmsg.ProduceResponseTopicPartition {
	t.Helper()
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = 12, -1, 5000
	rt := kmsg.NewProduceRequestTopic()
	rt.Topic = topic
	rp := kmsg.NewProduceRequestTopicPartition()
	rp.Partition, rp.Records = partition, batch
	rt.Partitions = append(rt.Partitions, rp)
	req.Topics = append(req.Topics, rt)
	resp := Ask(t, cl, req).(*kmsg.ProduceResponse)
	return resp.Topics[0].Partitions[0]
}

// Ask sends a request at the version it carries to the only broker.
func Ask(t *testing.T, cl *kgo.Client, req kmsg.Request) kmsg.Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	resp, err := cl.Broker(1).Request(ctx, Pinned{req})
	if err != nil {
		t.Fatalf("%T: %v", req, err)
	}
	return resp
}

// Pinned keeps the client from choosing the version.
type Pinned struct{ kmsg.Request }

// MaxVersion implements kmsg.Request.
func (p Pinned) MaxVersion() int16 { return p.GetVersion() }

func ListOffset(t *testing.T, cl *kgo.Client, topic string, timestamp int64, isolation int8) (offset, ts int64) {
	t.Helper()
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.ReplicaID, req.IsolationLevel = 8, -1, isolation
	rt := kmsg.NewListOffsetsRequestTopic()
	rt.Topic = topic
	rp := kmsg.NewListOffsetsRequestTopicPartition()
	rp.Timestamp, rp.CurrentLeaderEpoch = timestamp, -1
	rt.Partitions = append(rt.Partitions, rp)
	req.Topics = append(req.Topics, rt)
	p := Ask(t, cl, req).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
		t.Fatalf("ListOffsets %d: %v", timestamp, err)
	}
	return p.Offset, p.Timestamp
}

// RawClient is one connection. Requests go out at the version they carry.
type RawClient struct{ net.Conn }

func DialRaw(t *testing.T, addr string) RawClient {
	t.Helper()
	conn, err := net.DialTimeout("tcp", addr, 20*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return RawClient{conn}
}

// Ask returns the answer, or why there is none.
func (c RawClient) Ask(req kmsg.Request) (kmsg.Response, error) {
	const correlation = 7
	if err := c.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
		return nil, err
	}
	if _, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("raw")).AppendRequest(nil, req, correlation)); err != nil {
		return nil, err
	}
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return nil, err
	}
	reply := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(c, reply); err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	header := 4
	if resp.IsFlexible() && req.Key() != kmsg.ApiVersions.Int16() {
		header++
	}
	if len(reply) < header || binary.BigEndian.Uint32(reply) != correlation {
		return nil, errors.New("that is the answer to something else")
	}
	return resp, resp.ReadFrom(reply[header:])
}

func (c RawClient) MustAsk(t *testing.T, req kmsg.Request) kmsg.Response {
	t.Helper()
	resp, err := c.Ask(req)
	if err != nil {
		t.Fatalf("%s %d: %v", kmsg.NameForKey(req.Key()), req.GetVersion(), err)
	}
	return resp
}
