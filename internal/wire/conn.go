package wire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// conn is one connection. All fields belong to its goroutine, except where said.
type conn struct {
	s        *Server
	raw      net.Conn // the socket; its deadlines and Close are used by other goroutines too
	nc       net.Conn // raw, or TLS over it
	listener *Listener
	client   Client
	ip       string // the address alone, for limits and log lines
	loopback bool   // the client is on this machine
	ctx      context.Context
	cancel   context.CancelFunc // ends ctx; safe anywhere
	in       inbound
	out      outbound
	// clientID is that of the last request.
	clientID string
	// request is the one that is handled, produce its body if it is a Produce.
	request Request
	produce kmsg.ProduceRequest
	// underWay are the requests that overlap, the oldest first; slow is above zero while that pays, and is theirs too.
	underWay []*overlapping
	slow     atomic.Int32
	// broken is set by one of them that ends the connection.
	broken  atomic.Bool
	session session
	// used is when the last request came, silentUntil the end of a throttle; both are safe anywhere.
	used        atomic.Int64
	silentUntil atomic.Pointer[time.Time]
	// dismissed is set, by any goroutine, when a login is cut short.
	dismissed atomic.Pointer[denial]
}

func newConn(s *Server, nc net.Conn, info *Listener) *conn {
	addr := nc.RemoteAddr().String()
	ip, _, err := net.SplitHostPort(addr)
	if err != nil {
		ip = addr
	}
	c := &conn{s: s, raw: nc, nc: nc, listener: info, ip: ip}
	c.client = Client{Host: "/" + ip, Addr: addr, Principal: Anonymous}
	c.client.IP, _ = netip.ParseAddr(ip) // a pipe has none
	c.loopback = c.client.IP.IsLoopback()
	c.in.c, c.out.c = c, c
	c.used.Store(time.Now().UnixNano())
	c.ctx, c.cancel = context.WithCancel(s.base)
	return c
}

// tune sets what Apache Kafka sets on accepted sockets.
func (c *conn) tune() {
	tcp, ok := c.nc.(*net.TCPConn)
	if !ok {
		return
	}
	// TCP_NODELAY and SO_KEEPALIVE are on by default in package net.
	if n := c.s.o.Limits.SendBufferBytes; n > 0 {
		tcp.SetWriteBuffer(n)
	}
	if n := c.s.o.Limits.ReceiveBufferBytes; n > 0 {
		tcp.SetReadBuffer(n)
	}
}

// serve handles requests until the connection ends.
func (c *conn) serve() {
	defer c.s.release(c)
	defer c.close()
	defer c.contain(&c.clientID)
	defer c.drain(0)
	c.tune()
	if !c.greet() {
		return
	}
	for c.keepSilence() {
		frame, err := c.in.next()
		if err != nil {
			c.ended(err)
			return
		}
		if !c.inSession(frame, time.Now()) || c.s.base.Err() != nil || c.broken.Load() {
			return
		}
	}
}

// close sends what is pending, ends the connection and gives its buffers back.
func (c *conn) close() {
	c.flush()
	c.cancel()
	c.nc.Close()
	c.in.close()
	c.out.close()
	if c.s.o.Gone != nil {
		c.s.o.Gone(&c.client)
	}
}

// wake interrupts a read, so that the connection's goroutine sees that the server stops, and bounds a write.
func (c *conn) wake() {
	_ = c.raw.SetReadDeadline(past) // it may be closed already
	_ = c.raw.SetWriteDeadline(time.Now().Add(lastWrite))
}

// lastWrite is how long a server that stops waits for a client to take a reply: one that is paused never does.
const lastWrite = 3 * time.Second

// ended logs why no further request comes, where that is worth a line.
func (c *conn) ended(err error) {
	var size *frameSizeError
	switch {
	case errors.As(err, &size):
		c.refuse("frame", "frame size refused, connection closed", "reason", size.Error(), "hint", sniff(size.size))
	case errors.Is(err, io.ErrUnexpectedEOF):
		c.debug("client closed inside a request")
	case errors.Is(err, errIdle):
		c.debug("idle connection closed")
	}
}

