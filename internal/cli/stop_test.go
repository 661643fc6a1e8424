package cli

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// stuck is an output that asks the command to stop at the first write, and takes no more before it is released.
type stuck struct {
	once    sync.Once
	stop    func()
	release chan struct{}
}

func (s *stuck) Write(b []byte) (int, error) {
	s.once.Do(s.stop)
	<-s.release
	return len(b), nil
}

// A command that holds nothing ends at the first signal, whatever it is doing, with the status that shells expect.
func TestSignalEndsWhatHoldsNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		signal syscall.Signal
		status int
	}{{syscall.SIGINT, 130}, {syscall.SIGTERM, 143}} {
		ctx, cancel := context.WithCancelCause(t.Context())
		out := &stuck{stop: func() { cancel(Stopped{c.signal}) }, release: make(chan struct{})}
		var stderr bytes.Buffer
		if got := Main(ctx, []string{"dump", "--help"}, strings.NewReader(""), out, &stderr); got != c.status || stderr.Len() > 0 {
			t.Errorf("%s: status %d, %q", c.signal, got, stderr.String())
		}
		close(out.release)
	}
}

// What holds something is waited for, and may say how it ended; what was cut off cannot begin to hold anything.
func TestHold(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	failure := errors.New("half done")
	got := stoppable(ctx, func(ctx context.Context) error {
		if err := hold(ctx); err != nil {
			return err
		}
		cancel(Stopped{os.Interrupt})
		<-ctx.Done()
		return failure
	})
	if got != failure {
		t.Errorf("%v", got)
	}
	released, late := make(chan struct{}), make(chan error)
	got = stoppable(ctx, func(ctx context.Context) error {
		<-released
		late <- hold(ctx)
		return nil
	})
	close(released)
	if want := (Stopped{os.Interrupt}); got != want || <-late != want {
		t.Errorf("%v", got)
	}
}
