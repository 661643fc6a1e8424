// Command samsa is a Kafka broker and the tools to talk to one.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/samsalog/samsa/internal/cli"
)

// echo is how soon after the first a signal is taken for the same: timeout(1) sends one to the process, and one to its group.
const echo = 250 * time.Millisecond

func main() {
	ctx, stop := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		stop(cli.Stopped{Signal: <-signals})
		// From the second signal on the system's own handling applies: it ends a stop that takes too long.
		time.Sleep(echo)
		signal.Stop(signals)
	}()
	os.Exit(cli.Main(ctx, cli.Arguments(os.Args), os.Stdin, os.Stdout, os.Stderr))
}
