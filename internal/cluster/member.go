package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/peer"
	"github.com/samsalog/samsa/internal/sleep"
	"github.com/samsalog/samsa/record"
)

// MemberOptions are all required.
type MemberOptions struct {
	// Self is what the broker registers as, PreviousEpoch its epoch at the last stop if that was a clean one, else -1.
	Self          metadata.Broker
	PreviousEpoch int64
	// Directories tells which have failed since, and which are to get no new partitions.
	Directories func() (offline, cordoned []record.UUID)
	// The settings broker.heartbeat.interval.ms, broker.session.timeout.ms, request.timeout.ms, log.dir.failure.timeout.ms.
	HeartbeatInterval, SessionTimeout, RequestTimeout, DirFailureTimeout time.Duration
}

// Member is a registered broker.
type Member struct {
	*Observer
	settings MemberOptions
	epoch    int64
	// own is for the requests of the replicas, clients for those that clients cause (CLU-2).
	own, clients peer.Pool

	serving, leaving atomic.Bool
	prompt           chan struct{}
	standing         latest[standing]
}

// standing is what the last heartbeat that got through was told.
type standing struct {
	at      time.Time
	mayStop bool
	// offline is how many failed directories the controller knows of.
	offline int
}

// Join registers a broker, which stays fenced until Unfence. It returns when the image has the registration, and with that all
// that was decided about the broker's last life. The Observer is closed with the Member.
func (ob *Observer) Join(ctx context.Context, o MemberOptions) (*Member, error) {
	m := &Member{Observer: ob, settings: o, prompt: make(chan struct{}, 1)}
	m.own.Dialer, m.clients.Dialer = ob.o.Dialer, ob.o.Dialer
	err := m.register(ctx)
	if err == nil {
		ob.o.Metadata.Subscribe(m)
		ob.running.Go(m.beat)
		err = m.awaitSelf(ctx, func(*metadata.Broker) bool { return true })
	}
	if err != nil {
		m.Close()
		return nil, fmt.Errorf("broker %d was not registered: %w", ob.o.NodeID, err)
	}
	return m, nil
}

// Epoch is the broker epoch.
func (m *Member) Epoch() int64 { return m.epoch }

// Close ends the heartbeats and the Observer.
func (m *Member) Close() {
	m.Observer.Close()
	m.own.Close()
	m.clients.Close()
}

func (m *Member) register(ctx context.Context) error {
	for req, told := m.registration(), false; ; told = true {
		resp, err := askController(ctx, m.Observer, &m.own, req, func(r *kmsg.BrokerRegistrationResponse) int16 { return r.ErrorCode })
		if err == nil {
			m.epoch = resp.BrokerEpoch
			m.standing.set(standing{at: time.Now()})
			return nil
		}
		if !errors.Is(err, kerr.DuplicateBrokerRegistration) && !errors.Is(err, kerr.RequestTimedOut) {
			return err
		}
		if !told {
			m.o.Logger.Info("waiting for the session of the last broker with this node.id to end")
		}
		if !sleep.For(ctx, m.settings.HeartbeatInterval/4) {
			return untimed(ctx, errors.New("another broker runs with this node.id"))
		}
	}
}

// untimed is why, unless ctx was cancelled and has not run out.
func untimed(ctx context.Context, why error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return why
}

func (m *Member) registration() *kmsg.BrokerRegistrationRequest {
	self := m.settings.Self
	req := &kmsg.BrokerRegistrationRequest{
		BrokerID: m.o.NodeID, ClusterID: m.o.Metadata.Image().ClusterID, IncarnationID: self.IncarnationID, Rack: self.Rack,
		LogDirs: onWire(self.LogDirs), PreviousBrokerEpoch: m.settings.PreviousEpoch,
	}
	for _, e := range self.Endpoints {
		req.Listeners = append(req.Listeners, kmsg.BrokerRegistrationRequestListener{Name: e.Name, Host: e.Host, Port: e.Port, SecurityProtocol: e.SecurityProtocol})
	}
	for _, f := range self.Features {
		req.Features = append(req.Features, kmsg.BrokerRegistrationRequestFeature{Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	return req
}

func onWire(ids []record.UUID) [][16]byte {
	out := make([][16]byte, len(ids))
	for i, id := range ids {
		out[i] = id
	}
	return out
}

func (m *Member) awaitSelf(ctx context.Context, good func(*metadata.Broker) bool) error {
	return m.Await(ctx, func(i *metadata.Image) bool {
		self := i.Brokers[m.o.NodeID]
		return self != nil && self.Epoch == m.epoch && good(self)
	})
}

// Unfence tells the controller that the broker is ready, and returns when the image says so.
func (m *Member) Unfence(ctx context.Context) error {
	m.serving.Store(true)
	m.Prompt()
	return m.awaitSelf(ctx, func(self *metadata.Broker) bool { return !self.Fenced })
}

// Leave has the controller move the broker's leaderships, and returns when all other brokers know. It gives up when no controller
// has answered for as long as a session lasts.
func (m *Member) Leave(ctx context.Context) error {
	ctx, cancel := within(ctx, m.life)
	defer cancel()
	m.leaving.Store(true)
	for {
		s, changed := m.standing.get()
		switch {
		case s.mayStop:
			return nil
		case time.Since(s.at) > m.settings.SessionTimeout:
			return errors.New("no controller answers")
		}
		select {
		case <-changed:
		case <-time.After(retryPause):
			m.Prompt()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
