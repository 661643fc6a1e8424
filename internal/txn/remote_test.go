package txn

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/record"
)

// neighbour is another broker, which leads the topics in leads and fails its first requests.
type neighbour struct {
	*host
	leads    string
	failures atomic.Int32
}

func (n *neighbour) Leader(tp record.TopicPartition) (int32, bool) { return 2, tp.Topic != n.leads }

func (n *neighbour) Ask(ctx context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	if n.failures.Add(-1) >= 0 {
		return nil, io.EOF
	}
	req.SetVersion(req.MaxVersion())
	if add, ok := req.(*kmsg.AddPartitionsToTxnRequest); ok {
		return n.AddPartitions(ctx, add), nil
	}
	return n.WriteMarkers(req.(*kmsg.WriteTxnMarkersRequest), groupsCode), nil
}

func TestATransactionAcrossBrokers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		coordinator, leader := &neighbour{host: newHost(t), leads: TransactionsTopic}, &neighbour{host: newHost(t), leads: "far"}
		defer coordinator.Close()
		defer leader.Close()
		coordinator.o.Brokers, leader.o.Brokers = leader, coordinator
		all := []record.TopicPartition{{Topic: "near"}, {Topic: "far"}, {Topic: "far", Partition: 1}}
		p := coordinator.open("x", all[0])

		coordinator.failures.Store(1)
		for i, want := range []int16{kerr.CoordinatorNotAvailable.Code, kerr.TransactionAbortable.Code, 0, 0} {
			v := Verification{TransactionalID: "x", ProducerID: p.id, ProducerEpoch: p.epoch, Partitions: all[1:], Add: i == 2}
			if got := leader.Verify(t.Context(), v); !slices.Equal(got, []int16{want, want}) {
				t.Errorf("verification %d: %v, want %d", i, got, want)
			}
		}

		leader.failures.Store(3)
		leader.answer(all[2], errNotHosted)
		coordinator.end("x", p, true)
		for _, want := range []string{"PrepareCommit [1 0 0] [0 1 0]", "CompleteCommit [1 0 0] [0 1 1]"} {
			time.Sleep(time.Second)
			if got := fmt.Sprintf("%s %v %v", coordinator.state("x"), coordinator.markers(all...), leader.markers(all...)); got != want {
				t.Errorf("%s, want %s", got, want)
			}
			leader.answer(all[2], nil)
		}
	})
}

// A second try could complete the producer's next transaction, which has no markers yet.
func TestAnEndThatWaitsForFollowersIsNotWrittenAgain(t *testing.T) {
	w := newWorld(t)
	w.end("x", w.ready("x", 0), true, false)
	timers := w.timers()
	w.fail, w.unsure = coord.ErrUncommitted, true
	if w.markers(); w.timers() != timers || w.state("x").state != CompleteCommit {
		t.Errorf("%d more timers, %v", w.timers()-timers, w.state("x").state)
	}
}
