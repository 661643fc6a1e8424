package cli

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/samsalog/samsa"
)

// serveUntil runs serve until its log says so, stops it and returns the log.
func serveUntil(t *testing.T, said string, args ...string) string {
	t.Helper()
	stderr := lockedBuffer{grown: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int, 1)
	go func() {
		done <- Main(ctx, append([]string{"serve", "--listen", "127.0.0.1:0"}, args...), strings.NewReader(""), &lockedBuffer{}, &stderr)
	}()
	deadline := time.After(20 * time.Second)
	for !strings.Contains(stderr.String(), said) {
		select {
		case <-stderr.grown:
		case status := <-done:
			t.Fatalf("ended with status %d:\n%s", status, stderr.String())
		case <-deadline:
			t.Fatalf("no %q:\n%s", said, stderr.String())
		}
	}
	cancel()
	if status := <-done; status != exitOK {
		t.Errorf("status %d\n%s", status, stderr.String())
	}
	return stderr.String()
}

const isServing = "msg=serving "

// TestStartsAreCalm: nothing in the log of a first start, nor of one after an orderly stop, sounds as if something were wrong.
func TestStartsAreCalm(t *testing.T) {
	t.Chdir(t.TempDir())
	alarming := regexp.MustCompile(`(?i)level=(WARN|ERROR)|not closed|recover|crash|torn|fail|missing|0 logs|%!|<nil>`)
	for _, start := range []string{"first", "second"} {
		log := serveUntil(t, isServing)
		for line := range strings.Lines(log) {
			if alarming.MatchString(line) {
				t.Errorf("%s start: %s", start, line)
			}
		}
	}
}

// TestKafkasFolderIsFound: the folder that Apache Kafka made of the same file is served, whatever the file was saved in.
func TestKafkasFolderIsFound(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	file := filepath.Join(root, "server.properties")
	writeFile(t, file, "log.dirs="+root+"/düsseldorf\n")
	serveUntil(t, isServing, "--dir", filepath.Join(root, "dÃ¼sseldorf"))
	if log := serveUntil(t, isServing, "--config", file); strings.Contains(log, "formatted new") || !strings.Contains(log, "another encoding") {
		t.Errorf("a new cluster beside the old one:\n%s", log)
	}
}

// TestDoubtsOfANewCluster: an empty cluster is begun beside data, or where a disk may be missing, with a warning only.
func TestDoubtsOfANewCluster(t *testing.T) {
	root := t.TempDir()
	for _, dir := range []string{"kafka/logs", "empty", "mount", "fresh/x"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	writeFile(t, filepath.Join(root, "kafka/logs/meta.properties"), "version=1\n")
	for dir, want := range map[string]string{
		"empty":          "empty is empty",
		"mount/data":     "mount is empty",
		"kafak/logs":     "kafka/logs",
		"kafka/log":      "kafka/logs",
		"kafka/logs/new": "kafka/logs.",
		"kafka/logs":     "", // not empty
		"fresh/data":     "",
	} {
		got := strings.Join(doubts(samsa.Config{Dirs: []string{filepath.Join(root, dir)}}), "\n")
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", dir, got, want)
		}
	}
	if got := doubts(samsa.Config{Properties: map[string]string{"log.dirs": root + "/kafka/logs, " + root + "/empty"}}); got != nil {
		t.Errorf("with data in one of two: %q", got)
	}
	t.Chdir(filepath.Join(root, "empty"))
	if got := doubts(samsa.Config{Dirs: []string{defaultDir}}); got != nil {
		t.Errorf("in an empty folder: %q", got)
	}
}

// TestSettingsSayWhereTheyAre: what is wrong with a value comes with its place, and what has no effect is told.
func TestSettingsSayWhereTheyAre(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "server.properties")
	writeFile(t, file, "num.partitions=3\nlog.segment.bytes=1GB\n")
	o := serveOptions{configFile: file}
	if _, _, err := o.brokerConfig(nil); err == nil || !strings.Contains(err.Error(), "line 2 of "+file) || !strings.Contains(err.Error(), "write 1073741824") {
		t.Errorf("file: %v", err)
	}
	o.set = []string{"log.segment.bytes=1GB"} // typed by a person, and it wins
	c, warnings, err := o.brokerConfig([]string{"SAMSA_NUM_PARTITION=1"})
	if err != nil || c.Properties["log.segment.bytes"] != "1073741824" || len(warnings) != 1 {
		t.Errorf("%v, %v, %v", c.Properties, warnings, err)
	}
	if _, _, err := (&serveOptions{}).brokerConfig([]string{"SAMSA_NUM_PARTITIONS=many"}); err == nil || !strings.Contains(err.Error(), "SAMSA_NUM_PARTITIONS in the environment") {
		t.Errorf("environment: %v", err)
	}
}

// TestCheck: the settings are printed with their sources, or refused, and nothing is started or made.
func TestCheck(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	file, dir := filepath.Join(root, "server.properties"), filepath.Join(root, "data")
	writeFile(t, file, "num.partitions=3\nssl.key.password=secret\nlog.retention.hours=5\n")
	run := func(args ...string) (int, string, string) {
		var stdout, stderr lockedBuffer
		status := Main(t.Context(), append([]string{"serve", "--check", "--config", file}, args...), strings.NewReader(""), &stdout, &stderr)
		return status, stdout.String(), stderr.String()
	}
	status, out, _ := run("--dir", dir, "--set", "log.retention.hours=6")
	for _, want := range []string{"log.dirs +" + dir + " +--dir\n", "num.partitions +3 +line 1 of ", "log.retention.hours +6 +--set\n", `ssl.key.password +\[hidden\] `, "listeners +PLAINTEXT://127.0.0.1:9092 +default\n"} {
		if status != exitOK || !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("status %d, no %q in\n%s", status, want, out)
		}
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the directory was made: %v", err)
	}
	if status, out, said := run("--set", "log.retention.ms=0"); status != exitFailure || out != "" || !strings.Contains(said, "log.retention.ms must be") {
		t.Errorf("status %d, %q, %q", status, out, said)
	}
}
