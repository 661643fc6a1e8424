package main

import (
	"net"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// process is a running node, alone in its process group.
type process struct {
	pid  int
	done chan struct{} // closed when the group leader has left
	exit string
}

// launch runs line through sh. Call it from the main
// goroutine only: the death signal is bound to that thread, so the broker never outlives this program.
func launch(line string, out *os.File) (*process, error) {
	c := exec.Command("sh", "-c", line)
	c.Stdout, c.Stderr = out, out
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := c.Start(); err != nil {
		return nil, err
	}
	p := &process{pid: c.Process.Pid, done: make(chan struct{})}
	go func() {
		_ = c.Wait() // the state says the same
		p.exit = c.ProcessState.String()
		close(p.done)
	}()
	return p, nil
}

func (p *process) left() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// kill ends the whole group with signal 9 and waits until nothing of it is left.
func (p *process) kill() {
	for range 2400 {
		if syscall.Kill(-p.pid, syscall.SIGKILL) == syscall.ESRCH && p.left() {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// term asks the group to stop; false when it had to be killed after limit.
func (p *process) term(limit time.Duration) bool {
	if syscall.Kill(-p.pid, syscall.SIGTERM) != nil {
		return false
	}
	select {
	case <-p.done:
		p.kill() // what is left of the group
		return true
	case <-time.After(limit):
		p.kill()
		return false
	}
}

func listening(addr string) bool {
	c, err := net.DialTimeout("tcp", addr, time.Second)
	if err == nil {
		c.Close()
	}
	return err == nil
}
