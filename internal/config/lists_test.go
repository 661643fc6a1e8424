package config

import (
	"strconv"
	"strings"
	"testing"
)

// With a search of the list for each element these took minutes.
func TestLongLists(t *testing.T) {
	words := make([]string, 200_000)
	for i := range words {
		words[i] = strconv.Itoa(i)
	}
	list := strings.Join(words, ",")
	if got := changeList(list, list+",new", true); got != list+",new" {
		t.Errorf("appended: %d bytes, want %d", len(got), len(list)+4)
	}
	if got := changeList(list+",left", list, false); got != "left" {
		t.Errorf("subtracted: %.50s", got)
	}
	static, _, err := Load(map[string]string{"node.id": "1", "sasl.enabled.mechanisms": list + "," + list})
	if err != nil || len(Layers{Static: static}.List("sasl.enabled.mechanisms")) != len(words) {
		t.Errorf("a list with every word twice: %.200v", err)
	}
}
