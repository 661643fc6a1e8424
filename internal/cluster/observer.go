package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

// Onlooker is the node id of an Observer that is no node: the quorum does not list it.
const Onlooker = -1

const (
	// retryPause lies between two tries at a controller.
	retryPause = 50 * time.Millisecond
	// tellEvery is how often a lasting trouble is logged.
	tellEvery = 10 * time.Second
)

var errReplaced = errors.New("another controller is active now")

// ObserverOptions are all required.
type ObserverOptions struct {
	Metadata *metadata.Follower
	NodeID   int32
	// Controllers are addresses at which to ask for the active one.
	Controllers []string
	Dialer      func() (*peer.Dialer, error)
	// Timeout is how long a controller may be silent before the others are asked; MaxBytes bounds a fetch.
	Timeout  time.Duration
	MaxBytes int32
	// Failed hears of what ends the following for good.
	Failed func(error)
	Logger *slog.Logger
}

// Observer follows the metadata log.
type Observer struct {
	o       ObserverOptions
	life    context.Context
	end     context.CancelCauseFunc
	running sync.WaitGroup

	active   latest[*tenure]
	progress latest[Progress]
	// versions are those of the active controller's APIs.
	versions atomic.Pointer[map[int16]int16]

	// What follows belongs to the goroutine.
	line peer.Line
	now  Progress
	told time.Time
}

// Progress is what an Observer knows of the quorum.
type Progress struct {
	// Controller is the id of the one that answered last, at Heard; -1 before any did.
	Controller    int32
	Heard         time.Time
	HighWatermark record.Offset
	// CaughtUp stays true from the first time that all committed records were folded.
	CaughtUp bool
	// Trouble is why the last fetch failed; nil if it did not.
	Trouble error
}

// Observe begins to follow.
func Observe(o ObserverOptions) *Observer {
	ob := &Observer{o: o, line: peer.Line{Dialer: o.Dialer}, now: Progress{Controller: -1}}
	ob.life, ob.end = context.WithCancelCause(context.Background())
	ob.progress.set(ob.now)
	ob.running.Go(func() {
		defer ob.line.Close()
		if err := ob.follow(); ob.life.Err() == nil {
			err = fmt.Errorf("the cluster's metadata cannot be followed: %w", err)
			ob.end(err)
			o.Failed(err)
		}
	})
	return ob
}

// Close stops following, and ends all requests to controllers and brokers.
func (ob *Observer) Close() {
	ob.end(nil)
	ob.running.Wait()
}

// Done is closed when the following has ended.
func (ob *Observer) Done() <-chan struct{} { return ob.life.Done() }

// Progress tells how the following goes.
func (ob *Observer) Progress() Progress {
	p, _ := ob.progress.get()
	return p
}

// CatchUp returns when the image has all that was committed at some moment since Observe.
func (ob *Observer) CatchUp(ctx context.Context) error {
	return ob.Await(ctx, func(*metadata.Image) bool { return true })
}

// Await returns when the Observer has caught up and the image is good.
func (ob *Observer) Await(ctx context.Context, good func(*metadata.Image) bool) error {
	ctx, cancel := within(ctx, ob.life)
	defer cancel()
	p, err := ob.progress.await(ctx, func(p Progress) bool { return p.CaughtUp && good(ob.o.Metadata.Image()) })
	if errors.Is(err, context.DeadlineExceeded) && p.Trouble != nil {
		return fmt.Errorf("no active controller was found at %s: %s", strings.Join(ob.o.Controllers, ", "), p.Trouble.Error()) // as text: hints for clients do not fit
	}
	return err
}

// Newest is the newest version of an API that the active controller serves, -1 if it serves none.
func (ob *Observer) Newest(key int16) int16 {
	if versions := ob.versions.Load(); versions != nil {
		if v, ok := (*versions)[key]; ok {
			return v
		}
	}
	return -1
}

// elsewhere is a fetch that may succeed with another controller: the one at address, if that is known.
type elsewhere struct {
	error
	address string
}

// follow returns the first error that asking again does not mend.
func (ob *Observer) follow() error {
	address, pointed := ob.o.Controllers[0], false
	for turn := 0; ob.life.Err() == nil; {
		err := ob.fetch(address)
		away, ok := errors.AsType[elsewhere](err)
		switch {
		case err == nil:
			ob.now.Trouble, pointed = nil, false
		case ok && away.address != "" && !pointed:
			address, pointed = away.address, true
		case ok || vfs.IsExhausted(err) || errors.Is(err, storage.ErrShortage) || errors.Is(err, record.ErrCorruptBatch):
			ob.troubled(cmp.Or(away.error, err))
			turn++
			address, pointed = ob.o.Controllers[turn%len(ob.o.Controllers)], false
			sleep.For(ob.life, retryPause)
		default:
			return err
		}
		ob.progress.set(ob.now)
	}
	return nil
}

func (ob *Observer) troubled(err error) {
	if ob.now.Trouble = err; time.Since(ob.told) > tellEvery && ob.life.Err() == nil {
		ob.told = time.Now()
		ob.o.Logger.Warn("looking for the active controller", "err", err)
	}
}

// found takes the controller that has answered a fetch for the active one.
func (ob *Observer) found(address string, id, epoch int32) {
	ob.now.Controller, ob.now.Heard = id, time.Now()
	old, _ := ob.active.get()
	if old != nil && old.address == address && old.epoch == int64(epoch) {
		return
	}
	ob.versions.Store(new(ob.line.Versions()))
	ob.active.set(newTenure(ob.life, address, int64(epoch)))
	if old != nil {
		old.end(errReplaced)
	}
	ob.o.Logger.Info("following the active controller", "controller", id, "epoch", epoch, "address", address)
}

// askController asks until the active controller answers or ctx ends. code is the error of the whole response.
func askController[R kmsg.Response](ctx context.Context, ob *Observer, w way, req kmsg.Request, code func(R) int16) (none R, _ error) {
	ctx, cancel := within(ctx, ob.life)
	defer cancel()
	for {
		t, err := ob.active.await(ctx, func(t *tenure) bool { return t != nil })
		if err != nil {
			return none, err
		}
		resp, err := t.ask(ctx, w, req)
		if err == nil {
			if err = kerr.ErrorForCode(code(resp.(R))); !errors.Is(err, kerr.NotController) {
				return resp.(R), err
			}
		}
		if errors.Is(err, peer.ErrNotServed) || !sleep.For(ctx, retryPause) {
			return none, err
		}
	}
}
