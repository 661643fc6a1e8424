package wire

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/login"
)

const (
	saslHandshakeKey    = 17
	saslAuthenticateKey = 36
)

// How much of a stranger's request is decoded, besides a mechanism's message: lists and tagged fields take many times
// their bytes. The requests of a login have room for two of the longest strings.
const (
	loginBodyBytes = 66 << 10
	otherBodyBytes = 4 << 10
)

// dialogue is the requests of one login: ApiVersions at most once, SaslHandshake, then the mechanism's messages.
type dialogue struct {
	*conn
	renewal, toldVersions bool
	// exchange is nil before the handshake. After one of version 0 its messages are bare: frames without headers.
	exchange *login.Exchange
	bare     bool
}

// logIn reads requests until the client has a session. A renewal begins with its handshake, which has been read.
func (c *conn) logIn(handshake []byte) (err error) {
	c.in.loggingIn = true
	defer func() { c.in.loggingIn, c.request.Body = false, nil }()
	d := dialogue{conn: c, renewal: handshake != nil}
	if d.renewal {
		err = d.take(handshake)
	}
	for err == nil && (d.exchange == nil || d.exchange.Session == nil) {
		var frame []byte
		if frame, err = c.in.next(); err == nil {
			err = d.take(frame)
		} else if d.exchange != nil && d.exchange.Doubt != nil {
			err = &denial{reason: d.exchange.Doubt.Reason} // it did not wait to hear it again
		}
	}
	return err
}

func denyf(format string, args ...any) *denial { return &denial{reason: fmt.Sprintf(format, args...)} }

func (d *dialogue) take(frame []byte) error {
	if d.bare {
		return d.bareMessage(frame)
	}
	h, err := parseFixed(frame)
	if err != nil {
		return denyf("%v", err)
	}
	if d.exchange == nil && h.key != saslHandshakeKey && (h.key != apiVersionsKey || d.toldVersions) {
		return denyf("%s came before the SASL handshake; see the client's security.protocol", apiName(h.key))
	}
	if lo, hi, served := d.s.o.Handler.Range(d.listener, h.key); !served || h.version < lo || h.version > hi {
		return d.unserved(h, lo, hi)
	}
	if err := d.decode(h, frame); err != nil {
		return denyf("%s is malformed, or too large before login: %v", apiName(h.key), err)
	}
	switch {
	case h.key == saslAuthenticateKey:
		return d.authenticate(d.request.Body.(*kmsg.SASLAuthenticateRequest))
	case d.exchange != nil:
		return outOfTurn(d.request.Body)
	case h.key == saslHandshakeKey:
		return d.begin(d.request.Body.(*kmsg.SASLHandshakeRequest))
	}
	return d.versions()
}

// unserved deals with a version that is not served. ApiVersions is answered all the same, as version 0.
func (d *dialogue) unserved(h header, lo, hi int16) error {
	switch {
	case h.key != apiVersionsKey:
	case d.exchange != nil:
		d.request = Request{Key: h.key, CorrelationID: h.correlationID}
		return outOfTurn(&kmsg.ApiVersionsRequest{})
	case d.out.versionsRefused(h, lo, hi):
		return nil
	}
	return denyf("version %d of %s is not served", h.version, apiName(h.key))
}

// decode fills in the connection's request.
func (d *dialogue) decode(h header, frame []byte) error {
	flexible := d.s.schemas.flexible(h.key, h.version)
	body, err := h.parseRest(frame, flexible, d.clientID)
	if err != nil {
		return err
	}
	d.clientID = h.clientID
	req, err := d.s.schemas.decode(h, body[:min(len(body), worthDecoding(h.key, flexible, body))])
	if err != nil {
		return err
	}
	d.s.stats.count(h.key, h.version)
	d.request = Request{
		Key: h.key, Version: h.version, CorrelationID: h.correlationID, ClientID: clip(h.clientID),
		Client: &d.client, Listener: d.listener, Body: req, Received: time.Now(), conn: d.conn,
	}
	return nil
}

func worthDecoding(key int16, flexible bool, body []byte) int {
	switch key {
	case saslAuthenticateKey:
		w := walker{src: body, flexible: flexible}
		w.field(&field{kind: bytesKind})
		return len(body) - len(w.src) + otherBodyBytes
	case apiVersionsKey, saslHandshakeKey:
		return loginBodyBytes
	}
	return otherBodyBytes
}

func (d *dialogue) send(resp kmsg.Response) error {
	_, err := d.out.reply(&d.request, Reply{Body: resp})
	return err
}

func (d *dialogue) versions() error {
	resp, ok := d.handle(&d.request).Body.(*kmsg.ApiVersionsResponse)
	if !ok {
		return denyf("ApiVersions could not be answered")
	}
	d.toldVersions = resp.ErrorCode == 0
	return d.send(resp)
}

func (d *dialogue) begin(req *kmsg.SASLHandshakeRequest) error {
	resp := &kmsg.SASLHandshakeResponse{SupportedMechanisms: d.listener.SASL.Mechanisms}
	d.exchange, d.bare = d.listener.SASL.Begin(req.Mechanism, d.client.IP), req.Version == 0
	switch {
	case d.exchange == nil && d.renewal:
		return denyf("the mechanism %.40q of a renewal is not enabled", req.Mechanism)
	case d.exchange == nil:
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		return &denial{fmt.Sprintf("the mechanism %.40q is not enabled", req.Mechanism), Reply{Body: resp}}
	case d.renewal && req.Mechanism != d.session.mechanism:
		return &denial{"a session cannot be renewed by another mechanism", Reply{Body: resp}}
	}
	d.session.mechanism = req.Mechanism
	return d.send(resp)
}

func (d *dialogue) authenticate(req *kmsg.SASLAuthenticateRequest) error {
	answer, refusal := d.step(req.SASLAuthBytes)
	switch {
	case refusal != nil && refusal.Told == "":
		return &denial{reason: refusal.Reason}
	case refusal != nil:
		resp := &kmsg.SASLAuthenticateResponse{ErrorCode: kerr.SaslAuthenticationFailed.Code, ErrorMessage: &refusal.Told}
		return &denial{refusal.Reason, Reply{Body: resp}}
	}
	resp := &kmsg.SASLAuthenticateResponse{ErrorMessage: new(""), SASLAuthBytes: answer}
	if s := d.exchange.Session; s != nil {
		resp.SessionLifetimeMillis = s.Lifetime.Milliseconds()
	}
	return d.send(resp)
}

func (d *dialogue) bareMessage(message []byte) error {
	answer, refusal := d.step(message)
	switch {
	case refusal != nil:
		return &denial{reason: refusal.Reason}
	case answer == nil:
		return nil
	}
	return d.out.append(append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...))
}

// step hands a message to the mechanism, and the session to the connection once there is one.
func (d *dialogue) step(message []byte) ([]byte, *login.Refusal) {
	answer, refusal := d.exchange.Next(d.ctx, message)
	s := d.exchange.Session
	if refusal != nil || s == nil {
		return answer, refusal
	}
	if d.renewal && s.Principal != d.client.Principal {
		const why = "a session cannot be renewed as another user"
		return nil, &login.Refusal{Told: why, Reason: why}
	}
	d.client.Principal, d.client.Proof, d.session.ends = s.Principal, ByLogin, time.Time{}
	if s.Delegated {
		d.client.Proof = ByDelegationToken
	}
	if s.Ends {
		d.session.ends = time.Now().Add(s.Lifetime)
	}
	return answer, nil
}
