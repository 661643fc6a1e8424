package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFormatAMember(t *testing.T) {
	a, b, used := filepath.Join(t.TempDir(), "a"), t.TempDir(), t.TempDir()
	noError(t, os.Mkdir(filepath.Join(used, "orders-0"), 0o755))
	for _, c := range []struct {
		command, dirs, want string
		status              int
	}{
		{"serve", a, "samsa format", exitFailure},
		{"format", a, "--cluster-id", exitUsage},
		{"format -t one", a, "formatted " + a, exitOK},
		{"format -t one", a, "formatted already", exitOK},
		{"format -t two", a + "," + b, "belongs to node 2 of cluster one", exitFailure},
		{"format -t one", b + "," + used, "is not empty", exitFailure},
		{"format -t one", a + "," + b, "formatted " + b, exitOK},
	} {
		args := strings.Fields(c.command + " -s process.roles=broker -s node.id=2 -s controller.listener.names=C -s controller.quorum.voters=1@127.0.0.1:1")
		var out bytes.Buffer
		if status := Main(t.Context(), append(args, "-s", "log.dirs="+c.dirs), nil, &out, &out); status != c.status || !strings.Contains(out.String(), c.want) {
			t.Errorf("%+v: status %d, %s", c, status, &out)
		}
	}
	if entries, err := os.ReadDir(a); err != nil || len(entries) != 1 {
		t.Errorf("want meta.properties alone: %v, %v", entries, err)
	}
}
