package zookeeper

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/vfs"
)

const versionDir = "version-2"

// tree is the nodes after the transaction of an id.
type tree struct {
	nodes map[string]string
	last  int64
}

// Read returns the nodes of a server. dirs are its dataDir and, if that is another one, its dataLogDir; or version-2 in them.
func Read(fsys vfs.FS, dirs ...string) (map[string]string, error) {
	files, err := list(fsys, dirs)
	if err != nil {
		return nil, err
	}
	logs := files["log"]
	if len(logs) == 0 {
		return nil, fmt.Errorf("%s: there is no log of a ZooKeeper; its dataDir and its dataLogDir are needed", strings.Join(dirs, ", "))
	}
	t, unread := newest(fsys, files["snapshot"])
	for i, f := range logs {
		if i+1 < len(logs) && logs[i+1].id <= t.last {
			continue
		}
		if err := f.read(fsys, t.log); err != nil {
			return nil, errors.Join(err, unread)
		}
	}
	return t.nodes, nil
}

// newest is the newest snapshot that is whole, or the empty tree; and what is wrong with newer ones.
func newest(fsys vfs.FS, snapshots []file) (t *tree, unread error) {
	for _, f := range slices.Backward(snapshots) {
		t = &tree{nodes: map[string]string{}, last: f.id}
		err := f.read(fsys, t.snapshot)
		if err == nil {
			return t, unread
		}
		unread = errors.Join(unread, err)
	}
	return &tree{nodes: map[string]string{}}, unread
}

// transaction applies the next one. A snapshot may have some of those behind its id; applied again they come to the same.
func (t *tree) transaction(d *decoder) error {
	d.take(sessionBytes)
	id, _, kind := d.long(), d.long(), d.int()
	switch {
	case id <= t.last:
		return d.err
	case id != t.last+1 && uint32(id) != 1: // the low half counts anew under each leader
		return fmt.Errorf("transactions between %#x and %#x are missing", t.last, id)
	}
	if t.last = id; kind != opMulti {
		return t.change(kind, d)
	}
	var kinds []int64
	var bodies []string
	d.list(func() { kinds, bodies = append(kinds, d.int()), append(bodies, d.text()) })
	if slices.Contains(kinds, opError) { // all or nothing
		return d.err
	}
	for i, body := range bodies {
		d.err = cmp.Or(d.err, t.change(kinds[i], &decoder{r: strings.NewReader(body)}))
	}
	return d.err
}

// The kinds of transactions that Kafka's nodes are changed by.
const (
	opError   = -1
	opCreate  = 1
	opDelete  = 2
	opSetData = 5
	opMulti   = 14
	opCreate2 = 15
)

func (t *tree) change(kind int64, d *decoder) error {
	switch kind {
	case opCreate, opCreate2, opSetData:
		path := d.text()
		t.nodes[path] = d.text()
	case opDelete:
		delete(t.nodes, d.text())
	}
	return d.err
}

// file is a snapshot or a log, with the transaction id of its name.
type file struct {
	path string
	id   int64
}

func (f file) read(fsys vfs.FS, decode func(io.Reader) error) error {
	in, err := fsys.OpenFile(f.path, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	if err := errors.Join(decode(bufio.NewReaderSize(io.NewSectionReader(in, 0, math.MaxInt64), 64<<10)), in.Close()); err != nil {
		return fmt.Errorf("%s: %w", f.path, err)
	}
	return nil
}

// list returns the files by what their names begin with, oldest first.
func list(fsys vfs.FS, dirs []string) (map[string][]file, error) {
	files := map[string][]file{}
	for _, dir := range dirs {
		if holds(fsys, dir) {
			dir = filepath.Join(dir, versionDir)
		}
		entries, err := fsys.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			kind, digits, _ := strings.Cut(e.Name(), ".")
			if id, err := strconv.ParseInt(digits, 16, 64); err == nil {
				files[kind] = append(files[kind], file{filepath.Join(dir, e.Name()), id})
			}
		}
	}
	for _, some := range files {
		slices.SortFunc(some, func(a, b file) int { return cmp.Compare(a.id, b.id) })
	}
	return files, nil
}

func holds(fsys vfs.FS, dir string) bool {
	_, err := fsys.Stat(filepath.Join(dir, versionDir))
	return err == nil
}

// Near returns the directories of a server where the usual installations have them, seen from a log directory: in a folder
// "zookeeper" beside it or beside its parent.
func Near(fsys vfs.FS, logDir string) (dirs []string) {
	for _, up := range []string{"..", "../.."} {
		for _, below := range []string{"", "data", "log", "datalog"} {
			if dir := filepath.Join(logDir, up, "zookeeper", below); holds(fsys, dir) {
				dirs = append(dirs, dir)
			}
		}
		if len(dirs) > 0 {
			break
		}
	}
	return dirs
}
