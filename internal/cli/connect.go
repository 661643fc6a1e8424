package cli

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/peer"
)

const (
	defaultBootstrap = "127.0.0.1:9092"
	bootstrapEnv     = "SAMSA_BOOTSTRAP"
	// clientID is how this command names itself to brokers, in their logs and quotas.
	clientID = "samsa-cli"
)

// connection holds the flags that say which broker to talk to.
type connection struct {
	bootstrap     string
	bootstrapFlag *pflag.Flag
	commandConfig string
	timeout       time.Duration
	// settings are what commandConfig holds, once a client has been made.
	settings peer.Settings
}

// flags registers the connection's flags on cmd and its subcommands.
func (c *connection) flags(cmd *cobra.Command) {
	c.flagBootstrap(cmd)
	durationVar(cmd.PersistentFlags(), &c.timeout, "timeout", 15*time.Second, time.Millisecond, "how long to wait for an answer")
}

func (c *connection) flagBootstrap(cmd *cobra.Command) {
	address := defaultBootstrap
	if env := os.Getenv(bootstrapEnv); env != "" {
		address = env
	}
	cmd.PersistentFlags().StringVarP(&c.bootstrap, "bootstrap", "b", address, "broker to ask first, `HOST:PORT,...`; also "+bootstrapEnv)
	c.bootstrapFlag = cmd.PersistentFlags().Lookup("bootstrap")
	cmd.PersistentFlags().StringVar(&c.commandConfig, "command-config", os.Getenv(commandConfigEnv),
		"`FILE` with Kafka's client properties for TLS and login; also "+commandConfigEnv)
}

// configure reads --command-config, once: it may be a pipe. Its bootstrap.servers count where nothing else names a broker.
func (c *connection) configure() (d *peer.Dialer, err error) {
	if c.settings == nil {
		if c.settings, err = readClientSettings(c.commandConfig); err != nil {
			return nil, err
		}
	}
	if !c.bootstrapFlag.Changed && c.bootstrap == defaultBootstrap && os.Getenv(bootstrapEnv) == "" {
		c.bootstrap = cmp.Or(c.settings.Get("bootstrap.servers"), c.bootstrap)
	}
	if d, err = c.settings.Dialer(clientID, c.timeout); err != nil {
		return nil, fmt.Errorf("%s: %w", c.commandConfig, err)
	}
	return d, nil
}

// client connects to the broker, so that a wrong address is told at once and not after retries.
func (c *connection) client(ctx context.Context, opts ...kgo.Opt) (*kgo.Client, error) {
	dialer, err := c.configure()
	if err != nil {
		return nil, err
	}
	seeds, err := parseSeeds(c.bootstrap)
	if err != nil {
		return nil, err
	}
	base := []kgo.Opt{
		kgo.SeedBrokers(seeds...),
		kgo.DialTimeout(c.timeout),
		kgo.RequestTimeoutOverhead(min(max(c.timeout, 100*time.Millisecond), 15*time.Minute)), // the client takes no other
		kgo.DisableClientMetrics(),
	}
	cl, err := kgo.NewClient(slices.Concat(base, clientOptions(dialer), opts)...)
	if err != nil {
		return nil, usagef("%w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if err := cl.Ping(ctx); err != nil {
		cl.Close()
		return nil, notLetIn(c.settings, c.bootstrap, err)
	}
	return cl, nil
}

// parseSeeds reads the value of --bootstrap. A listener's name before the address, as in server.properties, is no part of it.
func parseSeeds(list string) ([]string, error) {
	var seeds []string
	for seed := range strings.SplitSeq(list, ",") {
		seed = strings.TrimSpace(seed)
		if name, address, ok := strings.Cut(seed, "://"); ok && peer.IsProtocol(name) {
			seed = address
		}
		if seed == "" {
			continue
		}
		_, port, err := net.SplitHostPort(seed)
		if n, bad := strconv.ParseUint(port, 10, 16); err == nil && (bad != nil || n == 0) || strings.Contains(seed, "/") {
			return nil, usagef("%q is no address of a broker: write HOST:PORT, as %s", seed, defaultBootstrap)
		}
		seeds = append(seeds, seed)
	}
	if len(seeds) == 0 {
		return nil, usagef("--bootstrap names no broker: write HOST:PORT, as %s", defaultBootstrap)
	}
	return seeds, nil
}

// admin is a connected admin client with the client under it, for requests that kadm has no call for.
type admin struct {
	*kadm.Client
	raw *kgo.Client
}

// admin runs f with an admin client; ctx is bounded by --timeout.
func (c *connection) admin(ctx context.Context, f func(context.Context, *admin) error) error {
	cl, err := c.client(ctx)
	if err != nil {
		return err
	}
	adm := &admin{Client: kadm.NewClient(cl), raw: cl}
	defer adm.Close()
	adm.SetTimeoutMillis(int32(min(c.timeout.Milliseconds(), 1<<30)))
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	return f(ctx, adm)
}
