package samedir

import (
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/vfs"
)

// Is reports whether a and b are one directory, or will be once it is made. The empty path is none.
func Is(fsys vfs.FS, a, b string) bool {
	if a == "" || b == "" {
		return false
	}
	if a, b = absolute(a), absolute(b); a == b {
		return true
	}
	x, errA := fsys.Stat(a)
	y, errB := fsys.Stat(b)
	if errA == nil && errB == nil {
		return vfs.SameFile(x, y)
	}
	return a != filepath.Dir(a) && filepath.Base(a) == filepath.Base(b) && Is(fsys, filepath.Dir(a), filepath.Dir(b))
}

// Once returns dirs with each directory once (SAME-1), and without empty paths.
func Once(fsys vfs.FS, dirs ...string) []string {
	var out []string
	for _, dir := range dirs {
		if dir != "" && !slices.Contains(out, AsIn(fsys, out, dir)) {
			out = append(out, dir)
		}
	}
	return out
}

// AsIn returns dir as dirs spell it, and as it is if it is none of them.
func AsIn(fsys vfs.FS, dirs []string, dir string) string {
	for _, other := range dirs {
		if Is(fsys, other, dir) {
			return other
		}
	}
	return dir
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return filepath.Clean(path)
}
