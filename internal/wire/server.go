package wire

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// Server serves the Kafka protocol on any number of listeners.
type Server struct {
	o       Options
	schemas schemas
	pools   buffers
	stats   stats
	peers   complaints

	strangers strangers
	// noKernelTLS is set once the kernel has said that it has none.
	noKernelTLS atomic.Bool
	// room is told when a connection that waits to be admitted may have its turn; its lock is mu.
	room sync.Cond
	// queued is the budget of Limits.QueuedBytes; nil without one.
	queued *semaphore.Weighted
	// base ends when the server stops: it is the parent of every connection's context.
	base context.Context
	stop context.CancelFunc
	// conns counts the goroutines of open connections.
	conns sync.WaitGroup
	mu    struct {
		sync.Mutex
		listeners map[net.Listener]struct{}
		open      map[*conn]struct{}
		admission Admission
		// perIP and perListener count those that are open, held those that are about to be turned away.
		perIP, perListener map[string]int
		held               int
		atListener         arrivals[string]
		fromAddress        arrivals[netip.Addr]
		stopping           bool
	}
}

// ErrServerClosed is what Serve returns on a server that was shut down before.
var ErrServerClosed = errors.New("server is shut down")

// NewServer returns a server without listeners.
func NewServer(o Options) *Server {
	o.Limits = o.Limits.withDefaults()
	o.Send = o.Send.withDefaults()
	s := &Server{o: o, schemas: loadSchemas()}
	s.peers.log = o.Logger
	s.base, s.stop = context.WithCancel(context.Background())
	s.room.L = &s.mu
	if n := o.Limits.QueuedBytes; n > 0 {
		s.queued = semaphore.NewWeighted(max(n, int64(o.Limits.MaxRequestBytes)+sizeBytes))
	}
	s.mu.listeners = make(map[net.Listener]struct{})
	s.mu.open = make(map[*conn]struct{})
	s.mu.perIP, s.mu.perListener = make(map[string]int), make(map[string]int)
	return s
}

// Serve accepts connections from l, which it takes over, until Shutdown (then it returns nil) or until l is closed
// by somebody else (then it returns that error). Errors of accepting that may pass, such as having no descriptor
// left, are waited out.
func (s *Server) Serve(l net.Listener, info *Listener) error {
	if !s.addListener(l) {
		l.Close()
		return ErrServerClosed
	}
	defer s.dropListener(l)
	defer l.Close()
	var pause backoff
	for {
		nc, err := l.Accept()
		if err == nil {
			pause = 0
			s.admit(newConn(s, nc, info))
			continue
		}
		if s.base.Err() != nil {
			return nil
		}
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		wait := pause.next()
		s.peers.about(info.Name, "accept", "cannot accept connections, trying again", "listener", info.Name, "error", err, "pause", wait)
		waitFor(s.base, nil, wait)
	}
}

// backoff doubles from 5 ms to 1 s.
type backoff time.Duration

func (b *backoff) next() time.Duration {
	*b = min(max(2**b, backoff(5*time.Millisecond)), backoff(time.Second))
	return time.Duration(*b)
}

func (s *Server) addListener(l net.Listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.stopping {
		return false
	}
	s.mu.listeners[l] = struct{}{}
	return true
}

func (s *Server) dropListener(l net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.listeners, l)
}

// Stopping is closed when Shutdown begins.
func (s *Server) Stopping() <-chan struct{} { return s.base.Done() }

// Shutdown stops accepting, ends idle connections, wakes parked requests, lets every request that is being handled
// be answered and then ends its connection. When ctx ends first, the rest is cut off and ctx's error returned; the
// handlers are waited for in any case.
func (s *Server) Shutdown(ctx context.Context) error {
	s.mu.Lock()
	s.mu.stopping = true
	s.stop()
	s.room.Broadcast()
	for l := range s.mu.listeners {
		l.Close()
	}
	for c := range s.mu.open {
		c.wake()
	}
	s.mu.Unlock()

	done := make(chan struct{})
	go func() {
		s.conns.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	s.mu.Lock()
	for c := range s.mu.open {
		_ = c.raw.Close()
	}
	s.mu.Unlock()
	<-done
	return ctx.Err()
}
