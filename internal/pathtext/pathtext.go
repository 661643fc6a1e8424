package pathtext

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

const packed = "\x00"

// Show spells a path for people.
func Show(path string) string { return escape(path, `\x`) }

// Pack spells a path for Unpack.
func Pack(path string) string { return escape(path, packed) }

func escape(path, mark string) string {
	if utf8.ValidString(path) {
		return path
	}
	var text []byte
	for path != "" {
		r, n := utf8.DecodeRuneInString(path)
		if r == utf8.RuneError && n == 1 {
			text = fmt.Appendf(text, "%s%02x", mark, path[0])
		} else {
			text = append(text, path[:n]...)
		}
		path = path[n:]
	}
	return string(text)
}

// Unpack returns the path that Pack was given. A mark without digits stays, so that the result names no file.
func Unpack(text string) string {
	var path []byte
	for {
		before, after, _ := strings.Cut(text, packed)
		if len(after) < 2 {
			break
		}
		b, err := strconv.ParseUint(after[:2], 16, 8)
		if err != nil {
			break
		}
		path, text = append(append(path, before...), byte(b)), after[2:]
	}
	return string(path) + text
}

// Each returns a new list, never nil, with each path as spell has it.
func Each(paths []string, spell func(string) string) []string {
	out := make([]string, len(paths))
	for i, path := range paths {
		out[i] = spell(path)
	}
	return out
}
