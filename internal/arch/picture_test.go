package arch

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// picture reads the storey of each package that ARCHITECTURE.md draws, the top one being 1, and returns the rest of the page too.
func picture(t *testing.T) (storeys map[string]int, rest string) {
	page, err := os.ReadFile(filepath.Join("..", "..", "ARCHITECTURE.md"))
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.SplitN(string(page), "```", 3)
	storeys = map[string]int{}
	for i, storey := range strings.FieldsFunc(parts[1], func(r rune) bool { return r == '─' }) {
		for _, room := range strings.Fields(storey)[1:] {
			storeys[room] = i + 1
		}
	}
	return storeys, parts[2]
}

// The picture, the table of rooms, the edges and the folders tell the same house.
func TestThePictureIsTheHouse(t *testing.T) {
	storeys, rest := picture(t)
	built := map[string]bool{}
	storeyOf := func(pkg string) int {
		room := cmp.Or(pkg, "samsa")
		for room != "." && storeys[room] == 0 {
			room = path.Dir(room)
		}
		built[room] = true
		return storeys[room]
	}
	for _, pkg := range packages(source(t)) {
		if storeyOf(pkg) == 0 {
			t.Errorf("%s is not in the picture", pkg)
		}
	}
	for room := range storeys {
		if !built[room] || !strings.Contains(rest, "`"+room+"`") {
			t.Errorf("%s is in the picture, and not in the tree or not in the table", room)
		}
	}
	for _, e := range edges() {
		if storeyOf(e.from) > storeyOf(e.to) {
			t.Errorf("%s imports %s, which is above it", e.from, e.to)
		}
	}
}
