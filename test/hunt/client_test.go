package hunt

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// client asks on one connection after the other, since many a question ends its connection.
type client struct {
	addr  string
	nc    net.Conn
	known answers
	n     int32
}

// errNoAnswer is what a question gets whose connection was closed, or that is answered later than anybody waits.
var errNoAnswer = errors.New("no answer")

// An unreadable answer is a fault of the broker.
type unreadableError struct {
	api string
	err error
}

func (e *unreadableError) Error() string {
	return fmt.Sprintf("the answer of %s cannot be read: %v", e.api, e.err)
}

func (c *client) close() {
	if c.nc != nil {
		_ = c.nc.Close() // whatever it says, it is over
		c.nc = nil
	}
}

// ask sends a question and waits so long for the answer. A connection without answer is closed.
func (c *client) ask(q question, wait time.Duration) (kmsg.Response, error) {
	c.n++
	frame, resp, err := q.frame(c.known, c.n)
	if err != nil {
		return nil, err
	}
	body, err := c.exchange(frame, wait)
	if err != nil {
		c.close()
		return nil, errNoAnswer
	}
	if err := read(body, resp); err != nil {
		c.close()
		return nil, &unreadableError{q.API, err}
	}
	c.known.learn(reflect.ValueOf(resp))
	return resp, nil
}

// must asks questions that are answered as they want, by default without an error, and returns the last answer.
func (c *client) must(t *testing.T, lines string) (resp kmsg.Response) {
	t.Helper()
	for _, q := range parseQuestions(t, lines) {
		var err error
		if resp, err = c.ask(q, patience); outcome(resp) != cmp.Or(q.Want, "ok") {
			t.Fatalf("%s, %v: %.300s", outcome(resp), err, q)
		}
	}
	return resp
}

func (c *client) exchange(frame []byte, wait time.Duration) ([]byte, error) {
	if c.nc == nil {
		nc, err := net.DialTimeout("tcp", c.addr, patience)
		if err != nil {
			return nil, err
		}
		c.nc = nc
	}
	if err := c.nc.SetDeadline(time.Now().Add(wait + time.Duration(len(frame))*time.Microsecond/5)); err != nil {
		return nil, err
	}
	if _, err := c.nc.Write(frame); err != nil {
		return nil, err
	}
	for {
		var head [8]byte
		if _, err := io.ReadFull(c.nc, head[:]); err != nil {
			return nil, err
		}
		body := make([]byte, max(0, int32(binary.BigEndian.Uint32(head[:]))-4))
		if _, err := io.ReadFull(c.nc, body); err != nil {
			return nil, err
		}
		if int32(binary.BigEndian.Uint32(head[4:])) == c.n {
			return body, nil
		}
	}
}

// apiVersionsKey is the API whose answers always have the old header.
const apiVersionsKey = 18

// read decodes an answer and wants it to end where its frame ends.
func read(body []byte, resp kmsg.Response) error {
	if resp.IsFlexible() && resp.Key() != apiVersionsKey {
		if len(body) == 0 || body[0] != 0 {
			return errors.New("its header has tags that nobody knows")
		}
		body = body[1:]
	}
	if err := resp.ReadFrom(body); err != nil {
		return err
	}
	if len(body) > 0 {
		shorter := reflect.New(reflect.TypeOf(resp).Elem()).Interface().(kmsg.Response)
		shorter.SetVersion(resp.GetVersion())
		if shorter.ReadFrom(body[:len(body)-1]) == nil {
			return errors.New("there are bytes left behind it")
		}
	}
	return nil
}

// patience is how long somebody waits who has asked nothing unusual.
const patience = 60 * time.Second

// answersOthers asks what every client asks first, on a connection of its own.
func answersOthers(addr string) error {
	c := client{addr: addr, known: answers{}}
	defer c.close()
	for _, q := range []question{{API: "ApiVersions", Version: 3, Ask: map[string]any{"ClientSoftwareName": "hunt", "ClientSoftwareVersion": "1"}}, {API: "Metadata", Version: 12}} {
		if _, err := c.ask(q, patience); err != nil {
			return fmt.Errorf("others are not answered: %s: %w", q.API, err)
		}
	}
	return nil
}

// usage is what a process has taken: the most memory since it was asked last, and processor time since it began.
type usage struct {
	bytes int64
	time  time.Duration
}

// usageOf reads it from Linux's /proc; zero elsewhere.
func usageOf(pid int) usage {
	var u usage
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err == nil {
		u.time = processorTime(string(stat))
	}
	if status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)); err == nil {
		u.bytes = highWater(string(status))
	}
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0) // begins to measure anew
	return u
}
