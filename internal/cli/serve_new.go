package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/layout"
)

// neighboursLooked bounds how many folders are looked at for data that a new cluster would lie beside.
const neighboursLooked = 1000

// doubts are what speaks against a new, empty cluster where the broker is about to begin one: a disk that is not mounted, or
// data under a name that is nearly the same. There are none when the directories hold something, or when they are new in every respect.
func doubts(c samsa.Config) []string {
	dirs := slices.Clone(c.Dirs)
	if len(dirs) == 0 {
		for dir := range strings.SplitSeq(cmp.Or(c.Properties["log.dirs"], c.Properties["log.dir"]), ",") {
			dirs = append(dirs, strings.TrimSpace(dir))
		}
	}
	for i, dir := range dirs {
		abs, err := filepath.Abs(dir)
		if err != nil || !isEmpty(dir) {
			return nil
		}
		dirs[i] = abs
	}
	var found []string
	for _, dir := range dirs {
		at, missing := existing(dir)
		if here, err := os.Getwd(); isEmpty(at) && !isMounted(at) && (err != nil || at != here) {
			found = append(found, fmt.Sprintf("a new, empty cluster begins in %s, for %s is empty. If there should be data, stop the broker: its disk may not be mounted", dir, at))
		}
		if data := neighbours(at, missing, dirs); len(data) > 0 {
			found = append(found, fmt.Sprintf("a new, empty cluster begins in %s, while there is data in %s. If that was meant, stop the broker and correct the name", dir, strings.Join(data, ", ")))
		}
	}
	return found
}

// existing returns the part of dir that is there, and the rest.
func existing(dir string) (at, missing string) {
	at = dir
	for {
		if _, err := os.Stat(at); err == nil || at == filepath.Dir(at) {
			return at, missing
		}
		at, missing = filepath.Dir(at), filepath.Join(filepath.Base(at), missing)
	}
}

// neighbours are log directories that dir could be a misspelling of, or lies in. at is the part of dir that is there.
func neighbours(at, missing string, but []string) []string {
	if missing == "" {
		at, missing = filepath.Dir(at), filepath.Base(at)
	}
	var found []string
	take := func(dir string) {
		if _, err := os.Stat(filepath.Join(dir, layout.MetaPropertiesFile)); err == nil && !slices.Contains(but, dir) && !slices.Contains(found, dir) {
			found = append(found, dir)
		}
	}
	take(at)
	entries, _ := os.ReadDir(at) // what cannot be read tells nothing
	_, deeper, _ := strings.Cut(missing, string(filepath.Separator))
	for _, e := range entries[:min(len(entries), neighboursLooked)] {
		take(filepath.Join(at, e.Name(), deeper))
		take(filepath.Join(at, e.Name()))
	}
	return found
}

// isEmpty tells whether dir holds nothing, or is not there.
func isEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	return os.IsNotExist(err) || err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != "lost+found" })
}
