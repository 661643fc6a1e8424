package wire

import (
	"context"
	"encoding/binary"
	"io"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/login"
)

// whoAsks serves every API, and tells the principal as the cluster's id.
type whoAsks struct{}

func (whoAsks) Range(*Listener, int16) (int16, int16, bool) { return 0, 2, true }

func (whoAsks) Handle(ctx context.Context, r *Request) Reply {
	if r.Key == kmsg.Metadata.Int16() {
		return Reply{Body: &kmsg.MetadataResponse{ClusterID: &r.Client.Principal}}
	}
	return plain(ctx, r)
}

// atDoor runs a test, in synthetic time, against a listener with the PLAIN users ann and bob and sessions of a minute.
func atDoor(t *testing.T, limits Limits, test func(t *testing.T, visit func(ip byte) visitor)) {
	static, _, err := config.Load(map[string]string{
		"sasl.enabled.mechanisms": "PLAIN", "connections.max.reauth.ms": "60000",
		"listener.name.in.plain.sasl.jaas.config": "org.apache.kafka.common.security.plain.PlainLoginModule required user_ann=a user_bob=b;",
	})
	if err != nil {
		t.Fatal(err)
	}
	sasl, err := login.Open(t.Context(), login.Options{Endpoint: config.Endpoint{Name: "IN"}, Settings: config.Layers{Static: static}, Log: slog.Default(), Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		s, l, served := NewServer(Options{Handler: whoAsks{}, Limits: limits}), newPipeListener(), make(chan error)
		go func() { served <- s.Serve(l, &Listener{Name: "IN", SASL: sasl}) }()
		test(t, func(ip byte) visitor {
			near, far := net.Pipe()
			l.conns <- pipeFrom{far, ip}
			synctest.Wait()
			return visitor{near}
		})
		if err := s.Shutdown(t.Context()); err != nil || <-served != nil || s.strangers.count+s.strangers.bytes+len(s.strangers.byIP) != 0 {
			t.Error("the stop:", err, s.strangers.byIP, s.strangers.bytes)
		}
	})
}

type pipeFrom struct {
	net.Conn
	ip byte
}

func (p pipeFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, p.ip)} }

type visitor struct{ net.Conn }

// swap sends bytes and returns the next frame, nil if the connection ends.
func (v visitor) swap(b []byte) []byte {
	var size int32
	if _, err := v.Write(b); err != nil || binary.Read(v, binary.BigEndian, &size) != nil {
		return nil
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(v, frame); err != nil {
		return nil
	}
	return frame
}

func (v visitor) ask(req kmsg.Request) kmsg.Response {
	frame, resp := v.swap(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)), req.ResponseKind()
	if frame == nil || resp.ReadFrom(frame[4:]) != nil {
		return nil
	}
	return resp
}

func (v visitor) shake(version int16) bool {
	resp, ok := v.ask(&kmsg.SASLHandshakeRequest{Version: version, Mechanism: "PLAIN"}).(*kmsg.SASLHandshakeResponse)
	return ok && len(resp.SupportedMechanisms) == 1
}

func (v visitor) logIn(user, password string) error {
	v.shake(1)
	req := &kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte("\x00" + user + "\x00" + password)}
	if resp, ok := v.ask(req).(*kmsg.SASLAuthenticateResponse); ok {
		return kerr.ErrorForCode(resp.ErrorCode)
	}
	return io.EOF
}

func (v visitor) who() string {
	switch resp, ok := v.ask(&kmsg.MetadataRequest{Version: 2}).(*kmsg.MetadataResponse); {
	case !ok:
		return "closed"
	case resp.ClusterID == nil:
		return "refused"
	default:
		return *resp.ClusterID
	}
}

func expect(t *testing.T, got, want any) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOrderOfALogin(t *testing.T) {
	atDoor(t, Limits{FailedLoginDelay: time.Second}, func(t *testing.T, visit func(byte) visitor) {
		expect(t, visit(1).who(), "closed")
		v := visit(1)
		expect(t, v.ask(&kmsg.ApiVersionsRequest{}) != nil, true)
		expect(t, v.ask(&kmsg.ApiVersionsRequest{}), nil)
		v = visit(1)
		v.shake(1)
		expect(t, v.who(), "refused")
		expect(t, v.who(), "closed")
		v = visit(1)
		v.shake(1)
		expect(t, v.ask(&kmsg.MetadataRequest{Topics: make([]kmsg.MetadataRequestTopic, otherBodyBytes)}), nil)
		v = visit(1)
		v.shake(0)
		v.swap([]byte("\x00\x00\x00\x06\x00ann\x00a"))
		expect(t, v.who(), "User:ann")
		begun := time.Now()
		expect(t, visit(1).logIn("ann", "b"), kerr.SaslAuthenticationFailed)
		expect(t, time.Since(begun), time.Second)
		expect(t, visit(1).logIn("ann", string(make([]byte, 512<<10))), io.EOF)
	})
}

func TestSessionsEnd(t *testing.T) {
	atDoor(t, Limits{LoginTimeout: time.Second}, func(t *testing.T, visit func(byte) visitor) {
		idle, late, turncoat, silent := visit(1), visit(1), visit(1), visit(1)
		for _, v := range []visitor{idle, late, turncoat} {
			expect(t, v.logIn("ann", "a"), nil)
		}
		expect(t, turncoat.logIn("bob", "b"), kerr.SaslAuthenticationFailed)
		expect(t, turncoat.who(), "closed")
		time.Sleep(time.Minute)
		expect(t, silent.shake(1), false)
		expect(t, idle.who(), "closed")
		expect(t, late.logIn("ann", "a"), nil)
		expect(t, late.shake(1), false)
		expect(t, late.who(), "User:ann")
	})
}

// WIRE-9
func TestStrangersLockNobodyOut(t *testing.T) {
	atDoor(t, Limits{MaxStrangers: 3}, func(t *testing.T, visit func(byte) visitor) {
		user, first := visit(1), visit(2)
		for range 10 {
			visit(2)
		}
		expect(t, first.shake(1), false)
		expect(t, visit(2).logIn("bob", "b"), nil)
		expect(t, user.logIn("ann", "a"), nil)
	})
	atDoor(t, Limits{}, func(t *testing.T, visit func(byte) visitor) {
		user, open := visit(1), 0
		var greedy []visitor
		for i := range 50 {
			greedy = append(greedy, visit(1))
			expect(t, binary.Write(greedy[i], binary.BigEndian, int32(512<<10-sizeBytes)), nil)
		}
		synctest.Wait()
		for _, v := range greedy {
			if _, err := v.Write([]byte{0}); err == nil {
				open++
			}
		}
		expect(t, open, strangerBytes/(512<<10))
		expect(t, user.logIn("ann", "a"), nil)
	})
}
