package console

import (
	"net/http"
	"testing"
	"testing/synctest"
)

func TestConnectionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s http.Server
		bound(&s, 2)
		accepted := make(chan int, 5)
		go func() {
			for i := range cap(accepted) {
				s.ConnState(nil, http.StateNew)
				accepted <- i
			}
		}()
		expect := func(n int) {
			t.Helper()
			if synctest.Wait(); len(accepted) != n {
				t.Errorf("%d were accepted, want %d", len(accepted), n)
			}
		}
		expect(2)
		s.ConnState(nil, http.StateClosed)
		expect(3)
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
		expect(5) // nothing keeps the server from ending
	})
}
