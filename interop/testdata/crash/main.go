package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"
)

type config struct {
	nodes        []*node
	plan         []turn
	rate, leader int
	seconds      float64
	next, calm   bool
	leaderAcks   bool
	patience     time.Duration
}

func (c *config) seeds() (addresses []string) {
	for _, n := range c.nodes {
		if n.serves() {
			addresses = append(addresses, n.Client)
		}
	}
	return addresses
}

func configure() (cfg *config, err error) {
	cfg = &config{}
	nodes := flag.String("nodes", "", "file that names the nodes")
	plan := flag.String("plan", "", "file with a line for each round, in place of -rounds")
	rounds := flag.Int("rounds", len(harms), "random faults")
	flag.Float64Var(&cfg.seconds, "seconds", 8, "load before each fault, at most")
	flag.IntVar(&cfg.rate, "rate", 200, "records a second of each producer")
	flag.IntVar(&cfg.leader, "leader", -1, "broker that leads every partition before each fault")
	flag.BoolVar(&cfg.next, "next", false, "group of the new protocol (KIP-848)")
	flag.BoolVar(&cfg.calm, "calm", false, "one batch in flight per producer and partition, and no transaction being ended at a stop: else Apache Kafka 4.4.0 may write a retry twice or lose markers")
	flag.BoolVar(&cfg.leaderAcks, "leader-acks", false, "producers do not wait for followers, so a leader that is cut off must be found to lose records")
	flag.DurationVar(&cfg.patience, "patience", 5*time.Minute, "limit of every wait")
	flag.Parse()
	if *nodes == "" || *rounds < 1 || cfg.rate < 1 || cfg.seconds <= 0 || flag.NArg() > 0 {
		return nil, errors.New("needed: -nodes FILE; -rounds, -rate and -seconds above zero")
	}
	if cfg.nodes, err = nodesOf(*nodes); err != nil {
		return nil, err
	}
	if *plan == "" {
		cfg.plan = randomPlan(*rounds)
	} else {
		cfg.plan, err = readPlan(*plan, cfg.nodes)
	}
	return cfg, err
}

func judge() (*result, error) {
	cfg, err := configure()
	if err != nil {
		return nil, err
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	return run(ctx, cfg)
}

func main() {
	runtime.LockOSThread() // the nodes' death signal is bound to the thread that starts them
	r, err := judge()
	if err != nil {
		fmt.Fprintln(os.Stderr, "crash:", err)
		os.Exit(2)
	}
	if r.print(); len(r.Violations) > 0 {
		os.Exit(1)
	}
}
