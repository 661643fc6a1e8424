package cli

import (
	"path/filepath"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/vfs"
)

// onceEach are the paths without those that lead where an earlier one does. There may be thousands, from a pattern.
func onceEach(paths []string) (out []string) {
	seen := map[string]bool{}
	for _, path := range paths {
		if target := resolved(path); !seen[target] {
			seen[target], out = true, append(out, inLogDir(path))
		}
	}
	return out
}

// inLogDir follows a link from elsewhere to a partition's directory: its name, lock and checkpoints are those of its log directory.
func inLogDir(path string) string {
	if verify.IsPartition(vfs.NewOS(), path) && nodeOfDir(filepath.Dir(filepath.Clean(path))) == "" {
		if target := resolved(path); nodeOfDir(filepath.Dir(target)) != "" {
			return target
		}
	}
	return path
}

// resolved is the absolute path without links; the path itself if it leads nowhere.
func resolved(path string) string {
	target, err := filepath.Abs(path)
	if err == nil {
		target, err = filepath.EvalSymlinks(target)
	}
	if err != nil {
		return path
	}
	return target
}
