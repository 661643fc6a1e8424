package hunt

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/longtest"
)

// serveDir is the variable that makes this test binary a broker on that directory.
const serveDir = "SAMSA_HUNT_SERVE"

func TestMain(m *testing.M) {
	longtest.SideBySide()
	if dir := os.Getenv(serveDir); dir != "" {
		if err := serve(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// settings are those of every broker here: few partitions of the coordinators, so that each is met soon.
func settings() map[string]string {
	return map[string]string{
		"group.initial.rebalance.delay.ms": "0", "group.streams.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "4",
		"transaction.state.log.num.partitions": "4", "share.coordinator.state.topic.num.partitions": "2",
		"offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1", "share.coordinator.state.topic.replication.factor": "1",
	}
}

func start(dir string, log io.Writer) (*samsa.Broker, error) {
	return samsa.Start(context.Background(), samsa.Config{
		Dirs: []string{dir}, Listen: "127.0.0.1:0", Properties: maps.Clone(settings()), Logger: slog.New(slog.NewTextHandler(log, nil)),
	})
}

func shutdown(b *samsa.Broker) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return b.Shutdown(ctx)
}

// serve is the broker's process: it prints its address and serves until its standard input ends.
func serve(dir string) error {
	b, err := start(dir, os.Stderr)
	if err != nil {
		return err
	}
	fmt.Println(b.Addr())
	_, err = io.Copy(io.Discard, os.Stdin)
	return errors.Join(err, shutdown(b))
}

// broker is one that this test started, in this process or in one of its own.
type broker struct {
	addr string
	log  *watch
	pid  int // 0: in this process
	// stop ends it in order, and tells what was in the way.
	stop func() error
	kill func()
}

// inProcess starts a broker in this process.
func inProcess(dir string) (*broker, error) {
	log := &watch{}
	b, err := start(dir, log)
	if err != nil {
		return nil, err
	}
	stop := sync.OnceValue(func() error { return shutdown(b) })
	return &broker{addr: b.Addr(), log: log, stop: stop, kill: func() { _ = stop() }}, nil
}

// ownProcess starts a broker in a process of its own, which may die.
func ownProcess(dir string) (*broker, error) {
	log := &watch{}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), serveDir+"="+dir)
	cmd.Stderr = log
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		return nil, fmt.Errorf("%w: %s", errors.Join(err, cmd.Wait()), log.tail())
	}
	wait := sync.OnceValue(cmd.Wait)
	b := &broker{addr: strings.TrimSpace(line), log: log, pid: cmd.Process.Pid}
	b.kill = func() { _, _ = cmd.Process.Kill(), wait() }
	b.stop = func() error {
		late := time.AfterFunc(2*patience, func() { _ = cmd.Process.Kill() })
		defer late.Stop()
		if err := errors.Join(stdin.Close(), wait()); err != nil {
			return fmt.Errorf("%w: %s", err, log.tail())
		}
		return nil
	}
	return b, nil
}

// watch reads a broker's log.
type watch struct {
	mu    sync.Mutex
	lines bytes.Buffer
}

// keepLog is how much of a log is kept, so that a long round needs no more.
const keepLog = 1 << 20

func (w *watch) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lines.Len() > keepLog {
		w.lines.Next(keepLog / 2)
	}
	return w.lines.Write(p)
}

// find returns the first line that matches.
func (w *watch) find(what *regexp.Regexp) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for line := range strings.Lines(w.lines.String()) {
		if what.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// tail is the beginning of a crash, if there is one, or the last that was logged.
func (w *watch) tail() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.lines.String()
	if at := strings.Index(s, "panic: "); at >= 0 {
		return s[at:min(len(s), at+3000)]
	}
	return s[max(0, len(s)-1000):]
}

// processorTime is the 14th and 15th field of /proc/PID/stat, in hundredths of a second.
func processorTime(stat string) time.Duration {
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) < 13 {
		return 0
	}
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}

// highWater is VmHWM of /proc/PID/status in bytes.
func highWater(status string) int64 {
	_, rest, _ := strings.Cut(status, "VmHWM:")
	fields := strings.Fields(rest)
	if len(fields) == 0 {
		return 0
	}
	kib, _ := strconv.ParseInt(fields[0], 10, 64)
	return kib << 10
}
