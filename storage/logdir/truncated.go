package logdir

import (
	"fmt"

	"github.com/samsalog/samsa/record"
)

// Truncated must be called between the truncation of a log and its next append. Checkpoints and an unfinished copy in another
// directory still tell of the records that were cut, and would vouch for those that take their offsets. After an
// error for lack of room it is to be called again.
func (m *Manager) Truncated(tp record.TopicPartition) error {
	m.changes.Lock()
	defer m.changes.Unlock()
	if m.closed {
		return ErrClosed
	}
	m.mu.RLock()
	e, mv := m.logs[tp], m.moves[tp]
	m.mu.RUnlock()
	if e == nil {
		return fmt.Errorf("%w: %v", ErrNotFound, tp)
	}
	for kind := range checkpointKinds {
		if now, _ := checkpointValue(kind, e.log); e.dir.saved(kind, tp) > now {
			if err := m.save(e.dir, kind); err != nil {
				m.failDir(e.dir, err)
				return err
			}
		}
	}
	if mv == nil {
		return nil
	}
	if err := m.giveUpMove(mv); err != nil {
		return err
	}
	to, err := m.createFuture(mv.to.dir, e.log)
	if err == nil {
		m.startMove(e, to)
	}
	return err
}
