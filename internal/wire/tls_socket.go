package wire

import (
	"cmp"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"sync"
)

// crypto/tls makes a system call for each record of 16 KiB, which costs more than to encrypt it. Here they share one.
const (
	tlsRecordBytes = 16 << 10
	tlsBatchBytes  = 256 << 10
)

// secured is a connection after its handshake.
type secured struct {
	*tls.Conn
	under *socket
}

// Read waits for one record, and adds all that have arrived with it.
func (s secured) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	if err != nil {
		return n, err
	}
	s.under.noWait = true
	for err == nil && n < len(b) {
		var more int
		more, err = s.Conn.Read(b[n:]) // a lasting error comes again with the next Read
		n += more
	}
	s.under.noWait = false
	return n, nil
}

func (s secured) Write(b []byte) (int, error) {
	switch {
	case s.under.inKernel:
		return s.under.Conn.Write(b)
	case len(b) <= tlsRecordBytes:
		return s.Conn.Write(b)
	}
	s.under.gather(min(len(b), tlsBatchBytes))
	n, err := s.Conn.Write(b)
	return n, cmp.Or(err, s.under.sendGathered())
}

// Close belongs to the connection's goroutine.
func (s secured) Close() error {
	s.under.pools.put(s.under.in)
	s.under.in, s.under.ahead = nil, nil
	if s.under.inKernel {
		notifyClose(s.under.Conn)
		return s.under.Close()
	}
	return s.Conn.Close()
}

// socket is what crypto/tls reads and writes.
type socket struct {
	net.Conn
	pools *buffers
	// stranger is charged with what has arrived, which crypto/tls may be holding; nil after the handshake.
	stranger *conn
	arrived  int
	// ahead, in the buffer in, has arrived and was not asked for yet. busy: the last read brought much.
	in           *buffer
	ahead        []byte
	busy, noWait bool
	// inKernel: the kernel encrypts what is written.
	inKernel bool
	// mu is there because a Read of crypto/tls may write too: an alert, or a new key.
	mu struct {
		sync.Mutex
		out      *buffer
		gathered []byte
	}
}

func (s *socket) Read(b []byte) (n int, err error) {
	switch {
	case len(s.ahead) > 0:
	case s.noWait:
		return 0, os.ErrDeadlineExceeded // which crypto/tls gets over
	case s.busy && s.pools.lent.Load() < keptBytes/4: // the rest is left to requests
		s.in = s.pools.get(tlsBatchBytes)
		n, err = s.receive(s.in.b)
		s.ahead = s.in.b[:n]
	default:
		return s.receive(b)
	}
	n = copy(b, s.ahead)
	if s.ahead = s.ahead[n:]; len(s.ahead) == 0 {
		s.pools.put(s.in)
		s.in, s.ahead = nil, nil
	}
	return n, err
}

func (s *socket) receive(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	if c := s.stranger; c != nil {
		s.arrived += n
		c.s.strangers.charge(c, s.arrived)
	} else {
		s.busy = n >= tlsRecordBytes/2
	}
	return n, err
}

// errKeyInKernel ends a connection whose client asks for a new key, as Java does after 128 GiB. It connects again.
var errKeyInKernel = errors.New("the kernel has the key of this connection")

func (s *socket) Write(b []byte) (int, error) {
	if s.inKernel {
		return 0, errors.Join(errKeyInKernel, s.Close())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.out == nil {
		return s.Conn.Write(b)
	}
	if len(s.mu.gathered)+len(b) > cap(s.mu.gathered) {
		if err := s.sendLocked(); err != nil {
			return 0, err
		}
	}
	s.mu.gathered = append(s.mu.gathered, b...)
	return len(b), nil
}

// gather holds writes back, about n bytes at a time, until sendGathered.
func (s *socket) gather(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.out = s.pools.get(n)
	s.mu.gathered = s.mu.out.b[:0]
}

func (s *socket) sendGathered() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.sendLocked()
	s.pools.put(s.mu.out)
	s.mu.out, s.mu.gathered = nil, nil
	return err
}

func (s *socket) sendLocked() (err error) {
	if len(s.mu.gathered) > 0 {
		_, err = s.Conn.Write(s.mu.gathered)
		s.mu.gathered = s.mu.gathered[:0]
	}
	return err
}
