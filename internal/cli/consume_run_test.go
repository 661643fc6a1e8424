package cli

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/samsalog/samsa"
)

// TestIdleCountsFromWhenTheGroupHasItsPartitions: a group that begins later than --idle lasts is read all the same.
func TestIdleCountsFromWhenTheGroupHasItsPartitions(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t, "group.initial.rebalance.delay.ms", "1000")}
	s.ok("1\n2\n", "produce", "t")
	s.equal(s.ok("", "consume", "t", "--group", "g", "--idle", "900ms"), "1\n2\n")
}

func TestFormat(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	s.ok("a:1\nb:2\n", "produce", "t", "-k", ":")
	s.equal(s.ok("", "consume", "t", "--to", "end", "--format", "json"), s.ok("", "consume", "t", "--to", "end", "--json"))
	s.equal(s.ok("", "consume", "t", "--to", "end", "--format", `%k\t%v\0\x1f\001\\`), "a\t1\x00\x1f\x01\\b\t2\x00\x1f\x01\\")
	if r := s.run("", "consume", "t", "--to", "end", "--format", "csv"); r.stdout != "csvcsv" || !strings.Contains(r.stderr, `"csv" names no part of a record`) {
		t.Errorf("a format without a record in it: %+v", r)
	}
}

// TestConsumeFromAYear: 2026 is an offset. Where there is none, a time may have been meant.
func TestConsumeFromAYear(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	s.ok("1\n2\n", "produce", "t")
	if r := s.run("", "consume", "t", "--from", "2026", "--to", "end"); r.status != exitOK || !strings.Contains(r.stderr, "no partition has an offset 2026 yet") || !strings.Contains(r.stderr, "@") {
		t.Errorf("status %d: %s", r.status, r.stderr)
	}
	for _, from := range []string{"1", "2", "-1", "end"} {
		if r := s.run("", "consume", "t", "--from", from, "--to", "end"); r.stderr != "" {
			t.Errorf("--from %s said %s", from, r.stderr)
		}
	}
}

// watched hands out what is written to it.
type watched struct{ text chan string }

func (w watched) Write(p []byte) (int, error) {
	w.text <- string(p)
	return len(p), nil
}

// until reads on until something contains want.
func (w watched) until(t *testing.T, want string) {
	t.Helper()
	var all strings.Builder
	for {
		select {
		case text := <-w.text:
			if all.WriteString(text); strings.Contains(all.String(), want) {
				return
			}
		case <-t.Context().Done():
			t.Fatal("ended")
		case <-time.After(20 * time.Second):
			t.Fatalf("no %q in %q", want, all.String())
		}
	}
}

// TestConsumeSaysThatItsBrokerIsGone, and that it is back, and goes on; with --idle its absence is no end of the topic.
func TestConsumeSaysThatItsBrokerIsGone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(addr string) *samsa.Broker {
		b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: addr, Properties: map[string]string{"group.initial.rebalance.delay.ms": "0"}})
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	stop := func(b *samsa.Broker) {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := b.Shutdown(ctx); err != nil {
			t.Errorf("shutdown: %v", err)
		}
	}
	b := start("127.0.0.1:0")
	s := shell{t, b.Addr()}
	s.ok("1\n", "produce", "t")
	said, printed, status := watched{make(chan string, 100)}, watched{make(chan string, 100)}, make(chan int, 1)
	consume := func(stdout io.Writer, args ...string) {
		args = append([]string{"consume", "t", "--bootstrap", s.addr}, args...)
		go func() { status <- Main(context.Background(), args, strings.NewReader(""), stdout, said) }()
	}
	consume(printed, "--count", "2")
	printed.until(t, "1\n")
	stop(b)
	said.until(t, "the broker at "+s.addr+" does not answer (connection refused); trying again until it is back; 1 record printed so far\n")
	b = start(s.addr)
	said.until(t, "the broker at "+s.addr+" is back")
	s.ok("2\n", "produce", "t")
	printed.until(t, "2\n")
	if got := <-status; got != exitOK {
		t.Errorf("status %d", got)
	}

	for _, args := range [][]string{{"--idle", "1s"}, {"--idle", "1s", "--group", "g"}} {
		consume(printed, args...)
		printed.until(t, "1\n2\n")
		stop(b)
		said.until(t, "samsa: the broker at "+s.addr+" does not answer: connection refused\n")
		if got := <-status; got != exitFailure {
			t.Errorf("without its broker consume %v ended with status %d", args, got)
		}
		b = start(s.addr)
	}
	stop(b)
}
