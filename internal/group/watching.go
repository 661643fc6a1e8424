package group

import (
	"time"

	"github.com/samsalog/samsa/internal/coord"
)

// clocks remove a member of a group with epochs, of type M: session when it was silent, rebalance when it does not give up
// in time what it must. A member of the classic protocol in a consumer group has join and sync instead of the second: when
// it does not send these in time.
type clocks[M any] struct {
	session, rebalance, join, sync *coord.Timer
	// asked is the member as it was when rebalance was started: whoever is asked for more gets the time again.
	asked M
}

func (c *clocks[M]) stop() {
	for _, x := range []*coord.Timer{c.session, c.rebalance, c.join, c.sync} {
		x.Stop()
	}
}

// clocksOf are those of a member, stopped ones if it has none yet.
func clocksOf[M any](of map[string]*clocks[M], member string) *clocks[M] {
	c := of[member]
	if c == nil {
		c = &clocks[M]{}
		of[member] = c
	}
	return c
}

// wind starts a timer; one that runs begins again.
func (m *machine) wind(at **coord.Timer, d time.Duration, f func() coord.Result) {
	if *at != nil {
		(*at).Reset(d)
		return
	}
	*at = m.timers.AfterFunc(d, f)
}
