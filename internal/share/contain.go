package share

import (
	"fmt"
	"runtime/debug"

	"github.com/twmb/franz-go/pkg/kerr"
)

// contain runs work that no request's goroutine does. A panic fences this share partition and ends nothing else: the next
// fetch reads its state anew. f must release p.mu by defer.
func (p *partition) contain(f func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			p.m.o.Logger.Error("bug: a share partition failed and is read anew", "group", p.key.Group, "partition", p.leader.TopicPartition(),
				"panic", fmt.Sprint(v), "stack", string(debug.Stack()))
			p.fence()
			err = kerr.UnknownServerError
		}
	}()
	return f()
}

// alone is contain for work whose outcome nobody waits for.
func (p *partition) alone(f func()) {
	_ = p.contain(func() error { f(); return nil })
}
