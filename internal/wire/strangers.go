package wire

import (
	"slices"
	"sync"
)

// strangerBytes is what the large messages of all strangers may take together.
const strangerBytes = 16 << 20

// strangers are the connections whose handshake or login is under way. When they are too many or hold too much, the
// greediest go: to refuse newcomers would let anybody lock users out (WIRE-9).
type strangers struct {
	mu sync.Mutex
	// byIP has the oldest of each address first.
	byIP     map[string][]stranger
	count    int
	arrivals uint64
	// large has those with more than firstBufferBytes, and bytes their sum.
	large map[*conn]int
	bytes int
}

type stranger struct {
	*conn
	arrival uint64
}

func (s *strangers) add(c *conn, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byIP == nil {
		s.byIP, s.large = map[string][]stranger{}, map[*conn]int{}
	}
	s.arrivals++
	s.byIP[c.ip] = append(s.byIP[c.ip], stranger{c, s.arrivals})
	if s.count++; limit <= 0 || s.count <= limit {
		return
	}
	most := s.byIP[c.ip]
	for _, list := range s.byIP {
		if len(list) > len(most) || len(list) == len(most) && list[0].arrival < most[0].arrival {
			most = list
		}
	}
	s.evict(most[0].conn)
}

// charge notes that c holds up to n bytes.
func (s *strangers) charge(c *conn, n int) {
	if n <= firstBufferBytes {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if n <= s.large[c] || c.ctx.Err() != nil {
		return
	}
	s.bytes += n - s.large[c]
	s.large[c] = n
	for s.bytes > strangerBytes && len(s.large) > 1 {
		var largest *conn
		for other, held := range s.large {
			if held > s.large[largest] {
				largest = other
			}
		}
		s.evict(largest)
	}
}

func (s *strangers) evict(c *conn) {
	s.forget(c)
	c.dismiss("too many clients are logging in, or with too large messages")
}

func (s *strangers) remove(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forget(c)
}

func (s *strangers) forget(c *conn) {
	before := s.byIP[c.ip]
	after := slices.DeleteFunc(before, func(other stranger) bool { return other.conn == c })
	if s.byIP[c.ip] = after; len(after) == 0 {
		delete(s.byIP, c.ip)
	}
	s.count -= len(before) - len(after)
	s.bytes -= s.large[c]
	delete(s.large, c)
}
