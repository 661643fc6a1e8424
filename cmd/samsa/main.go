// Command samsa is a Kafka broker and the tools to talk to one.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/samsalog/samsa/internal/cli"
)

func main() {
	ctx, stop := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		s := <-signals
		// From the second signal on the system's own handling applies: it ends a stop that takes too long.
		signal.Stop(signals)
		stop(cli.Stopped{Signal: s})
	}()
	os.Exit(cli.Main(ctx, cli.Arguments(os.Args), os.Stdin, os.Stdout, os.Stderr))
}
