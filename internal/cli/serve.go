package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/node"
	"github.com/samsalog/samsa/vfs/overlay"
)

// defaultDir is where the data is if neither a flag nor a setting says it.
const defaultDir = "./samsa-data"

// serveOptions are the flags of serve.
type serveOptions struct {
	dirs        []string
	listen      string
	http        string
	configFile  string
	set         []string
	logFormat   string
	logLevel    string
	stopTimeout time.Duration
	readOnly    bool
	scratch     string
	check       bool
	tls         bool
	securing    secureOptions
	// refusal begins the error about bad settings, if they were not for a start.
	refusal string
}

func newServeCommand() *cobra.Command {
	var opts serveOptions
	cmd := &cobra.Command{
		Use:   "serve [--read-only DIR…]",
		Short: "Run a broker",
		Long: `Run a broker until Ctrl-C, SIGTERM or SIGHUP, which stop it cleanly. SIGQUIT
prints what every goroutine is doing.

Without any flags it listens on 127.0.0.1:9092 and keeps its data in
./samsa-data, which is formatted at the first start. The directory is laid out
as Apache Kafka's.

Settings have Kafka's names and meanings. Of the same setting given twice the
later in this list counts: the file of --config, the environment
(SAMSA_LOG_RETENTION_MS is log.retention.ms), --set, --dir, --listen and --http.

With process.roles=broker it joins a cluster under Apache Kafka's controllers.

With --tls it first does what "samsa secure" does. A directory that is secured
stays so without the flag.

With --read-only the directories are served as they are, and not a byte in them
is changed. Clients read and commit offsets; what they want to produce, create,
alter or delete is refused. What has to be written goes to --scratch.`,
		Example: `  samsa serve
  samsa serve --tls --user admin
  samsa serve --dir /var/lib/samsa --listen 0.0.0.0:9092 \
    --set advertised.listeners=PLAINTEXT://kafka.example:9092
  samsa serve --config server.properties --set log.retention.hours=24
  samsa serve --config server.properties --check
  samsa serve --read-only /backup/kafka-logs`,
		Args: func(cmd *cobra.Command, args []string) error {
			if opts.readOnly {
				opts.dirs = append(opts.dirs, args...)
				return nil
			}
			return exactly(0, "")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return opts.run(cmd) },
	}
	flags := cmd.Flags()
	flags.StringArrayVarP(&opts.dirs, "dir", "d", nil, "`DIR` for the data; repeat it to spread over several disks (default "+defaultDir+")")
	flags.StringVarP(&opts.listen, "listen", "l", "", "`HOST:PORT` to listen on (default "+samsa.DefaultListen+")")
	flags.StringVar(&opts.http, "http", "", "`HOST:PORT` that answers /livez, /readyz and /metrics (default: none)")
	flags.StringVarP(&opts.configFile, "config", "c", "", "`FILE` with settings, as Kafka's server.properties")
	flags.StringArrayVarP(&opts.set, "set", "s", nil, "setting `KEY=VALUE`; may be repeated")
	flags.StringVar(&opts.logFormat, "log-format", "text", "text or json")
	flags.StringVar(&opts.logLevel, "log-level", "info", "debug, info, warn or error")
	flags.BoolVar(&opts.readOnly, "read-only", false, "serve the directories without changing anything in them")
	flags.StringVar(&opts.scratch, "scratch", "", "`DIR` for what a read-only broker writes, kept for the next start (default: a temporary one)")
	flags.BoolVar(&opts.check, "check", false, "print the settings that all this comes to, or what is wrong with them, and start nothing")
	flags.BoolVar(&opts.tls, "tls", false, "make the keys, the --user and the rights that the directory lacks")
	opts.securing.flags(cmd)
	durationVar(flags, &opts.stopTimeout, "stop-timeout", 30*time.Second, 0, "how long to hand partitions over and let requests finish when stopping")
	return cmd
}

func (o *serveOptions) run(cmd *cobra.Command) error {
	handler, err := o.logHandler()
	if err = cmp.Or(err, o.checkTLS()); err != nil {
		return err
	}
	output := newLogOutput(cmd.ErrOrStderr(), handler)
	logger := slog.New(handler(output))
	ctx, release := heed(cmd.Context(), output)
	defer release()
	c, warnings, err := o.brokerConfig(os.Environ())
	if err != nil {
		return err
	}
	warn(logger, warnings)
	if !o.readOnly && strings.TrimSpace(c.Properties["process.roles"]) != "broker" {
		for _, doubt := range doubts(c) {
			logger.Warn(doubt)
		}
	}
	c.Logger = logger
	if o.check {
		return o.printSettings(ctx, cmd.OutOrStdout(), c)
	}
	advise, err := o.secure(cmd, c)
	if err != nil {
		return err
	}
	started := time.Now()
	if err := hold(ctx); err != nil {
		return err
	}
	broker, err := samsa.Start(ctx, c)
	if err != nil && ctx.Err() != nil && errors.Is(err, context.Canceled) {
		logger.Info("stopped before it was ready to serve")
		return nil
	}
	if err != nil {
		return explainStart(err)
	}
	logger.Info("serving", "address", broker.Addr(), "cluster", broker.ClusterID(), "took", time.Since(started).Round(time.Millisecond))
	advise(broker.Addr())
	var failed error
	select {
	case <-ctx.Done():
		logger.Info("stopping")
	case failed = <-broker.Failed():
		failed = fmt.Errorf("the broker stopped by itself: %w", failed)
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), o.stopTimeout)
	defer cancel()
	if err := broker.Shutdown(stopping); err != nil {
		return errors.Join(failed, fmt.Errorf("stop: %w", err))
	}
	logger.Info("stopped")
	return failed
}

// logHandler returns what makes log lines as the flags say.
func (o *serveOptions) logHandler() (func(io.Writer) slog.Handler, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(o.logLevel)); err != nil {
		return nil, usagef("--log-level is debug, info, warn or error, not %q", o.logLevel)
	}
	options := &slog.HandlerOptions{Level: level}
	switch o.logFormat {
	case "text":
		return func(w io.Writer) slog.Handler { return slog.NewTextHandler(w, options) }, nil
	case "json":
		return func(w io.Writer) slog.Handler { return slog.NewJSONHandler(w, options) }, nil
	default:
		return nil, usagef("--log-format is text or json, not %q", o.logFormat)
	}
}

// explainStart adds what to do about the errors that meet people at the first start.
func explainStart(err error) error {
	err = fmt.Errorf("the broker did not start: %w", err)
	switch {
	case errors.Is(err, samsa.ErrLargerCluster):
		return withHint(err, `With its own server.properties and process.roles=broker it takes its place in that cluster. "samsa serve --read-only" reads it without changing it, "samsa adopt DIR --solo" makes it a cluster of one node.`)
	case errors.Is(err, node.ErrNotJoined):
		return withHint(err, `If the broker is new, run "samsa format --config FILE --cluster-id ID".`)
	case errors.Is(err, samsa.ErrNoMetadata):
		return withHint(err, `"samsa adopt DIR --from-logs" makes metadata from what the partitions tell.`)
	}
	switch {
	case errors.Is(err, overlay.ErrChanged):
		return withHint(err, "Name another --scratch, or remove it: what is in it belongs to what the directory was.")
	case errors.Is(err, overlay.ErrInside):
		return withHint(err, "Name a --scratch elsewhere.")
	}
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "listen" {
		return withHint(err, "Is another broker running there? Choose another address with --listen HOST:PORT.")
	}
	return err
}
