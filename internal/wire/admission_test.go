package wire

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/quota"
)

// listeners serves on pipes under some names, and returns a function that connects to one.
func listeners(t *testing.T, a Admission, names ...string) (*Server, func(name string) *client) {
	s, all := NewServer(Options{Handler: handlerFunc(plain)}), map[string]*pipeListener{}
	a.Window = quota.Window{Samples: 11, Size: time.Second}
	s.SetAdmission(a)
	for _, name := range names {
		l := newPipeListener()
		all[name] = l
		go func() { _ = s.Serve(l, &Listener{Name: name}) }()
	}
	t.Cleanup(func() { _ = s.Shutdown(t.Context()) })
	return s, func(name string) *client {
		c := &client{t: t, Conn: all[name].dial()}
		synctest.Wait()
		return c
	}
}

func wantOpen(t *testing.T, s *Server, n int64) {
	t.Helper()
	if synctest.Wait(); s.Stats().Connections != n {
		t.Fatalf("%d connections are served, want %d", s.Stats().Connections, n)
	}
}

func TestLimitsByListenerChangeWhileServing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, dial := listeners(t, Admission{Open: map[string]int{"A": 1, AllListeners: 2}}, "A", "B", "C")
		dial("A")
		dial("A")
		wantOpen(t, s, 1)
		b := dial("B")
		c := dial("C")
		wantOpen(t, s, 2)
		b.Close()
		c.ask(kmsg.NewPtrHeartbeatRequest(), 0, 1)
		s.SetAdmission(Admission{Open: map[string]int{"A": 2}})
		dial("A") // still waits when the server stops
		wantOpen(t, s, 3)
	})
}

func TestTheProtectedListenerTakesThePlaceOfTheQuietest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, dial := listeners(t, Admission{Open: map[string]int{AllListeners: 2}, Protected: "B"}, "A", "B")
		busy, quiet := dial("A"), dial("A")
		time.Sleep(time.Second)
		busy.ask(kmsg.NewPtrHeartbeatRequest(), 0, 1)
		dial("B").ask(kmsg.NewPtrHeartbeatRequest(), 0, 1)
		if wantOpen(t, s, 2); !quiet.closed() {
			t.Error("the quiet connection has stayed")
		}
	})
}

func TestAnAddressMayHaveNoConnectionAtAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, dial := listeners(t, Admission{OpenFrom: map[netip.Addr]int{{}: 0, netip.IPv6Loopback(): 5}}, "A")
		dial("A")
		wantOpen(t, s, 0)
	})
}

func TestRatesOfNewConnections(t *testing.T) {
	for later, a := range map[int64]Admission{11: {PerSecond: map[string]int{AllListeners: 1}}, 10: {PerSecondFrom: map[netip.Addr]int{{}: 1}}} {
		synctest.Test(t, func(t *testing.T) {
			s, dial := listeners(t, a, "A")
			for range 11 {
				dial("A")
			}
			wantOpen(t, s, 10)
			time.Sleep(12 * time.Second)
			wantOpen(t, s, later)
			dial("A")
			wantOpen(t, s, later+1)
		})
	}
}

func TestAThrottledClientIsAnsweredAndThenNotHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gone := false
		c := onPipes(t, Options{Gone: func(*Client) { gone = true }, Handler: handlerFunc(func(_ context.Context, r *Request) Reply {
			return Reply{Body: r.Body.ResponseKind(), Throttle: time.Second, Slow: true}
		})})()
		start := time.Now()
		for i, req := range pipeline(c, 3, func() int { return 10 }) {
			if c.answer(req, int32(i)); time.Since(start) != time.Duration(i)*time.Second {
				t.Errorf("answer %d after %v", i, time.Since(start))
			}
		}
		c.Close()
		time.Sleep(watchAfter)
		if synctest.Wait(); !gone {
			t.Error("the throttle outlasts its client")
		}
	})
}

func TestAThrottleHoldsForWhatAClientLeavesBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		served, start := make(chan time.Duration, 3), time.Now()
		c := onPipes(t, Options{Handler: handlerFunc(func(context.Context, *Request) Reply {
			served <- time.Since(start)
			return Reply{None: true, Throttle: time.Second}
		})})()
		pipeline(c, cap(served), func() int { return 10 })
		synctest.Wait()
		c.Close()
		if got := fmt.Sprint(<-served, <-served, <-served); got != "0s 1s 2s" {
			t.Errorf("served after %s", got)
		}
	})
}
