package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

// wires are the connections between nodes: each node advertises a relay's address to the others, and the relay holds back
// what may not pass. As on a real network, nobody is told: bytes just do not arrive, or late.
type wires struct {
	mu    sync.Mutex
	out   map[int32]time.Duration // by node, how late what it sends arrives; never: cut
	in    map[int32]time.Duration // the same for what is sent to it
	news  chan struct{}           // closed at each change
	owner func(local, remote int) int32
	ends  []net.Listener
}

const never = time.Duration(-1)

func newWires(owner func(local, remote int) int32) *wires {
	return &wires{out: map[int32]time.Duration{}, in: map[int32]time.Duration{}, news: make(chan struct{}), owner: owner}
}

// set changes what node sends and what is sent to it; 0 heals.
func (w *wires) set(node int32, out, in time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.out[node], w.in[node] = out, in
	close(w.news)
	w.news = make(chan struct{})
}

// pass returns once bytes may go from one node to another.
func (w *wires) pass(ctx context.Context, from, to int32) {
	came := time.Now()
	for ctx.Err() == nil {
		w.mu.Lock()
		a, b, news := w.out[from], w.in[to], w.news
		w.mu.Unlock()
		if a != never && b != never {
			if rest := max(a, b) - time.Since(came); rest > 0 {
				time.Sleep(rest)
			}
			return
		}
		select {
		case <-news:
		case <-ctx.Done():
		}
	}
}

func (w *wires) relay(ctx context.Context, node int32, at, target string) error {
	l, err := net.Listen("tcp", at)
	if err != nil {
		return err
	}
	w.ends = append(w.ends, l)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go w.join(ctx, node, c, target)
		}
	}()
	return nil
}

func (w *wires) join(ctx context.Context, node int32, c net.Conn, target string) {
	defer c.Close()
	t, err := net.DialTimeout("tcp", target, 5*time.Second)
	if err != nil {
		return
	}
	defer t.Close()
	// Only now, since it is dear and a node that is down is called many times a second.
	from := w.owner(c.RemoteAddr().(*net.TCPAddr).Port, c.LocalAddr().(*net.TCPAddr).Port)
	done := make(chan struct{}, 2)
	pump := func(dst, src net.Conn, from, to int32) {
		b := make([]byte, 64<<10)
		for {
			n, err := src.Read(b)
			w.pass(ctx, from, to) // the end of a connection does not pass a cut either
			if _, e := dst.Write(b[:n]); err != nil || e != nil {
				break
			}
		}
		done <- struct{}{}
	}
	go pump(t, c, from, node)
	go pump(c, t, node, from)
	<-done
}

func (w *wires) close() {
	for _, l := range w.ends {
		l.Close()
	}
}

// inode finds the socket of a connection on this machine by its two ports; "" if it is gone.
func inode(local, remote int) string {
	for _, f := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		r, err := os.Open(f)
		if err != nil {
			continue
		}
		defer r.Close()
		for s := bufio.NewScanner(r); s.Scan(); {
			x := strings.Fields(s.Text())
			if len(x) > 9 && strings.HasSuffix(x[1], fmt.Sprintf(":%04X", local)) && strings.HasSuffix(x[2], fmt.Sprintf(":%04X", remote)) {
				return x[9]
			}
		}
	}
	return ""
}

// holds tells whether a process has that socket.
func holds(pid int, inode string) bool {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	d, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer d.Close()
	for {
		names, err := d.Readdirnames(256)
		for _, n := range names {
			if l, _ := os.Readlink(dir + n); l == "socket:["+inode+"]" {
				return true
			}
		}
		if err == io.EOF || err != nil {
			return false
		}
	}
}
