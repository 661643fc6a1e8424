package share

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/share/window"
)

func TestAPanicCostsOneSharePartitionItsLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.produce(0, 2)
		n.want(n.fetch("a", 2, 0), acquired(0, 1, 1))
		n.persister.states[n.key(0)].records = nil // the next write panics
		o := n.m.Acknowledge(n.key(0), "a", []window.Ack{{Span: window.Span{First: 1, Last: 1}, Types: []int8{int8(window.Accept)}}})
		if <-o.Done(); !errors.Is(o.Err(), kerr.UnknownServerError) {
			t.Fatal(o.Err())
		}
		n.want(n.fetch("b", 2, 0), acquired(0, 1, 1))
	})
}
