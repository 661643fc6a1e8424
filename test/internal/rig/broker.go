package rig

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/longtest"
	"github.com/samsalog/samsa/samsatest"
)

// Main runs the tests of a package, or the broker of a Process.
func Main(m *testing.M) {
	dir := os.Getenv(processDir)
	if dir == "" {
		longtest.SideBySide()
		goleak.VerifyTestMain(m)
	} else if err := serve(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Broker is a *samsa.Broker or a *samsatest.Broker.
type Broker interface {
	Addr() string
	HTTPAddr() string
}

// StartBroker runs a broker on a temporary directory.
func StartBroker(t *testing.T, properties map[string]string) *samsatest.Broker {
	t.Helper()
	return StartOn(t, nil, properties)
}

// StartIn runs a broker on a directory.
func StartIn(t *testing.T, dir string, properties map[string]string) *samsatest.Broker {
	t.Helper()
	return StartOn(t, []string{dir}, properties)
}

// StartOn runs a broker on several.
func StartOn(t *testing.T, dirs []string, properties map[string]string) *samsatest.Broker {
	t.Helper()
	return samsatest.Start(t, samsatest.OnDisk(dirs...), samsatest.Properties(properties))
}

// Stop stops a broker in order.
func Stop(t *testing.T, b Broker) {
	t.Helper()
	if own, ok := b.(*samsatest.Broker); ok {
		own.Stop()
	} else if err := shutdown(b.(*samsa.Broker)); err != nil {
		t.Errorf("shutdown: %v", err)
	}
}

func shutdown(b *samsa.Broker) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	return b.Shutdown(ctx)
}
