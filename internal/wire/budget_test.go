package wire

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// onPipes serves connections in memory until the test ends.
func onPipes(t *testing.T, o Options) func() *client {
	s, l := NewServer(o), newPipeListener()
	go func() { _ = s.Serve(l, testListener) }()
	t.Cleanup(func() { _ = s.Shutdown(context.Background()) })
	return func() *client {
		c := &client{t, l.dial()}
		t.Cleanup(func() { c.Close() })
		return c
	}
}

func produceOf(records []byte) *kmsg.ProduceRequest {
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: records}}
	return &kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{{Partitions: partitions}}}
}

func TestLargeRequestsShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var inside atomic.Int32
		goOn := make(chan struct{})
		dial := onPipes(t, Options{Limits: Limits{MaxRequestBytes: 200_000, QueuedBytes: 250_000}, Handler: handlerFunc(func(ctx context.Context, r *Request) Reply {
			if r.Key == produceKey {
				inside.Add(1)
				<-goOn
			}
			return plain(ctx, r)
		})})
		var clients sync.WaitGroup
		for range 10 {
			clients.Go(func() { dial().ask(produceOf(make([]byte, 100_000)), 9, 1) })
		}
		synctest.Wait()
		dial().ask(kmsg.NewPtrHeartbeatRequest(), 0, 1)
		if inside.Load() != 2 {
			t.Errorf("%d large requests were read, want 2", inside.Load())
		}
		close(goOn)
		clients.Wait()
	})
}

func TestAClientThatDoesNotReadDoesNotHoldUpTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, l := NewServer(Options{Handler: handlerFunc(plain)}), newPipeListener()
		go func() { _ = s.Serve(l, testListener) }()
		c := &client{t, l.dial()}
		defer c.Close()
		c.write(encode(kmsg.NewPtrHeartbeatRequest(), 0, 1))
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 2*lastWrite)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Error(err)
		}
	})
}
