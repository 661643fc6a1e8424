package cli

import (
	"strings"
	"testing"
)

// Every offline command leads to the way back from a deletion, and that shows its plan first.
func TestDeletedByMistake(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	withPartitions(t, dir)
	with(t, dir, func(s shell) { s.ok("", "topics", "delete", "m") })
	out, errs := offline(t, exitOK, "repair", dir, "--undelete", "m")
	contains(t, out+errs, "topic m comes back with 6 records in 2 partitions", "nothing was changed")
	for _, command := range []string{"verify", "adopt", "repair"} {
		out, _ := offline(t, exitOK, command, dir)
		contains(t, out, "6 records of m can still be had", "do not start a broker", "--undelete m", "m-0.")
	}
	_, errs = offline(t, exitFailure, "repair", dir, "--undelete", "n")
	contains(t, errs, "nothing of it is on disk", "left of: m")
	offline(t, exitUsage, "repair", dir, "--undelete", "", "--yes")

	_, errs = offline(t, exitOK, "repair", dir, "--undelete", "m", "--yes")
	_, journal, _ := strings.Cut(errs, "--undo ")
	offline(t, exitOK, "repair", "--undo", strings.TrimSpace(journal))
	offline(t, exitOK, "repair", dir, dir+"/.", "--undelete", "m", "--yes")
	if out, _ := offline(t, exitOK, "verify", dir); out != "" {
		t.Error(out)
	}
	with(t, dir, func(s shell) { s.equal(s.ok("", "consume", "m", "--partition", "1", "--to", "end"), "d\ne\nf\n") })
}
