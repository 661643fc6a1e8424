package repair

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/samsalog/samsa/vfs"
)

func TestJournalKeepsPathsThatAreNotUTF8(t *testing.T) {
	mem, dir := vfs.NewMem(), absolute("/caf\xe9")
	j, err := createJournal(mem, dir, "/", time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	want := op{Op: "rename", Path: "\xe0", To: "\xe1", Saved: "\xe2", Staged: "\xe3"}
	if err := errors.Join(j.write(want), j.close()); err != nil {
		t.Fatal(err)
	}
	j, ops, err := openJournal(mem, j.own(j.name+journalSuffix))
	if err != nil {
		t.Fatal(err)
	}
	if err := j.close(); err != nil || j.dir != dir || !reflect.DeepEqual(ops[1:], []op{want}) {
		t.Errorf("%q, %#v, %v", j.dir, ops, err)
	}
}
