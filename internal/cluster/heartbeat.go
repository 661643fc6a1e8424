package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
)

// Prompt sends the next heartbeat now.
func (m *Member) Prompt() {
	select {
	case m.prompt <- struct{}{}:
	default:
	}
}

// Publish implements metadata.Publisher. A broker that leaves waits until the others have reported that they know, and one that
// was fenced by mistake is let back in by its next heartbeat.
func (m *Member) Publish(d *metadata.Delta, _ *metadata.Image) {
	if d.Brokers || len(d.ChangedConfigs) > 0 {
		m.Prompt()
	}
}

func (m *Member) beat() {
	line := peer.Line{Dialer: m.o.Dialer}
	defer line.Close()
	tick := time.NewTicker(m.settings.HeartbeatInterval)
	defer tick.Stop()
	for failing := false; ; {
		err := m.heartbeat(&line)
		if s, _ := m.standing.get(); s.mayStop || m.life.Err() != nil {
			return
		}
		if fatal := m.hopeless(err); fatal != nil {
			m.end(fatal)
			m.o.Failed(fatal)
			return
		}
		if err != nil && !failing {
			m.o.Logger.Warn("heartbeats do not reach the controller; the broker goes on serving until it hears that it is fenced", "err", err)
		}
		failing = err != nil
		select {
		case <-tick.C:
		case <-m.prompt:
		case <-m.life.Done():
			return
		}
	}
}

func (m *Member) heartbeat(line *peer.Line) error {
	ctx, cancel := context.WithTimeout(m.life, m.settings.SessionTimeout/2)
	defer cancel()
	offline, cordoned := m.settings.Directories()
	req := &kmsg.BrokerHeartbeatRequest{
		BrokerID: m.o.NodeID, BrokerEpoch: m.epoch, CurrentMetadataOffset: int64(m.o.Metadata.Image().Offset),
		WantFence: !m.serving.Load(), WantShutdown: m.leaving.Load(), OfflineLogDirs: onWire(offline), CordonedLogDirs: onWire(cordoned),
	}
	resp, err := askController(ctx, m.Observer, line, req, func(r *kmsg.BrokerHeartbeatResponse) int16 { return r.ErrorCode })
	if err == nil {
		m.standing.set(standing{at: time.Now(), mayStop: resp.ShouldShutdown, offline: len(offline)})
	}
	return err
}

// hopeless tells why the broker must stop after a heartbeat that ended with err; nil if it need not.
func (m *Member) hopeless(err error) error {
	if errors.Is(err, kerr.StaleBrokerEpoch) || errors.Is(err, kerr.BrokerIDNotRegistered) {
		return fmt.Errorf("broker %d was unregistered, or another process has registered with its id: %w", m.o.NodeID, err)
	}
	offline, _ := m.settings.Directories()
	if s, _ := m.standing.get(); err != nil && len(offline) > s.offline && time.Since(s.at) > m.settings.DirFailureTimeout {
		return fmt.Errorf("a log directory has failed, and the controller cannot be told: %w", err)
	}
	return nil
}
