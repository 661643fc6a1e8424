package wire

import (
	"context"
	"net/netip"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/login"
	"github.com/samsalog/samsa/vfs"
)

// Listener is one endpoint as clients see it.
type Listener struct {
	// Name is the listener's name in upper case, for example PLAINTEXT.
	Name string
	// AdvertisedHost and AdvertisedPort are what Metadata and FindCoordinator tell clients of this listener.
	AdvertisedHost string
	AdvertisedPort int32
	// Keys is nil without TLS, SASL without logins.
	Keys   Keys
	SASL   *login.Listener
	Logins Logins
}

// Client is what is known of the peer of a connection.
type Client struct {
	// Host is the peer's IP address in text, with the leading slash that Kafka shows ("/127.0.0.1").
	Host string
	// Addr is host:port, for log lines.
	Addr string
	// SoftwareName and SoftwareVersion come from ApiVersions v3+; "" before it.
	SoftwareName, SoftwareVersion string
	// IP is the address of Host; not valid on connections that have none.
	IP netip.Addr
	// Principal is who the peer counts as, such as "User:alice", and Proof how it showed that. Only ApiVersions reaches the
	// Handler before they are final.
	Principal string
	Proof     Proof
	// Kept is the Handler's, for what it remembers of a connection. The first request never overlaps another, and may set it.
	Kept any
}

// Anonymous is the principal of a peer that has not said who it is.
const Anonymous = "User:ANONYMOUS"

// Proof is how a peer showed who it is.
type Proof int8

// The proofs.
const (
	NoProof Proof = iota
	ByCertificate
	ByLogin
	ByDelegationToken
)

// Request is one decoded request. It belongs to the connection, and so do its buffers: the Request itself, the body of a
// Produce, and everything that aliases the frame (Records of a Produce, byte fields) are lent until Handle returns.
type Request struct {
	Key, Version  int16
	CorrelationID int32
	// ClientID is "" when the client sent null.
	ClientID string
	Client   *Client
	Listener *Listener
	// Body is the kmsg request of Key with Version set.
	Body kmsg.Request
	// Bytes is the size of the frame without its prefix.
	Bytes    int
	Received time.Time
	conn     *conn
	overlap  *overlapping
	waited   time.Duration
}

func (r *Request) waitedSince(t time.Time) { r.waited += time.Since(t) }

// Busy is how long the request was worked on until now, without its waits.
func (r *Request) Busy(now time.Time) time.Duration { return now.Sub(r.Received) - r.waited }

// BeforeLogin reports whether the Client's principal is not known yet.
func (r *Request) BeforeLogin() bool { return r.Listener.SASL != nil && r.Client.Proof == NoProof }

// Complain logs something about the client of the request, unless the same kind was logged about it a moment ago. kind
// must come from a small set.
func (r *Request) Complain(kind, msg string, attrs ...any) {
	if r.conn == nil {
		return // made by hand, not received
	}
	attrs = append(attrs, "client", r.Client.Addr, "client_id", clip(r.ClientID))
	r.conn.s.peers.about(r.conn.ip+" "+clip(r.ClientID), kind, msg, attrs...)
}

// Reply is what a handler gives back. Exactly one of Body, Pieces, None and Close is meant.
type Reply struct {
	// Body is encoded by wire at the request's version, behind the right response header.
	Body kmsg.Response
	// Pieces is an encoded body without header, for bodies that carry Regions. wire releases the Regions.
	Pieces []Piece
	// None sends nothing and goes on (Produce with acks=0).
	None bool
	// Close closes the connection without an answer.
	Close bool
	// Slow says that a Produce computed or waited for long, so that the connection's next ones should overlap. A Handler that
	// sets it must call Request.AwaitTurn in every Produce.
	Slow bool
	// Throttle is how long no further request of the connection is taken after this reply.
	Throttle time.Duration
}

// Piece is a part of an encoded body: bytes, then the region's bytes.
type Piece struct {
	Bytes  []byte
	Region vfs.Region
}

// Handler answers requests. Handle is called for one request of a connection at a time, from the
// connection's own goroutine (but see Reply.Slow); it may block (long polls, joins) in Request.Wait. ctx ends when the client
// goes away while the request waits, or when the server stops.
type Handler interface {
	// Range returns the versions of key served on the listener; ok is false for a key that is not served.
	Range(l *Listener, key int16) (min, max int16, ok bool)
	Handle(ctx context.Context, r *Request) Reply
}
