package coord

import (
	"fmt"
	"runtime/debug"
	"time"
)

// renewPause is the least time between two new machines of a shard: a bug that comes back at once must not take a processor.
const renewPause = time.Second

// bugs is what a shard knows of its machines' panics (COORD-9).
type bugs struct {
	// spoilt: the present machine has panicked.
	spoilt bool
	// logged is the last panic that was logged.
	logged  string
	renewed time.Time
}

// contain runs code of the machine, and returns ErrBug if it panics.
func (s *shard[M]) contain(f func()) (err error) {
	defer func() {
		p := recover()
		if p == nil {
			return
		}
		err, s.bugs.spoilt = ErrBug, true
		if text := fmt.Sprint(p); text != s.bugs.logged {
			s.bugs.logged = text
			s.o.Logger.Error("bug: a coordinator failed at one operation, and goes on from what its partition holds", "topic", s.o.Topic,
				"partition", s.partition, "panic", text, "stack", string(debug.Stack()))
		}
	}()
	f()
	return nil
}

// try gets a Result from the machine. fail, which may be nil, hears of a panic now or in the Result's completions.
func (s *shard[M]) try(fail func(error), f func() Result) (r Result) {
	if err := s.contain(func() { r = f() }); err != nil && fail != nil {
		fail(err)
	}
	r.fail = fail
	return r
}

// replay applies one record to the machine.
func (s *shard[M]) replay(r Replayed) (err error) {
	if bug := s.contain(func() { err = s.machine.Replay(r) }); bug != nil {
		return bug
	}
	return err
}

// renew puts an empty machine in the place of one that was unloaded after a panic; false if the shard is closed.
func (s *shard[M]) renew() bool {
	if s.stopped() {
		return false
	}
	select {
	case <-s.stop:
		return false
	case <-time.After(time.Until(s.bugs.renewed.Add(renewPause))):
	}
	s.bugs.renewed = time.Now()
	s.machine = s.o.New(s.partition, s.epoch, s.timers)
	return true
}
