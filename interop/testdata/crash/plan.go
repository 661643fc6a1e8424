package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// turn is what happens in one round.
type turn struct {
	harm    *harm
	node    *node // nil: chosen when the round has come
	hold    time.Duration
	command string // runs before the harm is healed
}

func randomPlan(rounds int) (plan []turn) {
	for len(plan) < rounds {
		for _, i := range rand.Perm(len(harms)) {
			plan = append(plan, turn{harm: harms[i], hold: harms[i].span()})
		}
	}
	return plan[:rounds]
}

func readPlan(file string, nodes []*node) (plan []turn, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		t, err := parseTurn(line, nodes)
		if err != nil {
			return nil, fmt.Errorf("%s: %q: %w", file, line, err)
		}
		plan = append(plan, t)
	}
	return plan, nil
}

func parseTurn(line string, nodes []*node) (t turn, err error) {
	words := strings.SplitN(line, " ", 3)
	if len(words) != 3 {
		return t, errors.New("want a fault, a node, and a duration or a command")
	}
	i := slices.IndexFunc(nodes, func(n *node) bool { return fmt.Sprint(n.ID) == words[1] })
	if i < 0 {
		return t, errors.New("there is no such node")
	}
	t.node = nodes[i]
	switch name := words[0]; name {
	case "restart":
		t.harm, t.command = &harm{name: name, do: term}, words[2]
	case "run":
		t.harm, t.command = &harm{name: name, do: spare}, words[2]
	default:
		if t.harm = harmOf(name); t.harm == nil {
			return t, errors.New("there is no such fault")
		}
		t.hold, err = time.ParseDuration(words[2])
	}
	return t, err
}

// pass spends the time between the harm and its healing.
func (t turn) pass(ctx context.Context) error {
	if t.command == "" {
		select {
		case <-time.After(t.hold):
		case <-ctx.Done():
		}
		return nil
	}
	cmd := exec.CommandContext(ctx, "sh", "-ec", t.command)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", t.command, err)
	}
	return nil
}
