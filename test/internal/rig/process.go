package rig

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/samsalog/samsa"
)

// The environment that makes a test binary a broker.
const (
	processDir    = "SAMSA_TEST_PROCESS_DIR"
	processListen = "SAMSA_TEST_PROCESS_LISTEN"
	// key=value, separated by blanks
	processProperties = "SAMSA_TEST_PROCESS_PROPERTIES"
)

// serve prints the broker's address and serves until standard input ends.
func serve(dir string) error {
	props := map[string]string{}
	for p := range strings.FieldsSeq(os.Getenv(processProperties)) {
		key, value, _ := strings.Cut(p, "=")
		props[key] = value
	}
	b, err := samsa.Start(context.Background(), samsa.Config{Dirs: []string{dir}, Listen: os.Getenv(processListen), Properties: props})
	if err != nil {
		return err
	}
	fmt.Println(b.Addr())
	_, err = io.Copy(io.Discard, os.Stdin)
	return errors.Join(err, shutdown(b))
}

// Process is a broker in a process of its own, to be killed.
type Process struct {
	Addr string

	args, env []string
	cmd       *exec.Cmd
	stdin     io.Closer
}

// StartProcess starts one on a directory, with settings such as "num.partitions=3".
func StartProcess(t *testing.T, dir string, properties ...string) *Process {
	t.Helper()
	return newProcess(dir, properties, os.Args[0]).Again(t)
}

// StartLimited starts one that may open only so many descriptors.
func StartLimited(t *testing.T, descriptors int, dir string, properties ...string) *Process {
	t.Helper()
	return newProcess(dir, properties, "sh", "-c", fmt.Sprintf(`ulimit -n %d && exec "$0"`, descriptors), os.Args[0]).Again(t)
}

func newProcess(dir string, properties []string, args ...string) *Process {
	return &Process{Addr: "127.0.0.1:0", args: args, env: []string{processDir + "=" + dir, processProperties + "=" + strings.Join(properties, " ")}}
}

// Command is what starts the same broker at the same address.
func (p *Process) Command() *exec.Cmd {
	cmd := exec.Command(p.args[0], p.args[1:]...)
	cmd.Env = append(append(os.Environ(), p.env...), processListen+"="+p.Addr)
	return cmd
}

// Again starts the same broker at the same address, and returns when it is ready.
func (p *Process) Again(t *testing.T) *Process {
	t.Helper()
	next := &Process{args: p.args, env: p.env, cmd: p.Command()}
	next.cmd.Stderr = os.Stderr
	stdin, noIn := next.cmd.StdinPipe()
	stdout, noOut := next.cmd.StdoutPipe()
	if err := errors.Join(noIn, noOut, next.cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(next.Kill)
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatalf("the broker's process ended: %v", next.cmd.Wait())
	}
	next.Addr, next.stdin = strings.TrimSpace(line), stdin
	return next
}

// Stop lets the broker stop in order.
func (p *Process) Stop(t *testing.T) {
	t.Helper()
	if err := errors.Join(p.stdin.Close(), p.cmd.Wait()); err != nil {
		t.Errorf("the broker's process: %v", err)
	}
}

// Kill ends the process without giving it a chance (SIGKILL). Killing twice does nothing.
func (p *Process) Kill() {
	if p.cmd.ProcessState == nil {
		_ = p.cmd.Process.Kill()
		_ = p.cmd.Wait()
	}
}
