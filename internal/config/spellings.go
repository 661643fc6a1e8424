package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/samsalog/samsa/internal/samedir"
	"github.com/samsalog/samsa/vfs"
)

// OneSpelling has props name each log directory once, and by the same path in every setting.
func OneSpelling(fsys vfs.FS, props map[string]string) (warnings []Warning) {
	key := "log.dirs"
	if props[key] == "" {
		key = "log.dir"
	}
	given := splitList(strings.TrimSpace(props[key]))
	dirs := samedir.Once(fsys, given...)
	if len(dirs) < len(given) && !slices.Contains(given, "") { // an empty one is for Load to refuse
		props[key] = strings.Join(dirs, ",")
		text := fmt.Sprintf("%s names a directory twice, which an Apache Kafka may refuse; it is taken as %s", key, props[key])
		warnings = append(warnings, Warning{Key: key, Text: text})
	}
	if dir := strings.TrimSpace(props["metadata.log.dir"]); dir != "" {
		props["metadata.log.dir"] = samedir.AsIn(fsys, dirs, dir)
	}
	if cordoned := splitList(strings.TrimSpace(props["cordoned.log.dirs"])); len(cordoned) > 0 {
		for i, dir := range cordoned {
			cordoned[i] = samedir.AsIn(fsys, dirs, dir)
		}
		props["cordoned.log.dirs"] = strings.Join(cordoned, ",")
	}
	return warnings
}
