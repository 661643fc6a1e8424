package coord

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

// Brokers is how a coordinator reaches the other brokers of a cluster.
type Brokers interface {
	// Leader is the broker that leads a partition, -1 if none does, and whether that is this one.
	Leader(tp record.TopicPartition) (id int32, here bool)
	// Ask asks once.
	Ask(ctx context.Context, id int32, req kmsg.Request) (kmsg.Response, error)
}

// mostAtOnce bounds the goroutines of one Together.
const mostAtOnce = 256

// Together calls f for 0 to n-1, many at a time: for jobs that each wait for other brokers. A panic comes out in the
// caller, who knows how to contain it.
func Together(n int, f func(i int)) {
	var next atomic.Int64
	var bug atomic.Pointer[string]
	work := func() {
		defer func() {
			if p := recover(); p != nil {
				bug.Store(new(fmt.Sprintf("%v\n%s", p, debug.Stack())))
			}
		}()
		for i := int(next.Add(1)); i <= n; i = int(next.Add(1)) {
			f(i - 1)
		}
	}
	var others sync.WaitGroup
	for range min(n, mostAtOnce) - 1 {
		others.Go(work)
	}
	work()
	if others.Wait(); bug.Load() != nil {
		panic(*bug.Load())
	}
}
