package metadata

import "testing"

func TestNamesOfVersions(t *testing.T) {
	for level := MinMetadataVersion; level <= MaxMetadataVersion; level++ {
		if got, ok := ParseVersion(VersionName(level)); !ok || got != level {
			t.Errorf("level %d is called %q, which is read as %d", level, VersionName(level), got)
		}
	}
	for level, want := range map[int16]string{MinMetadataVersion - 1: "", MinMetadataVersion: "3.3-IV3", DirectoriesVersion: "3.7-IV2", 22: "4.0-IV0", MaxMetadataVersion + 1: ""} {
		if got := VersionName(level); got != want {
			t.Errorf("level %d is called %q, want %q", level, got, want)
		}
	}
	for name, want := range map[string]int16{"3.7": 19, "3.9.1": 21, "4": 0, "4.40": 0, "3.3-IV2": 0, "": 0} {
		if got, ok := ParseVersion(name); got != want || ok != (want > 0) {
			t.Errorf("%q is read as %d, want %d", name, got, want)
		}
	}
}
