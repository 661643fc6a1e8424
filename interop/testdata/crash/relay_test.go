package main

import (
	"context"
	"net"
	"testing"
	"time"
)

// A cut holds bytes back in the directions it names, and healing lets them through.
func TestRelay(t *testing.T) {
	echo, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	go func() {
		c, err := echo.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		b := make([]byte, 1)
		for {
			if _, err := c.Read(b); err != nil {
				return
			}
			if _, err := c.Write(b); err != nil {
				return
			}
		}
	}()
	w := newWires(func(local, remote int) int32 {
		return 1
	})
	defer w.close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if err := w.relay(ctx, 2, "127.0.0.1:0", echo.Addr().String()); err != nil {
		t.Fatal(err)
	}
	c, err := net.Dial("tcp", w.ends[0].Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	send := func() {
		if _, err := c.Write([]byte("x")); err != nil {
			t.Fatal(err)
		}
	}
	answered := func(within time.Duration) bool {
		c.SetReadDeadline(time.Now().Add(within))
		_, err := c.Read(make([]byte, 1))
		return err == nil
	}
	for _, x := range []struct {
		node    int32
		out, in time.Duration
	}{{1, never, 0}, {1, 0, never}, {2, never, 0}, {2, 0, never}, {2, never, never}} {
		w.set(x.node, x.out, x.in)
		send()
		if answered(50 * time.Millisecond) {
			t.Errorf("%+v: answered through a cut", x)
		}
		w.set(x.node, 0, 0)
		if !answered(time.Minute) {
			t.Errorf("%+v: nothing after the cut", x)
		}
	}
	w.set(1, 60*time.Millisecond, 0)
	t0 := time.Now()
	if send(); !answered(time.Minute) || time.Since(t0) < 50*time.Millisecond {
		t.Error("not slow")
	}
}

func TestDiffer(t *testing.T) {
	for _, x := range []struct {
		a, b    []uint64
		compact bool
		want    int
	}{
		{[]uint64{1, 2, 3}, []uint64{1, 2, 3}, false, -1},
		{[]uint64{1, 2, 3}, []uint64{1, 4, 3}, true, 1},
		{[]uint64{1, 0, 3}, []uint64{1, 2, 3}, false, 1},
		{[]uint64{1, 0, 3}, []uint64{0, 2, 3}, true, -1},
	} {
		if got := differ(x.a, x.b, x.compact); got != x.want {
			t.Errorf("%+v: got %d", x, got)
		}
	}
}
