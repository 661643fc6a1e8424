package pathtext

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func FuzzSpellings(f *testing.F) {
	for _, path := range []string{"", "/düsseldorf", "/caf\xe9", "\xff\xfe00", "\ufffd\xe9e9", `C:\xe9`, "\xed\xa0\x80", "a\x00", "\x00zz"} {
		f.Add(path)
	}
	f.Fuzz(func(t *testing.T, path string) {
		for _, text := range []string{Pack(path), Show(path)} {
			if !utf8.ValidString(text) || utf8.ValidString(path) && text != path {
				t.Errorf("%q is spelt %q", path, text)
			}
		}
		if back := Unpack(Pack(path)); back != path && !strings.Contains(path, "\x00") {
			t.Errorf("%q comes back as %q", path, back)
		}
	})
}
