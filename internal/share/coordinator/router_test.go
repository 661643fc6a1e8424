package coordinator

import (
	"context"
	"encoding/json"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
	"github.com/samsalog/samsa/record"
)

// neighbour is a broker that leads partition 1 of the state topic, and fails its first requests.
type neighbour struct {
	*Service
	failures atomic.Int32
}

func (n *neighbour) Leader(tp record.TopicPartition) (int32, bool) { return 2, tp.Partition == 0 }

func (n *neighbour) Ask(ctx context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	if n.failures.Add(-1) >= 0 {
		return nil, io.EOF
	}
	return n.InitializeState(ctx, req.(*kmsg.InitializeShareGroupStateRequest)), nil
}

func TestEachPartitionGoesToItsCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, logsHere := serve(t, DefaultSettings())
		defer here.Close()
		there, logsThere := serve(t, DefaultSettings())
		defer there.Close()
		n := &neighbour{Service: there}
		for _, c := range []struct{ failures, refused int32 }{{1000, 1}, {3, 0}} {
			n.failures.Store(c.failures)
			for _, p := range (Router{here, n}).InitializeState(t.Context(), beginning("g", 0, 1)).Topics[0].Partitions {
				if p.ErrorCode != 0 {
					c.refused--
				}
			}
			if c.refused != 0 {
				t.Errorf("%+v", c)
			}
		}
		if logsHere[0].LogEndOffset() == 0 || logsHere[1].LogEndOffset() != 0 || logsThere[0].LogEndOffset() != 0 || logsThere[1].LogEndOffset() != 1 {
			t.Error("a state is with the wrong coordinator")
		}
	})
}

// The Router finds fields by name, which the compiler does not check.
func TestAllFiveAPIsHaveTheShape(t *testing.T) {
	for key := kmsg.InitializeShareGroupState; key <= kmsg.ReadShareGroupStateSummary; key++ {
		req := key.Request()
		if err := json.Unmarshal([]byte(`{"GroupID":"g","Topics":[{"Partitions":[{"Partition":4},{"Partition":5}]},{},{"Partitions":[{"Partition":6}]}]}`), req); err != nil {
			t.Fatal(err)
		}
		resp, singles := req.ResponseKind(), split(req)
		wire.Blame(resp, req, 1, nil)
		if last := split(singles[2].req); len(partitionsOf(resp)) != 3 || len(last) != 1 || last[0].key != (Key{Group: "g", Partition: 6}) {
			t.Errorf("%s: %+v, %+v", key.Name(), last, resp)
		}
	}
}
