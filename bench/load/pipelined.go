package load

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// underWay is how many requests a pipelined client sends unanswered: max.in.flight.requests.per.connection.
const underWay = 5

// packedBatch is a whole batch of the job's records, compressed.
func (j Job) packedBatch() (batch []byte, count int, err error) {
	values := newPayload(j.RecordBytes, j.Text)
	var records []byte
	for ; len(records)+j.RecordBytes <= j.BatchBytes; count++ {
		r := kmsg.Record{OffsetDelta: int32(count), Value: values.next()}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		records = r.AppendTo(records)
	}
	c, err := codec(j.Codec)
	if err != nil {
		return nil, 0, err
	}
	packer, err := kgo.DefaultCompressor(c)
	if err != nil {
		return nil, 0, err
	}
	used := kgo.CodecNone
	if packer != nil {
		records, used = packer.Compress(new(bytes.Buffer), records)
	}
	return encodeBatch(records, count, used), count, nil
}

// pipelined sends one batch, compressed once, again and again without waiting for each answer. A client that compresses takes
// three times the processor time of the broker that unpacks, and would be what is measured.
func (j Job) pipelined(ctx context.Context) (Result, error) {
	batch, count, err := j.packedBatch()
	if err != nil {
		return Result{}, err
	}
	if err := j.warmUp(ctx); err != nil {
		return Result{}, err
	}
	c, err := j.dial(ctx, "tcp", j.Addr)
	if err != nil {
		return Result{}, fmt.Errorf("pipelined: %w", err)
	}
	defer c.Close()
	frame, answers, room := encodeProduce(j.Topic, 0, batch), bufio.NewReader(c), make([]byte, 4<<10)
	batches, start := j.Records/int64(count), time.Now()
	for i := range batches + underWay {
		if i >= underWay {
			err = nextAcknowledgement(answers, room)
		}
		if err == nil && i < batches {
			_, err = c.Write(frame)
		}
		if err != nil {
			return Result{}, fmt.Errorf("pipelined: %w", err)
		}
	}
	records := batches * int64(count)
	return Result{Records: records, Bytes: records * int64(j.RecordBytes), Seconds: time.Since(start).Seconds()}, nil
}

// nextAcknowledgement reads one answer of several that may have come.
func nextAcknowledgement(answers *bufio.Reader, room []byte) error {
	size, err := answers.Peek(4)
	if err != nil {
		return err
	}
	return readAcknowledgement(io.LimitReader(answers, 4+int64(binary.BigEndian.Uint32(size))), room)
}
