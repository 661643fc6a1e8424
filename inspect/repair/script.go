package repair

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/inspect/logfile"
	"github.com/samsalog/samsa/internal/layout"
)

// Change is a step of a plan that the caller makes: see Options.Script.
type Change struct {
	// Kind is rename, replace (the file gets Content), append (Content is written at Position, in place of all that is there and
	// behind) or move (the file is taken away).
	Kind string
	// Dir is the log directory: Options.Dir or one of Others. Path, and To of a rename, are relative to it.
	Dir, Path, To string
	Position      int64
	Content       []byte
	// Why is for people.
	Why string
}

// errServedSince: the metadata log has gone on behind what a script appended, and clients have seen that.
var errServedSince = errors.New("a broker has run on the directory since, so this can no longer be taken back")

// scriptPlan makes actions of the caller's changes.
func (o *Options) scriptPlan(ctx context.Context) (*Plan, error) {
	changes, err := o.Script(ctx)
	if err != nil {
		return nil, err
	}
	p := &planner{plan: &Plan{}}
	for _, c := range changes {
		p.add(c.Kind, filepath.Join(c.Dir, c.Path), -1, -1, c.Why, func(j *journal) error {
			if err := j.witness(""); err != nil {
				return err
			}
			there, err := j.enter(c.Dir)
			if err != nil {
				return err
			}
			return there.change(c)
		})
	}
	return p.plan, nil
}

func (j *journal) change(c Change) error {
	path := j.path(c.Path)
	switch c.Kind {
	case "rename":
		if exists(j.fs, j.path(c.To)) {
			return fmt.Errorf("%s is in the way", j.path(c.To))
		}
		return j.do(op{Op: "rename", Path: filepath.ToSlash(c.Path), To: filepath.ToSlash(c.To), Why: c.Why})
	case "replace":
		return j.replace(path, c.Why, c.Content)
	case "append":
		return j.append(path, c.Why, c.Position, c.Content)
	case "move":
		return j.move(path, c.Why)
	}
	return fmt.Errorf("%q is no kind of change", c.Kind)
}

// enter returns the journal as it works in a log directory of the node. A line tells of the directory before any file is put there.
func (j *journal) enter(dir string) (*journal, error) {
	if dir = absolute(dir); dir == absolute(j.dir) {
		return j, nil
	}
	there := j.in(dir)
	if slices.Contains(j.others, dir) {
		return there, nil
	}
	j.others = append(j.others, dir)
	return there, there.write(op{Op: "enter"})
}

// in is the journal for lines about another log directory; "" is its own. What is saved stays there, on the same disk.
func (j *journal) in(dir string) *journal {
	if dir == "" {
		return j
	}
	return &journal{lines: j.lines, fs: j.fs, dir: dir, home: dir, elsewhere: dir}
}

// witness writes down the election that the metadata log is in, once: each start of a node begins a new one. That of a
// member does not, but makes its metadata log grow; home is then the log directory with it.
func (j *journal) witness(home string) error {
	if j.election != nil {
		return nil
	}
	state, err := j.lastRun(home)
	if err != nil {
		return err
	}
	j.election = &op{Op: "witness", Root: home, Old: state}
	return j.write(*j.election)
}

// lastRun is something that changes whenever the node runs.
func (j *journal) lastRun(home string) ([]byte, error) {
	if home == "" {
		return j.quorumState()
	}
	list, err := logfile.List(j.fs, filepath.Join(home, layout.MetadataDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || len(list.Segments) == 0 {
		return nil, err
	}
	last := list.Segments[len(list.Segments)-1]
	return fmt.Append(nil, last.Base, last.Log), nil
}

func (j *journal) quorumState() ([]byte, error) {
	state, err := readFile(j.fs, filepath.Join(j.dir, layout.MetadataDir, layout.QuorumStateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return state, err
}

// untouched says why the lines of a script no longer fit the directories (REP-6).
func (j *journal) untouched() error {
	if j.election == nil {
		return nil
	}
	state, err := j.lastRun(j.election.Root)
	if err != nil {
		return err
	}
	if !bytes.Equal(state, j.election.Old) {
		return errServedSince
	}
	for _, dir := range j.others {
		if !exists(j.fs, filepath.Join(dir, layout.MetaPropertiesFile)) {
			return fmt.Errorf("the repair worked in %s too, which is no log directory now", dir)
		}
	}
	return nil
}
