package wire

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// pipeline sends n requests without waiting: Produce with bytes that tell its number, and now and then another.
func pipeline(c *client, n int, size func() int) []kmsg.Request {
	var all []byte
	requests := make([]kmsg.Request, n)
	for i := range requests {
		if requests[i] = produceOf(bytes.Repeat([]byte{byte(i)}, size())); i%50 == 49 {
			requests[i] = kmsg.NewPtrHeartbeatRequest()
		}
		all = append(all, encode(requests[i], requests[i].GetVersion(), int32(i))...)
	}
	go func() { _, _ = c.Write(all) }()
	return requests
}

// WIRE-1, WIRE-2 and WIRE-4, however long the steps of each request take.
func TestOverlappingRequestsKeepTheirOrderAndTheirBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		next, overlapped := int32(0), 0
		c := onPipes(t, Options{Handler: handlerFunc(func(_ context.Context, r *Request) Reply {
			time.Sleep(time.Duration(r.CorrelationID*7%5) * time.Millisecond)
			r.AwaitTurn()
			if next++; r.CorrelationID != next-1 {
				t.Errorf("request %d has turn %d", r.CorrelationID, next-1)
			}
			if r.Overlaps() {
				overlapped++
			}
			if r.CorrelationID%31 == 30 {
				panic("in its turn")
			}
			r.PassTurn()
			time.Sleep(time.Duration(r.CorrelationID*5%7) * time.Millisecond)
			if p, ok := r.Body.(*kmsg.ProduceRequest); ok {
				if b := p.Topics[0].Partitions[0].Records; bytes.Count(b, []byte{byte(r.CorrelationID)}) != len(b) {
					t.Errorf("the bytes of request %d have changed", r.CorrelationID)
				}
			}
			return Reply{Body: r.Body.ResponseKind(), Slow: true}
		})})()
		random := rand.New(rand.NewPCG(1, 1))
		for i, req := range pipeline(c, 500, func() int { return random.IntN(2 << random.IntN(18)) }) {
			c.answer(req, int32(i))
		}
		if overlapped < 400 {
			t.Errorf("only %d requests overlapped", overlapped)
		}
	})
}

func TestAPipeliningProducerSharesItsWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waited time.Duration
		c := onPipes(t, Options{Observe: func(o Observation) { waited += o.Waited }, Handler: handlerFunc(func(ctx context.Context, r *Request) Reply {
			r.PassTurn()
			r.Wait(ctx, nil, time.Second)
			return Reply{Body: r.Body.ResponseKind(), Slow: true, Close: r.CorrelationID == 11}
		})})()
		start := time.Now()
		for i, req := range pipeline(c, 14, func() int { return 10 })[:11] {
			c.answer(req, int32(i))
		}
		synctest.Wait()
		if took := time.Since(start); took != 3*time.Second || waited != 11*time.Second { // one alone, then five at a time
			t.Errorf("eleven round trips took %v, and were observed as %v", took, waited)
		}
		if !c.closed() {
			t.Error("the connection outlives the request that ends it")
		}
	})
}

// Requests just below the size of a buffer must not be read, and answered, one by one.
func TestPipelinedSmallBatchesShareWrites(t *testing.T) {
	for _, size := range []int{900, 15 << 10} {
		synctest.Test(t, func(t *testing.T) {
			c := onPipes(t, Options{Handler: handlerFunc(plain)})()
			const requests = 48
			pipeline(c, requests, func() int { return size })
			writes, b := 0, make([]byte, 16<<10)
			for answered := 0; answered < requests; writes++ {
				n, err := c.Read(b) // one Write of the pipe is one Read
				if err != nil {
					t.Fatal(err)
				}
				answered += n / (sizeBytes + int(binary.BigEndian.Uint32(b)))
			}
			if writes > requests/3 {
				t.Errorf("%d requests of %d bytes were answered in %d writes", requests, size, writes)
			}
		})
	}
}
