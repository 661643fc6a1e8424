package config

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"unicode"
)

// folderKeys are the settings that name folders for data.
var folderKeys = []string{"log.dir", "log.dirs", "metadata.log.dir"}

// oddFolders warns of folders whose names nobody means. They are taken as they stand all the same, as Apache Kafka does.
func oddFolders(props map[string]string) []Warning {
	var warnings []Warning
	for _, key := range folderKeys {
		for _, dir := range splitList(strings.TrimSpace(props[key])) {
			if why := oddFolder(dir); why != "" {
				warnings = append(warnings, Warning{Key: key, Text: fmt.Sprintf("%s: the folder is called %q: %s", key, dir, why)})
			}
		}
	}
	return warnings
}

// oddFolder says what is odd about the name of a folder, "" for nothing.
func oddFolder(dir string) string {
	parts := strings.Split(dir, "/")
	windows := runtime.GOOS == "windows"
	switch {
	case slices.Contains(parts, "~"):
		return "~ is not replaced by your home folder"
	case strings.ContainsAny(dir, `"`) || len(dir) > 1 && dir[0] == '\'' && dir[len(dir)-1] == '\'':
		return "quotes are a part of the name"
	case strings.Contains(dir, " #"):
		return "a comment is one only on a line of its own"
	case strings.ContainsFunc(dir, unicode.IsControl):
		return `a backslash with t, n, r or f behind it became another character; write / or \\`
	case strings.Contains(dir, "$") && !windows:
		return "variables are not replaced"
	case !windows && strings.Contains(dir, `\`), !windows && len(dir) > 1 && dir[1] == ':', windows && len(dir) > 2 && dir[1] == ':' && !strings.ContainsAny(dir[2:3], `/\`):
		return `folders are separated by / here, and a single backslash is dropped`
	case strings.HasPrefix(dir, "file:"):
		return "it is taken as a path, not as an address"
	case slices.ContainsFunc(parts, func(p string) bool { return strings.TrimSpace(p) != p }):
		return "a blank at the start or end of a name is a part of it"
	}
	return ""
}

// SpeltFolders returns value, which names folders for data if name does, with each folder that holds nothing as it is spelt where one
// that does was spelt after reading the same bytes in another encoding. Java reads properties files as ISO 8859-1, whatever they are in.
func SpeltFolders(name, value string, holds func(dir string) bool) string {
	if !slices.Contains(folderKeys, name) || !strings.ContainsFunc(value, func(r rune) bool { return r > unicode.MaxASCII }) {
		return value
	}
	dirs := splitList(strings.TrimSpace(value))
	for i, dir := range dirs {
		if holds(dir) {
			continue
		}
		for _, other := range []string{asLatin1(dir), toLatin1(dir)} {
			if other != dir && holds(other) {
				dirs[i] = other
				break
			}
		}
	}
	return strings.Join(dirs, ",")
}

// asLatin1 is what somebody reads who takes the bytes of s for ISO 8859-1.
func asLatin1(s string) string {
	var out strings.Builder
	for i := range len(s) {
		out.WriteRune(rune(s[i]))
	}
	return out.String()
}

// toLatin1 is s as bytes of ISO 8859-1, which a file system takes for a name too; s itself if it has other letters.
func toLatin1(s string) string {
	var out []byte
	for _, r := range s {
		if r > unicode.MaxLatin1 {
			return s
		}
		out = append(out, byte(r))
	}
	return string(out)
}
