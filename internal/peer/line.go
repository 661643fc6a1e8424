package peer

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/samsalog/samsa/internal/millis"
)

// ErrNotServed is a request of a kind that the listener at the other end does not have.
var ErrNotServed = errors.New("the listener does not serve it")

// Line is a connection that is made when it is needed.
type Line struct {
	// Dialer is asked for each connection, so that new keys come into use.
	Dialer func() (*Dialer, error)

	conn     net.Conn
	address  string
	format   *kmsg.RequestFormatter
	versions map[int16]int16
	// renew is when the login is about to end; zero: never.
	renew time.Time
	asked int32
	buf   []byte
}

// Ask sets the request's version and returns its response, whose bytes are lent until the next call.
func (l *Line) Ask(ctx context.Context, address string, req kmsg.Request) (resp kmsg.Response, err error) {
	if l.conn == nil || l.address != address || !l.renew.IsZero() && time.Now().After(l.renew) {
		err = l.connect(ctx, address)
	}
	if err == nil {
		resp, err = l.exchange(ctx, req)
	}
	if err != nil {
		l.Close()
		return nil, fmt.Errorf("%s to %s: %w", kmsg.NameForKey(req.Key()), address, cmp.Or(context.Cause(ctx), err))
	}
	return resp, nil
}

// Versions are the newest of each API at the other end, after an Ask that succeeded. The map does not change.
func (l *Line) Versions() map[int16]int16 { return l.versions }

// Close ends the connection and lets go of the buffer. The Line can be used again.
func (l *Line) Close() {
	if l.conn != nil {
		l.conn.Close()
	}
	*l = Line{Dialer: l.Dialer}
}

func (l *Line) connect(ctx context.Context, address string) error {
	l.Close()
	d, err := l.Dialer()
	if err != nil {
		return err
	}
	if l.conn, err = d.Dial(ctx, "tcp", address); errors.As(err, new(HandshakeError)) {
		return d.doubt(err)
	} else if err != nil {
		return err
	}
	l.address, l.format = address, kmsg.NewRequestFormatter(kmsg.FormatterClientID(d.ClientID))
	l.versions = map[int16]int16{kmsg.ApiVersions.Int16(): 0}
	resp, err := l.exchange(ctx, kmsg.NewPtrApiVersionsRequest())
	if err != nil {
		return d.doubt(err)
	}
	for _, api := range resp.(*kmsg.ApiVersionsResponse).ApiKeys {
		l.versions[api.ApiKey] = api.MaxVersion
	}
	if d.Login == nil {
		return nil
	}
	return l.logIn(ctx, d.Login)
}

func (l *Line) logIn(ctx context.Context, m sasl.Mechanism) error {
	resp, err := l.exchange(ctx, &kmsg.SASLHandshakeRequest{Mechanism: m.Name()})
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(resp.(*kmsg.SASLHandshakeResponse).ErrorCode); err != nil {
		return err
	}
	session, message, err := m.Authenticate(ctx, l.address)
	for done := false; err == nil && !done; {
		began := time.Now()
		if resp, err = l.exchange(ctx, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: message}); err != nil {
			return err
		}
		r := resp.(*kmsg.SASLAuthenticateResponse)
		if r.ErrorCode != 0 {
			return fmt.Errorf("the login by %s was refused, %.200q: %w", m.Name(), *cmp.Or(r.ErrorMessage, new("")), kerr.ErrorForCode(r.ErrorCode))
		}
		if r.SessionLifetimeMillis > 0 {
			l.renew = began.Add(millis.Duration(r.SessionLifetimeMillis) / 10 * 8)
		}
		done, message, err = session.Challenge(r.SASLAuthBytes)
	}
	return err
}

func (l *Line) exchange(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	newest, ok := l.versions[req.Key()]
	if !ok {
		return nil, ErrNotServed
	}
	req.SetVersion(min(newest, req.MaxVersion()))
	conn := l.conn
	spare := context.AfterFunc(ctx, func() { conn.Close() })
	l.asked++
	l.buf = l.format.AppendRequest(l.buf[:0], req, l.asked)
	_, err := conn.Write(l.buf)
	if err == nil {
		err = l.readFrame()
	}
	if !spare() || err != nil {
		return nil, cmp.Or(err, ctx.Err())
	}
	return Decode(req, l.buf[sizeBytes:])
}

// A response begins with its size and the number of its request.
const sizeBytes, headBytes = 4, 8

// readFrame fills buf with the next response, mostly in one read (PEER-2).
func (l *Line) readFrame() error {
	b := slices.Grow(l.buf[:0], 1<<10)
	n, err := io.ReadAtLeast(l.conn, b[:cap(b)], headBytes)
	if err != nil {
		return err
	}
	b = b[:n]
	size := int64(binary.BigEndian.Uint32(b)) + sizeBytes
	if size < int64(n) || size > math.MaxInt32 || int32(binary.BigEndian.Uint32(b[sizeBytes:])) != l.asked {
		return errors.New("the answer is not in Kafka's protocol")
	}
	for err == nil && len(b) < int(size) {
		b = slices.Grow(b, min(int(size)-len(b), max(len(b), 1<<20)))
		n, err = io.ReadFull(l.conn, b[len(b):min(cap(b), int(size))])
		b = b[:len(b)+n]
	}
	l.buf = b
	return err
}

// Decode reads the header and the body of the response to req.
func Decode(req kmsg.Request, frame []byte) (kmsg.Response, error) {
	r, resp := kbin.Reader{Src: frame}, req.ResponseKind()
	r.Int32()
	if resp.IsFlexible() {
		for tags := r.Uvarint(); tags > 0 && r.Ok(); tags-- {
			r.Uvarint()
			r.Span(int(r.Uvarint()))
		}
	}
	return resp, cmp.Or(r.Complete(), resp.ReadFrom(r.Src))
}
