package hunt

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// kafkaStarts reports why Apache Kafka does not start on a copy of the directory, or does not answer there.
func kafkaStarts(jars, dir string) error {
	home, err := os.MkdirTemp("", "hunt-kafka")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(home) }()
	data := filepath.Join(home, "data")
	if err := os.CopyFS(data, os.DirFS(dir)); err != nil {
		return err
	}
	ports, err := freePorts(2)
	if err != nil {
		return err
	}
	properties := filepath.Join(home, "server.properties")
	text := fmt.Sprintf(`process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:%[2]d
log.dirs=%s
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
`, ports[0], ports[1], data)
	if err := os.WriteFile(properties, []byte(text), 0o600); err != nil {
		return err
	}
	log := &watch{}
	cmd := exec.Command("java", "-Xmx512m", "-cp", filepath.Join(jars, "*"), "kafka.Kafka", properties)
	cmd.Dir, cmd.Stdout, cmd.Stderr = home, log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	err = answersSoon(fmt.Sprintf("127.0.0.1:%d", ports[0]), ended)
	if err != nil {
		err = fmt.Errorf("Apache Kafka does not serve the directory: %w\n%s", err, log.tail())
	}
	_, _ = cmd.Process.Kill(), <-ended // its directory is a copy
	return err
}

// answersSoon waits until a broker answers, unless its process ends.
func answersSoon(addr string, ended chan error) error {
	var last error
	for deadline := time.Now().Add(2 * patience); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		select {
		case err := <-ended:
			ended <- err
			return errors.Join(errors.New("its process has ended"), err)
		default:
		}
		nc, err := net.Dial("tcp", addr)
		if last = err; err != nil {
			continue
		}
		_ = nc.Close()
		if last = answersOthers(addr); last == nil {
			return coordinatorsWork(addr)
		}
	}
	return last
}

func freePorts(n int) ([]int, error) {
	var ports []int
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}
