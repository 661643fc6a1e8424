package handler

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/controller"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/replica"
	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
)

// The version of Produce from which …
const (
	produceZstd       = 7  // … zstd may be sent (KIP-110)
	produceErrorText  = 8  // … errors carry a message and the failing records (KIP-467)
	produceTopicID    = 13 // … topics are named by id (KIP-516)
	produceLeaderHint = 10 // … a NOT_LEADER_OR_FOLLOWER names the leader (KIP-951)
)

// adminClientID may write to internal topics, as Kafka's own tools do (KafkaApis).
const adminClientID = "__admin_client"

// produce appends one batch to each partition of the request (broker side: ReplicaManager.appendRecords).
// With acks=all it waits until the batches are below the high watermark.
func (h *Handler) produce(ctx context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.ProduceRequest)
	resp := &produceAnswer{}
	resp.SetVersion(req.Version)
	p := produceCall{h: h, r: r, req: req, image: h.deps.Metadata.Image(), rights: h.rights(r)}
	var one [1]produced
	batches := p.admit(resp, one[:0])
	slow := false
	for i := range batches {
		if b := &batches[i]; b.err == nil && slowToUnpack(&b.Header) {
			if slow = true; r.Overlaps() {
				b.part.Check(&b.Incoming)
			}
		}
	}
	r.AwaitTurn()
	p.verifyTxn(ctx, batches)
	for i := range batches {
		p.write(&batches[i])
	}
	r.PassTurn()
	for i := range batches {
		slow = batches[i].settle() || slow
	}
	followers := replicaWait{ctx: ctx, r: r, millis: req.TimeoutMillis}
	for i := range batches {
		p.answer(resp, &batches[i], followers.wait)
	}
	slow = slow || !followers.deadline.IsZero()
	if req.Acks == 0 {
		// A closed connection is the only way to tell a client that does not listen.
		return wire.Reply{None: !p.failed, Close: p.failed, Slow: slow}
	}
	return wire.Reply{Body: &resp.ProduceResponse, Slow: slow}
}

// slowToUnpack reports whether unpacking a batch takes longer than handing it to another goroutine. Batches of 16 KiB in lz4
// lost a fifth of their rate by that, those of 10 KiB in zstd gained more than a quarter.
func slowToUnpack(h *record.Header) bool {
	switch h.Codec() {
	case record.None:
		return false
	case record.Gzip, record.Zstd:
		return h.SizeInBytes >= 8<<10
	default:
		return h.SizeInBytes >= 128<<10
	}
}

// produced is one batch of a request, and what has become of it so far.
type produced struct {
	storage.Incoming
	topic string
	id    record.UUID
	part  *replica.Partition
	out   *kmsg.ProduceResponseTopicPartition
	epoch record.LeaderEpoch
	info  storage.AppendInfo
	err   error
}

// produceAnswer is a response with room for the one partition that most of them are about.
type produceAnswer struct {
	kmsg.ProduceResponse
	topic     [1]kmsg.ProduceResponseTopic
	partition [1]kmsg.ProduceResponseTopicPartition
}

// produceCall is one Produce request on its way.
type produceCall struct {
	h     *Handler
	r     *wire.Request
	req   *kmsg.ProduceRequest
	image *metadata.Image
	// rights are nil without an authorizer.
	rights *acl.Subject
	// hinted are the leaders whose addresses the answer has already.
	hinted map[int32]bool
	// failed: some batch was refused.
	failed bool
	txn    produceTxn
}

// admit lays out the answer, and adds the batches that are not refused at the door to a list.
func (c *produceCall) admit(resp *produceAnswer, batches []produced) []produced {
	resp.Topics = slices.Grow(resp.topic[:0], len(c.req.Topics))
	room, foreign := resp.partition[:0], c.foreignTransaction()
	for i := range c.req.Topics {
		t, out := &c.req.Topics[i], kmsg.NewProduceResponseTopic()
		out.Topic, out.TopicID = t.Topic, t.TopicID
		out.Partitions, room = slices.Grow(room, len(t.Partitions)), nil // it does not move: batches point into it
		name, id, unknown := c.resolve(t)
		last, barred := newLastNamed(t.Partitions), c.barred(foreign, name, unknown)
		for j := range t.Partitions {
			if p := &t.Partitions[j]; last.counts(p.Partition, j) {
				out.Partitions = append(out.Partitions, kmsg.NewProduceResponseTopicPartition())
				b := produced{topic: name, id: id, out: &out.Partitions[len(out.Partitions)-1]}
				b.out.Partition, b.out.BaseOffset = p.Partition, -1
				if barred != 0 {
					c.refuse(&b, barred, "")
					continue
				}
				if fault := c.open(&b, p.Records, unknown); fault != nil {
					c.describe(b.out, fault.text)
					c.refuse(&b, fault.code, fault.text)
					continue
				}
				batches = append(batches, b)
			}
		}
		resp.Topics = append(resp.Topics, out)
	}
	return batches
}

func (c *produceCall) refuse(b *produced, code int16, why string) {
	b.out.ErrorCode, c.failed = code, true
	c.h.tellRefusal(c.r, refusal{b.topic + "-" + strconv.Itoa(int(b.out.Partition)), code, why})
}

