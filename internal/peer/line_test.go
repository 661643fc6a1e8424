package peer

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func answerWith(t *testing.T, sent []byte, chunk int) (*Line, kmsg.Response, error) {
	l := &Line{conn: &canned{rest: sent, chunk: chunk}, format: kmsg.NewRequestFormatter(), versions: map[int16]int16{kmsg.Envelope.Int16(): 9}}
	resp, err := l.exchange(t.Context(), &kmsg.EnvelopeRequest{})
	return l, resp, err
}

// canned is a connection that gives out its bytes in chunks.
type canned struct {
	net.Conn
	rest  []byte
	chunk int
}

func (c *canned) Write(b []byte) (int, error) { return len(b), nil }

func (c *canned) Read(b []byte) (int, error) {
	if len(c.rest) == 0 {
		return 0, io.EOF
	}
	n := copy(b[:min(len(b), c.chunk)], c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

// envelope is the answer to request 1, with a tag in its header.
func envelope(data []byte) []byte {
	body := (&kmsg.EnvelopeResponse{ResponseData: data}).AppendTo([]byte{0, 0, 0, 1, 1, 5, 1, 'x'})
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func TestAnswersInPieces(t *testing.T) {
	for size, chunk := range map[int]int{1: 1, 500: 7, 1 << 20: 1 << 30} {
		data := bytes.Repeat([]byte("abc"), size)
		if _, resp, err := answerWith(t, envelope(data), chunk); err != nil || !bytes.Equal(resp.(*kmsg.EnvelopeResponse).ResponseData, data) {
			t.Errorf("%d bytes in chunks of %d: %v", len(data), chunk, err)
		}
	}
	whole := envelope([]byte("abc"))
	for n := range whole {
		if _, _, err := answerWith(t, whole[:n], 5); err == nil {
			t.Errorf("%d of %d bytes were taken for an answer", n, len(whole))
		}
	}
}

func FuzzAnswer(f *testing.F) {
	for _, seed := range []string{string(envelope(nil)), "HTTP/1.1 400 Bad Request", "\x7f\x00\x00\x00\x00\x00\x00\x01", "\x00\x00\x00\x09\x00\x00\x00\x01\xff\xff\xff\xff\x0f"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		if l, _, err := answerWith(t, sent, 100); cap(l.buf) > 3*len(sent)+2<<20 {
			t.Errorf("%d bytes cost %d (PEER-2): %v", len(sent), cap(l.buf), err)
		}
	})
}