func (c *conn) debug(msg string) {
	if c.s.o.Logger != nil {
		c.s.o.Logger.Debug(msg, "client", c.client.Addr, "listener", c.listener.Name, "client_id", clip(c.clientID))
	}
}

// refuse logs that the connection is ended for what it sent (WIRE-6).
func (c *conn) refuse(kind, msg string, attrs ...any) {
	c.s.stats.invalid.Add(1)
	attrs = append([]any{"client", c.client.Addr, "listener", c.listener.Name}, attrs...)
	if c.client.SoftwareName != "" {
		attrs = append(attrs, "software", clip(c.client.SoftwareName+" "+c.client.SoftwareVersion))
	}
	c.s.peers.about(c.ip, kind, msg, attrs...)
}

// sniff names the protocol that a refused frame size is the beginning of, or "".
func sniff(size int32) string {
	b := [4]byte{byte(size >> 24), byte(size >> 16), byte(size >> 8), byte(size)}
	switch string(b[:]) {
	case "GET ", "POST", "PUT ", "HEAD", "OPTI", "PRI ", "DELE", "PATC", "CONN":
		return "this is HTTP; the listener speaks the Kafka protocol"
	}
	if b[0] == 0x16 && b[1] == 3 {
		return "this is a TLS handshake; the listener is plaintext"
	}
	return ""
}

// one handles the request in frame; false ends the connection.
func (c *conn) one(frame []byte, now time.Time) bool {
	h, err := parseFixed(frame)
	if err != nil {
		c.refuse("frame", "request refused, connection closed", "reason", err)
		return false
	}
	overlap := c.mayOverlap(h.key)
	if !overlap {
		c.drain(0)
	}
	lo, hi, served := c.s.o.Handler.Range(c.listener, h.key)
	within := served && h.version >= lo && h.version <= hi
	body, err := h.parseRest(frame, c.s.schemas.flexible(h.key, h.version), c.clientID)
	if err == nil {
		c.clientID = h.clientID
	}
	switch {
	case err == nil && h.key == apiVersionsKey && served && !within:
		return c.out.versionsRefused(h, lo, hi)
	case !within:
		c.refuseVersion(h, lo, hi, served)
		return false
	case err != nil:
		c.refuse("header", "request header refused, connection closed", "api", apiName(h.key), "version", h.version, "reason", err)
		return false
	}
	req, err := c.s.schemas.decodeInto(c.requestFor(h.key), h, body)
	grown := errors.Is(err, errGrown) || len(h.clientID) > maxStringBytes
	if err != nil && !errors.Is(err, errGrown) {
		c.refuse("body", "malformed request, connection closed", "client_id", clip(h.clientID), "api", apiName(h.key), "version", h.version, "reason", err)
		return false
	}
	c.s.stats.count(h.key, h.version)
	c.used.Store(now.UnixNano())
	c.request = Request{
		Key: h.key, Version: h.version, CorrelationID: h.correlationID, ClientID: h.clientID,
		Client: &c.client, Listener: c.listener, Body: req, Bytes: len(frame), Received: now, conn: c,
	}
	handle := c.handle
	switch {
	case grown:
		c.drain(0)
		handle = c.outgrown
	case overlap:
		err := c.flush() // what is held back does not wait for a slow request
		c.overlap()
		return err == nil
	}
	ok := c.answer(&c.request, handle)
	c.request.Body = nil
	clear(c.produce.Topics) // they refer to the frame
	return ok
}

// produceKey is the one API that is asked for each batch.
const produceKey = 0

// requestFor is what the body of a request is decoded into: that of a Produce is the connection's own, again and again.
func (c *conn) requestFor(key int16) kmsg.Request {
	if key != produceKey {
		return kmsg.RequestForKey(key)
	}
	c.produce = kmsg.ProduceRequest{Topics: c.produce.Topics[:0]}
	return &c.produce
}

