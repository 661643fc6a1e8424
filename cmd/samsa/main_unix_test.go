//go:build unix

package main

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/samsalog/samsa/samsatest"
)

// asSamsa makes this test binary the command itself.
const asSamsa = "RUN_AS_SAMSA"

func TestMain(m *testing.M) {
	if os.Getenv(asSamsa) != "" {
		main()
	}
	os.Exit(m.Run())
}

// process is a running samsa whose standard error the test reads.
type process struct {
	t      *testing.T
	cmd    *exec.Cmd
	dir    string
	stderr io.ReadCloser
	lines  *bufio.Reader
}

func serve(t *testing.T) *process {
	t.Helper()
	p := &process{t: t, dir: t.TempDir()}
	p.cmd = exec.CommandContext(t.Context(), os.Args[0], "serve", "--dir", p.dir, "--listen", "127.0.0.1:0")
	p.cmd.Env = append(os.Environ(), asSamsa+"=1")
	var err error
	if p.stderr, err = p.cmd.StderrPipe(); err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.lines = bufio.NewReader(p.stderr)
	p.waitFor("msg=serving ")
	return p
}

// waitFor reads until a line holds text.
func (p *process) waitFor(text string) {
	p.t.Helper()
	for {
		line, err := p.lines.ReadString('\n')
		if strings.Contains(line, text) {
			return
		}
		if err != nil {
			p.t.Fatalf("no %q: %v", text, err)
		}
	}
}

func (p *process) signal(s syscall.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}

// stopsInOrder waits for the end, after which the next start has nothing to recover.
func (p *process) stopsInOrder() {
	p.t.Helper()
	_, _ = io.Copy(io.Discard, p.lines) // fails when the test has closed the pipe
	if err := p.cmd.Wait(); err != nil {
		p.t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(p.dir, ".kafka_cleanshutdown")); err != nil {
		p.t.Error(err)
	}
}

// TestSignals: serve takes signals as Apache Kafka does.
func TestSignals(t *testing.T) {
	t.Run("SIGHUP", func(t *testing.T) {
		// Under nohup the broker would inherit that it is ignored; a signal that is caught here is not.
		caught := make(chan os.Signal, 1)
		signal.Notify(caught, syscall.SIGHUP)
		defer signal.Stop(caught)
		p := serve(t)
		p.signal(syscall.SIGHUP)
		p.stopsInOrder()
	})
	t.Run("SIGTERM twice", func(t *testing.T) {
		p := serve(t)
		p.signal(syscall.SIGTERM)
		p.waitFor("msg=stopping")
		_ = p.cmd.Process.Signal(syscall.SIGTERM) // the process may have ended already
		p.stopsInOrder()
	})
	t.Run("SIGQUIT", func(t *testing.T) {
		p := serve(t)
		p.signal(syscall.SIGQUIT)
		p.waitFor("goroutine ")
		p.signal(syscall.SIGTERM)
		p.stopsInOrder()
	})
	t.Run("SIGPIPE", func(t *testing.T) {
		p := serve(t)
		if err := p.stderr.Close(); err != nil {
			t.Fatal(err)
		}
		p.signal(syscall.SIGTERM) // what it logs now has no reader
		p.stopsInOrder()
	})
}

// TestPipeEndsOtherCommands: samsa … | head ends when head has enough.
func TestPipeEndsOtherCommands(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Close()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "version")
	cmd.Env, cmd.Stdout = append(os.Environ(), asSamsa+"=1"), w
	err = cmd.Run()
	_ = w.Close()
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGPIPE {
		t.Fatalf("ended with %v", err)
	}
}

// TestALinkIsATool: it is also stopped as timeout(1) does it, and must still have its last word.
func TestALinkIsATool(t *testing.T) {
	addr := samsatest.Start(t).Addr()
	tool := func(name string, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), os.Args[0], append(args, "--bootstrap-server", addr, "--topic", "t")...)
		cmd.Args[0], cmd.Env, cmd.Stdin = "/opt/kafka/bin/"+name, append(os.Environ(), asSamsa+"=1"), strings.NewReader("one\n")
		return cmd
	}
	if out, err := tool("kafka-console-producer").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p := &process{t: t, cmd: tool("kafka-console-consumer.sh", "--from-beginning", "--group", "g")}
	out, err := p.cmd.StdoutPipe()
	if p.cmd.Stderr, p.lines = p.cmd.Stdout, bufio.NewReader(out); err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	p.waitFor("one")
	p.signal(syscall.SIGTERM)
	p.signal(syscall.SIGTERM)
	p.waitFor("Processed a total of 1 messages")
	_, _ = io.Copy(io.Discard, p.lines)
	if err := p.cmd.Wait(); err == nil {
		t.Error("it ended with status 0")
	}
}