// resolve finds a topic by what the version names it with. unknown is the error of partitions that do not exist.
func (c *produceCall) resolve(t *kmsg.ProduceRequestTopic) (name string, id record.UUID, unknown int16) {
	name, id, unknown = t.Topic, t.TopicID, kerr.UnknownTopicOrPartition.Code
	if c.r.Version >= produceTopicID {
		unknown = kerr.UnknownTopicID.Code
		if it := c.image.Topics.ByID(id); it != nil {
			name, unknown = it.Name, kerr.UnknownTopicOrPartition.Code
		}
	} else if it := c.image.Topics.ByName(name); it != nil {
		id = it.ID
	}
	return name, id, unknown
}

// lastNamed maps partition numbers to where a request names them last: Kafka collects it in a map, so that the
// last one counts. It is nil, which costs nothing, where no number can be named twice.
type lastNamed map[int32]int

func newLastNamed(ps []kmsg.ProduceRequestTopicPartition) lastNamed {
	if len(ps) < 2 {
		return nil
	}
	last := make(lastNamed, len(ps))
	for i := range ps {
		last[ps[i].Partition] = i
	}
	return last
}

// counts reports whether the partition named at i is not named again further on.
func (l lastNamed) counts(partition int32, i int) bool { return l == nil || l[partition] == i }

// open finds the partition and the batch.
func (c *produceCall) open(b *produced, records []byte, unknown int16) (fault *batchFault) {
	if b.part, b.err = c.h.hosted(c.image, b.id, b.out.Partition); errors.Is(b.err, replica.ErrUnknownPartition) {
		return &batchFault{code: unknown}
	}
	switch b.Sole, fault = soleBatch(records, c.r.Version); {
	case fault != nil:
		return fault
	case c.req.Acks < -1 || c.req.Acks > 1:
		return &batchFault{code: kerr.InvalidRequiredAcks.Code}
	case c.h.deps.ReadOnly:
		e := controller.ReadOnly()
		return &batchFault{e.Code.Code, e.Message}
	case layout.InternalTopic(b.topic) && c.r.ClientID != adminClientID:
		return &batchFault{code: kerr.InvalidTopicException.Code}
	}
	return nil
}

// write gives a batch its place in the log.
func (c *produceCall) write(b *produced) {
	o := storage.AppendOptions{Origin: storage.Client}
	if b.err == nil {
		b.err = c.txn.refused
	}
	if b.err == nil && b.Header.IsTransactional() {
		o.VerificationGuard, b.err = c.guard(partitionKey{b.id, b.out.Partition})
	}
	if b.err == nil && c.req.Acks == -1 {
		b.err = b.part.CheckInSync()
	}
	if b.err == nil {
		b.epoch = b.part.LeaderEpoch()
		b.info, b.err = b.part.Write(&b.Incoming, o)
	}
}

// settle reports whether it had to wait for the disk.
func (b *produced) settle() (waited bool) {
	if b.err == nil {
		waited, b.err = b.part.Settle(b.info)
	}
	return waited
}

// answer answers for a batch once it may be acknowledged.
func (c *produceCall) answer(resp *produceAnswer, b *produced, wait replica.Waiter) {
	if b.err == nil && c.req.Acks == -1 {
		b.err = b.part.AwaitCommit(b.epoch, b.info.LastOffset, wait)
	}
	if b.err == nil {
		b.out.BaseOffset, b.out.LogAppendTime, b.out.LogStartOffset = int64(b.info.FirstOffset), b.info.LogAppendTimeMs, int64(b.info.LogStartOffset)
		return
	}
	c.refuse(b, produceCode(b.err), b.err.Error())
	c.fail(b.out, b.part, b.err)
	if errors.Is(b.err, replica.ErrNotLeader) {
		leader, epoch := presentLeader(c.image, b.part, b.id, b.out.Partition)
		b.out.CurrentLeader.LeaderID, b.out.CurrentLeader.LeaderEpoch = leader, int32(epoch)
		c.leaderHint(&resp.ProduceResponse, b.out)
	}
}

// batchFault is what is wrong with the shape of a partition's records.
type batchFault struct {
	code int16
	text string
}

// soleBatch is record.ParseSole with the rules of a version of Produce, in Kafka's order. Null records, which Kafka never
// answers, are refused.
func soleBatch(records []byte, version int16) (record.Sole, *batchFault) {
	s, err := record.ParseSole(records)
	switch {
	case s.Batch != nil && s.Header.Magic != 2:
		return s, &batchFault{code: kerr.InvalidRecord.Code}
	case version < produceZstd && s.Header.Codec() == record.Zstd:
		return s, &batchFault{code: kerr.UnsupportedCompressionType.Code}
	case version < produceZstd && s.Header.Codec() > record.Zstd:
		return s, &batchFault{code: kerr.UnknownServerError.Code}
	case err == nil:
		return s, nil
	case errors.Is(err, record.ErrInvalidRecord):
		return s, &batchFault{code: kerr.InvalidRecord.Code}
	}
	return s, &batchFault{kerr.CorruptMessage.Code, err.Error()}
}
