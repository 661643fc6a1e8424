package metadata

import (
	"fmt"
	"strings"
)

// release is a release of Apache Kafka, with the levels of metadata.version that it has brought: from its IV0 to its newest.
type release struct {
	name        string
	first, last int16
}

func releases() []release {
	return []release{
		{"3.3", 4, 7}, {"3.4", 8, 8}, {"3.5", 9, 11}, {"3.6", 12, 14}, {"3.7", 15, 19}, {"3.8", 20, 20}, {"3.9", 21, 21},
		{"4.0", 22, 25}, {"4.1", 26, 27}, {"4.2", 28, 29}, {"4.3", 30, 30}, {"4.4", 31, 33},
	}
}

// VersionName is that of a level of metadata.version, such as 4.4-IV2; "" for levels of other times.
func VersionName(level int16) string {
	for _, r := range releases() {
		if MinMetadataVersion <= level && level <= r.last {
			return fmt.Sprintf("%s-IV%d", r.name, level-r.first)
		}
	}
	return ""
}

// ReleaseOf is the first release that knows a level; "" for levels of other times.
func ReleaseOf(level int16) string {
	name, _, _ := strings.Cut(VersionName(level), "-")
	return name
}

// ParseVersion reads the name of a level, or that of a release (3.9, 3.9.1) for its newest.
func ParseVersion(name string) (level int16, ok bool) {
	for level = MaxMetadataVersion; level >= MinMetadataVersion; level-- {
		if name == VersionName(level) || strings.HasPrefix(name+".", ReleaseOf(level)+".") {
			return level, true
		}
	}
	return 0, false
}
