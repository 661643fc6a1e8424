package handler

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

// A producer that begins a transaction while its last one is ending just asks again; a fenced one needs a person.
func TestWaitingForATransactionIsNoWarning(t *testing.T) {
	for e, want := range map[*kerr.Error]bool{kerr.ConcurrentTransactions: true, kerr.ProducerFenced: false} {
		if got := ordinary(e.Code); got != want {
			t.Errorf("%s: ordinary is %t", e.Message, got)
		}
	}
}
