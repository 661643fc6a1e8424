package wire

import (
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Defaults of Limits, as Apache Kafka 4.4 has them.
const (
	// DefaultMaxRequestBytes is socket.request.max.bytes.
	DefaultMaxRequestBytes = 100 << 20
	// DefaultIdleTimeout is connections.max.idle.ms.
	DefaultIdleTimeout = 10 * time.Minute
)

// Options are what a Server needs. Handler is required.
type Options struct {
	Handler Handler
	// Logger gets what a person should know: refused input, listeners in trouble. nil is silence.
	Logger *slog.Logger
	Limits Limits
	Send   Send
	// Observe is told of every request that was answered, after its reply was handed to the socket's buffer.
	// It holds up the connection and must be quick. nil is allowed.
	Observe func(Observation)
	// Gone is told of every client whose connection has ended, after its last request was answered. It runs on the
	// connection's goroutine and must be quick. nil is allowed.
	Gone func(*Client)
}

// Limits bound what clients may take. Zero fields mean the default.
type Limits struct {
	// MaxRequestBytes is the largest frame accepted, without its size prefix (socket.request.max.bytes).
	MaxRequestBytes int
	// QueuedBytes is what large requests that are being read or handled may take together (queued.max.request.bytes); further
	// ones wait in their sockets. 0 or negative: no limit.
	QueuedBytes int64
	// IdleTimeout ends a connection on which no byte moved for that long (connections.max.idle.ms);
	// negative: never.
	IdleTimeout time.Duration
	// MaxConnections is how many connections the server has descriptors for, whatever its Admission allows;
	// at the limit accepting waits. 0: no limit.
	MaxConnections int
	// SendBufferBytes and ReceiveBufferBytes set the socket buffers (socket.send.buffer.bytes,
	// socket.receive.buffer.bytes); 0 or negative leaves them to the system.
	SendBufferBytes, ReceiveBufferBytes int
	// LoginTimeout bounds the TLS handshake and the login together, MaxStrangers how many connections are at them. 0: no limit.
	LoginTimeout time.Duration
	MaxStrangers int
	// FailedLoginDelay holds a refusal back (connection.failed.authentication.delay.ms).
	FailedLoginDelay time.Duration
}

// RegionMode is how the regions of a reply reach the socket.
type RegionMode int8

const (
	// RegionsAuto copies small regions, and lets the kernel send large ones where it can to clients on other machines.
	// Over loopback it copies: there a consumer of 1 MB batches got 0.74 to 0.92 of the records per second by sendfile,
	// for the kernel feeds the socket in small pieces and wakes the reader for each.
	RegionsAuto RegionMode = iota
	// RegionsCopy always copies through a buffer.
	RegionsCopy
	// RegionsSendfile lets the kernel send every region, however small, where it can.
	RegionsSendfile
)

// DefaultSendfileFrom is the region size from which the kernel sends. Measured on an idle machine (server's processor
// time per reply, files written in 16 KB appends): 16 KiB cost 15.8 us copied and 14.4 us by sendfile, 64 KiB 25.2 and
// 19.7, 256 KiB 67 and 53, 1 MiB the same. Below 64 KiB the gain is within the noise and a copy frees the file sooner.
// BenchmarkRegions repeats the measurement.
const DefaultSendfileFrom = 64 << 10

// Send tunes how replies are written. The zero Send is right for most.
type Send struct {
	Regions RegionMode
	// SendfileFrom is the smallest region, in bytes, that RegionsAuto leaves to the kernel; 0 is
	// DefaultSendfileFrom.
	SendfileFrom int
	// KernelTLS lets the kernel encrypt, if it can, where it would send regions without TLS.
	KernelTLS bool
}

func (l Limits) withDefaults() Limits {
	if l.MaxRequestBytes <= 0 {
		l.MaxRequestBytes = DefaultMaxRequestBytes
	}
	if l.IdleTimeout == 0 {
		l.IdleTimeout = DefaultIdleTimeout
	}
	return l
}

func (s Send) withDefaults() Send {
	if s.SendfileFrom <= 0 {
		s.SendfileFrom = DefaultSendfileFrom
	}
	return s
}

// Observation is one answered request.
type Observation struct {
	Key, Version int16
	Listener     *Listener
	// The stages from the request's last byte to its reply. Queued: until the Handler has it, decoding included. Handled: in the
	// Handler. Waited: in Request.Wait, or for earlier requests of the connection. Sent: encoding and writing.
	Queued, Handled, Waited, Sent time.Duration
	// RequestBytes and ReplyBytes are frame sizes without their prefixes; ReplyBytes is 0 when nothing was sent.
	RequestBytes, ReplyBytes int
}

// API is the name of the API.
func (o Observation) API() string { return kmsg.NameForKey(o.Key) }
