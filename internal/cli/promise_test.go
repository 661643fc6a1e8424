package cli

import (
	"os"
	"strings"
	"testing"
)

// Every command of the first release still takes every flag that it took.
func TestReleasedFlagsStay(t *testing.T) {
	t.Parallel()
	released, err := os.ReadFile("testdata/flags-2d29fa9.txt")
	if err != nil {
		t.Fatal(err)
	}
	root := newRootCommand()
	root.InitDefaultCompletionCmd()
	for line := range strings.Lines(string(released)) {
		words, flag, _ := strings.Cut(strings.TrimSpace(line), " --")
		cmd, rest, err := root.Find(strings.Fields(words))
		if err != nil || len(rest) > 0 {
			t.Errorf("samsa %s is gone: %v", words, err)
			continue
		}
		if cmd.InitDefaultHelpFlag(); cmd.Flag(flag) == nil {
			t.Errorf("samsa %s has lost --%s", words, flag)
		}
	}
}
