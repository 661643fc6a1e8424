package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa/internal/cluster"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/sleep"
)

type clusterOptions struct {
	controllers, commandConfig string
	timeout                    time.Duration
	all, asJSON, follow        bool
}

func newClusterCommand() *cobra.Command {
	var o clusterOptions
	cmd := &cobra.Command{
		Use:   "cluster --bootstrap-controller HOST:PORT",
		Short: "Show a cluster as its controllers see it",
		Long: `Read the metadata log from Apache Kafka's controllers, and show the nodes, how far
each lags behind that log, and the partitions that have a trouble. It changes
nothing, writes no file, and works while all brokers are down.

"samsa replicas" asks the brokers instead, and knows how far followers lag.`,
		Example: `  samsa cluster --bootstrap-controller localhost:9093
  samsa cluster --bootstrap-controller c1:9093,c2:9093 --follow --json`,
		Args: exactly(0, ""),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	flags := cmd.Flags()
	flags.StringVar(&o.controllers, "bootstrap-controller", "", "controllers to ask first, `HOST:PORT,...`")
	flags.StringVar(&o.commandConfig, "command-config", os.Getenv(commandConfigEnv), "`FILE` with Kafka's client properties for TLS and login; also "+commandConfigEnv)
	durationVar(flags, &o.timeout, "timeout", 15*time.Second, time.Millisecond, "how long to wait for an answer")
	flags.BoolVar(&o.all, "all", false, "also the partitions without a trouble")
	flags.BoolVar(&o.asJSON, "json", false, "print JSON, with all partitions")
	flags.BoolVarP(&o.follow, "follow", "f", false, "print again whenever nodes or partitions change")
	return cmd
}

func (o *clusterOptions) run(cmd *cobra.Command) error {
	w, err := o.watch(cmd.Context())
	if err != nil {
		return err
	}
	defer w.Close()
	for last := (*cluster.Survey)(nil); ; {
		ctx, cancel := context.WithTimeout(cmd.Context(), o.timeout)
		s, err := w.Survey(ctx)
		cancel()
		if err == nil && s.Differs(last) {
			last, err = s, o.print(cmd.OutOrStdout(), s)
		}
		if err != nil || !o.follow || !sleep.For(cmd.Context(), time.Second) {
			return err
		}
	}
}

func (o *clusterOptions) watch(ctx context.Context) (*cluster.Watcher, error) {
	settings, err := readClientSettings(o.commandConfig)
	if err != nil {
		return nil, err
	}
	named := cmp.Or(o.controllers, settings.Get("bootstrap.controllers"))
	controllers, err := config.ControllerAddresses(strings.Split(named, ","))
	if err != nil || len(controllers) == 0 {
		return nil, usagef("--bootstrap-controller takes the HOST:PORT of controllers, as localhost:9093")
	}
	dialer, err := settings.Dialer(clientID, o.timeout)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.commandConfig, err)
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	w, err := cluster.Watch(ctx, controllers, dialer)
	if errors.Is(err, cluster.ErrBroker) {
		return nil, withHint(err, `"samsa replicas" asks brokers.`)
	}
	if err != nil {
		return nil, withHint(err, "Is that a controller's listener, and does --command-config have what it takes to get in?")
	}
	return w, nil
}

func (o *clusterOptions) print(w io.Writer, s *cluster.Survey) error {
	if o.asJSON {
		return printJSON(w, s)
	}
	fmt.Fprintf(w, "cluster %s: %s, metadata offset %d\n", s.ClusterID, count(int64(s.Topics), "topic"), s.MetadataOffset)
	t := newTable("NODE", "ROLE", "STATE", "METADATA LAG", "REPLICAS", "LEADS", "RACK", "LISTENERS")
	for _, n := range s.Nodes {
		lag := ""
		if n.MetadataLag != nil {
			lag = fmt.Sprint(*n.MetadataLag)
		}
		t.row(n.ID, n.Role, n.State, lag, n.Replicas, n.Leads, n.Rack, strings.Join(n.Listeners, ","))
	}
	return cmp.Or(t.write(w), printPartitions(w, troubled(s.Partitions, o.all), len(s.Partitions)))
}
