package console

import (
	"context"
	"net"
	"net/http"
)

// bound has a server take n connections at a time: their descriptors are the broker's.
func bound(s *http.Server, n int) {
	slots := make(chan struct{}, n)
	running, stop := context.WithCancel(context.Background())
	s.RegisterOnShutdown(stop)
	s.SetKeepAlivesEnabled(false) // no probe waits for somebody who has got his page
	s.ConnState = func(_ net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew: // told by the loop that accepts, which so waits
			select {
			case slots <- struct{}{}:
			case <-running.Done():
			}
		case http.StateClosed:
			select {
			case <-slots:
			case <-running.Done():
			}
		}
	}
}
