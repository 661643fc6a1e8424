package hunt

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"time"
)

// listsIn are the places of all lists among fields, at any depth.
func listsIn(fields map[string]any) (paths [][]string) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if list, _ := fields[name].([]any); len(list) > 0 {
			paths = append(paths, []string{name})
		}
		for _, below := range listsIn(firstOf(fields[name])) {
			paths = append(paths, append([]string{name}, below...))
		}
	}
	return paths
}

// repeated is a question in which a list has one element many times, as it is or numbered.
func (q question) repeated(path []string, times int, distinct bool) question {
	q = q.copied()
	in := q.Ask
	for _, name := range path[:len(path)-1] {
		in = firstOf(in[name])
	}
	element := in[path[len(path)-1]].([]any)[0]
	if distinct {
		element = numbered(element)
	}
	in[path[len(path)-1]] = map[string]any{"repeat": element, "times": times}
	return q
}

// A drawn round meets the longest form of a list seldom. Here every list of every story has it once.
func TestEveryListAtItsLongest(t *testing.T) {
	if os.Getenv(huntFor) == "" {
		t.Skip("part of make hunt; TestNobodyCanHurtIt draws shorter lists")
	}
	all, tried := stories(t), map[string]bool{}
	for _, story := range all {
		for at, q := range story {
			for _, path := range listsIn(q.Ask) {
				name := fmt.Sprint(q.API, path)
				if tried[name] {
					continue
				}
				tried[name] = true
				t.Run(name, func(t *testing.T) {
					long := []question{q.repeated(path, longMany, false)}
					if !creates(q.API) {
						long = append(long, q.repeated(path, longMany, true))
					}
					h := hunter{start: ownProcess, wait: 2 * mostTime}
					start := time.Now()
					if _, f := h.play(t, slices.Concat(all[0], story[:at], long)); f != nil {
						t.Errorf("%s: %s", f.kind, f.text)
					}
					t.Logf("%d MiB, %v", h.most>>20, time.Since(start))
				})
			}
		}
	}
}