// answer has a request handled and sends the reply.
func (c *conn) answer(r *Request, handle func(*Request) Reply) bool {
	begun := c.since(r)
	reply := handle(r)
	defer releaseAll(reply.Pieces)
	r.awaitWire()
	c.noteSlow(reply.Slow)
	c.throttle(reply.Throttle)
	handled := c.since(r)
	sent, err := 0, error(nil)
	if !reply.Close {
		sent, err = c.out.reply(r, reply)
	}
	if errors.Is(err, errReplyText) {
		c.complain("reply", "a reply cannot be sent, the client is told of a server error", r, "reason", err)
		reply = failure(r.Body)
		sent, err = c.out.reply(r, reply)
	}
	if reply.Close || err != nil {
		return false
	}
	if c.s.o.Observe != nil {
		c.s.o.Observe(Observation{
			Key: r.Key, Version: r.Version, Listener: r.Listener, RequestBytes: r.Bytes, ReplyBytes: sent,
			Queued: begun, Handled: handled - begun - r.waited, Waited: r.waited, Sent: c.since(r) - handled,
		})
	}
	return true
}

// since is the age of a request, if anybody observes it.
func (c *conn) since(r *Request) time.Duration {
	if c.s.o.Observe == nil {
		return 0
	}
	return time.Since(r.Received)
}

// handle calls the Handler. A panic there is a bug of ours: it costs this request a server error, and neither its
// connection nor the process, which may be somebody else's program (WIRE-7).
func (c *conn) handle(r *Request) (reply Reply) {
	defer func() {
		if p := recover(); p != nil {
			reply = failure(r.Body)
			c.complain("panic "+apiName(r.Key), "bug: a request could not be handled, the client is told of a server error", r,
				"panic", fmt.Sprint(p), "stack", string(debug.Stack()))
		}
	}()
	return c.s.o.Handler.Handle(c.ctx, r)
}

// outgrown answers a request in which a text became too long when what is not UTF-8 in it was replaced. Apache Kafka finds
// out where it writes the text, and answers the same (WIRE-8).
func (c *conn) outgrown(r *Request) Reply {
	c.complain("text", "a request is refused for a text that cannot be kept, the client is told of a server error", r, "reason", errGrown)
	return failure(r.Body)
}

// contain ends the connection, and nothing else, at a panic outside of the Handler (WIRE-7). What was pending is not sent:
// it may be half a frame.
func (c *conn) contain(clientID *string) {
	if p := recover(); p != nil {
		c.out.close()
		c.refuse("panic", "bug: a connection could not be served, connection closed", "client_id", clip(*clientID),
			"panic", fmt.Sprint(p), "stack", string(debug.Stack()))
	}
}

// complain logs what went wrong with a request, naming its client and API.
func (c *conn) complain(kind, msg string, r *Request, attrs ...any) {
	attrs = append([]any{"client", c.client.Addr, "listener", c.listener.Name, "client_id", clip(r.ClientID), "api", apiName(r.Key), "version", r.Version}, attrs...)
	c.s.peers.about(c.ip, kind, msg, attrs...)
}

// refuseVersion logs that nothing is served under a key and version, naming all that helps to find the client whose
// settings are meant.
func (c *conn) refuseVersion(h header, lo, hi int16, served bool) {
	attrs := []any{"client_id", clip(h.clientID), "api", apiName(h.key), "version", h.version}
	if served {
		attrs = append(attrs, "served", fmt.Sprintf("%d-%d", lo, hi))
	} else {
		attrs = append(attrs, "served", "none")
	}
	// One line per API, so that each that a client lacks is named; all unknown keys are one.
	kind := "version " + kmsg.NameForKey(h.key)
	c.refuse(kind, "request for an API version that is not served, connection closed", attrs...)
}

// apiName is the name of an API for a log line.
func apiName(key int16) string {
	if kmsg.RequestForKey(key) == nil {
		return fmt.Sprintf("key %d", key)
	}
	return kmsg.NameForKey(key)
}

// clip shortens a client id for a log line.
func clip(s string) string {
	if len(s) > maxClientIDLog {
		return s[:maxClientIDLog] + "…"
	}
	return s
}

// flush sends the replies that are held back; requests that overlap send theirs themselves.
func (c *conn) flush() error {
	if c.overlaps() {
		return nil
	}
	return c.out.flush()
}
