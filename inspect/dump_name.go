package inspect

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/internal/logscan"
	"github.com/samsalog/samsa/record"
)

// fileTypes are the endings that are understood.
var fileTypes = []string{"log", "checkpoint", "index", "timeindex", "txnindex", "snapshot"}

// typeOf is how a file is read: as its last ending that is a type says. What follows that one tells what became of the file, not
// what is in it: …log.deleted waits for its deletion, …log.bak, …log.1 and …log.gz are copies.
func typeOf(path string) string {
	endings := strings.Split(filepath.Base(path), ".")[1:]
	for _, e := range slices.Backward(endings) {
		if e, _, _ = strings.Cut(e, " "); slices.Contains(fileTypes, e) { // "log (1)", "log copy"
			return e
		}
	}
	return ""
}

// recognize is typeOf for names that have no such ending: a file that begins with a batch is a log. The error says why a file
// cannot be dumped.
func (d *dumper) recognize(path string) (string, error) {
	if typ := typeOf(path); typ != "" {
		return typ, nil
	}
	info, err := d.FS.Stat(path)
	switch {
	case err != nil:
		return "", err
	case info.IsDir():
		return "", errors.New("a directory with nothing in it that could be dumped")
	}
	if _, err := d.firstOffset(path); err == nil {
		return "log", nil
	}
	return "", fmt.Errorf("neither does its name end with a type that is known (.%s), nor does it begin with a batch; the small files without such an ending are text", strings.Join(fileTypes, ", ."))
}

// offsetDigits is how many digits the base offset has in the name of a segment's file.
const offsetDigits = 20

// baseOffset is the number before the first dot of a segment file's name. A copy may be called otherwise; then the first batch of
// the log tells.
func (d *dumper) baseOffset(path string) (int64, error) {
	stem, _, _ := strings.Cut(filepath.Base(path), ".")
	if n, err := strconv.ParseInt(stem, 10, 64); err == nil {
		return n, nil
	}
	if len(stem) > offsetDigits { // "00000000000000000000 (1)"
		if n, err := strconv.ParseInt(stem[:offsetDigits], 10, 64); err == nil {
			return n, nil
		}
	}
	n, err := d.firstOffset(d.sibling(path, "log"))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	if err != nil {
		return 0, fmt.Errorf("the name does not begin with an offset: %q, and no batch tells it: %w", stem, err)
	}
	return n, nil
}

// firstOffset is that of the first batch in a log.
func (d *dumper) firstOffset(path string) (int64, error) {
	f, size, err := d.open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	r := logscan.NewReader(f, 0, size)
	defer r.Close()
	if !r.Next() || !r.Valid() {
		return 0, errors.Join(r.Err(), fmt.Errorf("%s: %w: it does not begin with a whole batch", path, record.ErrCorruptBatch))
	}
	return int64(r.Header().BaseOffset), nil
}

// sibling is the file of another type that belongs to the same segment: beside a copy the copy, if there is one.
func (d *dumper) sibling(path, typ string) string {
	dir, name := filepath.Split(path)
	stem, _, _ := strings.Cut(name, ".")
	plain := filepath.Join(dir, stem+"."+typ)
	own := typeOf(path)
	if own == "" {
		return path // a log that was recognized by its content
	}
	at := strings.LastIndex(name, "."+own)
	copied := filepath.Join(dir, name[:at]+"."+typ+name[at+1+len(own):])
	if _, err := d.FS.Stat(copied); errors.Is(err, fs.ErrNotExist) {
		return plain
	}
	return copied
}
