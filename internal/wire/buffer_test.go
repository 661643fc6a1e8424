package wire

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// WIRE-3: however many producers of large batches stay connected, and however often each of them sends, they keep no more
// than the budget of all.
func TestQuietProducersShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPipeListener()
		s := NewServer(Options{Handler: handlerFunc(plain)})
		go func() { _ = s.Serve(l, testListener) }()
		large := kmsg.NewPtrProduceRequest()
		topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
		p.Records = make([]byte, 900<<10)
		topic.Partitions = append(topic.Partitions, p)
		large.Topics = append(large.Topics, topic)
		frame := encode(large, 9, 1)
		var all []*client
		for range 100 {
			all = append(all, &client{t, l.dial()})
		}
		for range 2 {
			for _, c := range all {
				c.write(frame)
				c.answer(large, 1)
			}
		}
		synctest.Wait()
		if kept, most := s.pools.lent.Load(), int64(keptBytes+classes[4]+len(all)*(classes[0]+keepBytes)); kept > most {
			t.Errorf("%d connections keep %d bytes, more than %d", len(all), kept, most)
		}
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
		if left := s.pools.lent.Load(); left != 0 {
			t.Errorf("%d bytes are still out", left)
		}
	})
}

// Requests above the largest pooled buffer count too.
func TestHugeBuffersCount(t *testing.T) {
	var p buffers
	b := p.get(100 << 20)
	if p.lent.Load() != 100<<20 {
		t.Errorf("%d bytes are out", p.lent.Load())
	}
	p.settle()
	if p.most.Load() == 0 {
		t.Error("settled while they are")
	}
	p.put(b)
	p.settle()
	if p.lent.Load() != 0 || p.most.Load() != 0 {
		t.Errorf("%d bytes are out, %d were", p.lent.Load(), p.most.Load())
	}
}
