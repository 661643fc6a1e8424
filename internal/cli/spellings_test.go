package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/layout"
)

// Two spellings of one directory are one, for every command.
func TestSpellingsOfOneDirectory(t *testing.T) {
	for _, other := range []string{"data", "./data/", "link", "above/data"} {
		t.Run(other, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			root := t.TempDir()
			t.Chdir(root)
			dir := filepath.Join(root, "data")
			if err := os.Symlink(root, "above"); err != nil {
				t.Skip("no symbolic links here: ", err)
			}
			must(os.Symlink("data", "link"))
			if other == "link" {
				must(os.Mkdir(dir, 0o755))
			}
			serve := func(readOnly bool) {
				t.Helper()
				props := map[string]string{"log.dirs": dir + "," + other, "metadata.log.dir": other}
				b, err := samsa.Start(t.Context(), samsa.Config{Listen: "127.0.0.1:0", ReadOnly: readOnly, Properties: props})
				must(err)
				must(b.Shutdown(context.Background()))
			}
			serve(false)
			withPartitions(t, dir)
			must(os.WriteFile("server.properties", []byte("log.dirs="+other+"\nmetadata.log.dir="+other+"/\n"), 0o644))

			_, errs := offline(t, exitOK, "verify", dir, other)
			contains(t, errs, "3 partitions")
			_, errs = offline(t, exitOK, "repair", dir, "--log-dirs", other, "--metadata", other)
			contains(t, errs, "Nothing to repair")
			out, _ := offline(t, exitOK, "adopt", dir, "--config", "server.properties")
			contains(t, out, "would take it")
			offline(t, exitOK, "adopt", dir, other, "--save", "saved")

			must(os.RemoveAll(filepath.Join(dir, layout.MetadataDir)))
			serve(true)
			offline(t, exitOK, "adopt", dir, "--config", "server.properties", "--from-logs", "--yes")
			withDirs(t, []string{other, dir}, func(s shell) {
				s.equal(s.ok("", "consume", "m", "--partition", "1", "--to", "end"), "d\ne\nf\n")
				must(os.Symlink(filepath.Join(other, "m-1"), "partition"))
				if _, errs := offline(t, exitFailure, "repair", "partition", "--yes"); !strings.Contains(errs, "in use") {
					t.Error(errs)
				}
			})
		})
	}
}
