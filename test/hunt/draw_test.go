package hunt

import (
	"encoding/hex"
	"encoding/json"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// spot is one field of one version of an API.
type spot struct {
	key, version int16
	path         []string // names of fields; lists on the way have one element
	kind         reflect.Type
}

// spots are all fields of a request, those that the version has not too: asking is cheaper than knowing.
func spots(key, version int16) []spot {
	var out []spot
	var walk func(t reflect.Type, path []string)
	walk = func(t reflect.Type, path []string) {
		for i := range t.NumField() {
			f := t.Field(i)
			if f.Name == "Version" && len(path) == 0 || f.Name == "UnknownTags" {
				continue
			}
			here := append(slices.Clip(path), f.Name)
			out = append(out, spot{key, version, here, f.Type})
			if inner := structOf(f.Type); inner != nil {
				walk(inner, here)
			}
		}
	}
	walk(reflect.TypeOf(kmsg.RequestForKey(key)).Elem(), nil)
	return out
}

// structOf is the structure that a field has, one or several; nil: none.
func structOf(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() == reflect.Struct {
		return t
	}
	return nil
}

// drawer makes questions. What it draws depends on its source alone.
type drawer struct {
	*rand.Rand
	stories [][]question
	many    int // elements of the longest lists
}

// story tells one that has the API of a spot, with something odd in that spot. What comes before makes it matter, and
// what comes after meets what it did.
func (d drawer) story(s spot) []question {
	api := kmsg.NameForKey(s.key)
	var all []int // places of the API in all stories
	for i, story := range d.stories {
		for _, q := range story {
			if q.API == api {
				all = append(all, i)
			}
		}
	}
	if len(all) == 0 {
		return []question{d.odd(s, question{API: api})}
	}
	var out []question
	told := d.stories[pick(d, all...)]
	var places []int
	for i, q := range told {
		if q.API == api {
			places = append(places, i)
		}
		out = append(out, q.copied())
	}
	at := pick(d, places...)
	if d.IntN(5) == 0 {
		out[at].Ask = nil // everything is drawn
	}
	out[at] = d.odd(s, out[at])
	if d.IntN(20) == 0 {
		client := d.text()
		for i := range out {
			out[i].Client = client
		}
	}
	return out
}

// odd changes one field of a question. Fields on the way that the question has not are drawn.
func (d drawer) odd(s spot, q question) question {
	q.Version = s.version
	t := reflect.TypeOf(kmsg.RequestForKey(s.key)).Elem()
	if q.Ask == nil {
		q.Ask = d.fields(t)
	}
	in := q.Ask
	for _, name := range s.path[:len(s.path)-1] {
		f, _ := t.FieldByName(name)
		t = structOf(f.Type)
		if inner := firstOf(in[name]); inner != nil {
			in = inner
			continue
		}
		inner := d.fields(t)
		in[name] = inner
		if f.Type.Kind() == reflect.Slice {
			in[name] = []any{inner}
		}
		in = inner
	}
	last := s.path[len(s.path)-1]
	usual, ok := in[last]
	if list, isList := usual.([]any); !ok || isList && len(list) == 0 {
		usual = d.ordinary(last, s.kind)
	}
	in[last] = d.extreme(s, usual)
	if d.IntN(20) == 0 {
		d.spoil(&q)
	}
	return q
}

// firstOf is a structure, or the first of several; nil: there is none.
func firstOf(x any) map[string]any {
	if list, ok := x.([]any); ok && len(list) > 0 {
		x = list[0]
	}
	m, _ := x.(map[string]any)
	return m
}

// spoil changes bytes of the encoded request.
func (d drawer) spoil(q *question) {
	if d.IntN(2) == 0 {
		q.Cut = 1 + d.IntN(80)
		return
	}
	q.Patch = append(q.Patch, patch{At: d.IntN(80), Hex: d.spoilt()})
}

func (d drawer) spoilt() string {
	b := make([]byte, 1+d.IntN(5))
	for i := range b {
		b[i] = [...]byte{0xff, 0x7f, 0x80, 0, 1}[d.IntN(5)]
	}
	return hex.EncodeToString(b)
}

// fields draws ordinary values for all fields of a structure.
func (d drawer) fields(t reflect.Type) map[string]any {
	out := map[string]any{}
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Name != "Version" && f.Name != "UnknownTags" {
			out[f.Name] = d.ordinary(f.Name, f.Type)
		}
	}
	return out
}

func (d drawer) ordinary(name string, t reflect.Type) any {
	switch t.Kind() {
	case reflect.Pointer:
		if d.IntN(4) == 0 {
			return nil
		}
		return d.ordinary(name, t.Elem())
	case reflect.Struct:
		return d.fields(t)
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return d.blob(name)
		}
		return []any{d.ordinary(name, t.Elem())}
	case reflect.Array:
		return "$" + name
	case reflect.Bool:
		return d.IntN(2) == 0
	case reflect.String:
		return d.word(name)
	}
	return d.number(name)
}

func (d drawer) blob(name string) any {
	if name == "Records" {
		return map[string]any{"records": 1 + d.IntN(3), "transactional": d.IntN(3) == 0}
	}
	return pick[any](d, "$"+name, "bytes", map[string]any{"hex": "0001000000010002743000000000"})
}

// number is one that makes sense where it stands, mostly.
func (d drawer) number(name string) any {
	switch {
	case strings.Contains(name, "Millis") || strings.Contains(name, "Wait") || strings.Contains(name, "Timeout"):
		return pick(d, 0, 10, 30)
	case name == "MaxBytes" || name == "PartitionMaxBytes":
		return 100_000
	case name == "NumPartitions" || name == "Count" || name == "ReplicationFactor":
		return pick(d, -1, 1, 2, 3)
	}
	return pick[any](d, "$"+name, "$"+name, 0, 1, -1, 2)
}

// word is a name that exists, mostly.
func (d drawer) word(name string) any {
	switch {
	case strings.Contains(name, "Transactional"):
		return pick(d, "x0", "x1")
	case strings.Contains(name, "Topic"):
		return pick(d, "t0", "t1", "t2", "new")
	case strings.Contains(name, "Group"):
		return pick(d, "classic", "consumer", "shared", "streams", "new")
	case name == "MemberID" || name == "InstanceID":
		return pick(d, "$MemberID", "m0", "m1", "")
	case name == "Value":
		return pick(d, "1", "1000", "compact", "true", "0:1")
	}
	return pick(d, "t0", "1", "classic", "x0", "consumer", "range", "retention.ms", "cleanup.policy", "uniform", "", "user", "metadata.version")
}

func pick[T any](d drawer, from ...T) T { return from[d.IntN(len(from))] }

// extreme is a value that nobody should send.
func (d drawer) extreme(s spot, ordinary any) any {
	t := s.kind
	if t.Kind() == reflect.Pointer {
		if d.IntN(6) == 0 {
			return nil
		}
		t = t.Elem()
	}
	switch t.Kind() {
	case reflect.String:
		return d.text()
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return d.bytes(s.path[len(s.path)-1])
		}
		return d.list(s, ordinary)
	case reflect.Array:
		return map[string]any{"hex": strings.Repeat(pick(d, "00", "ff", "07"), 16)}
	case reflect.Bool, reflect.Struct:
		return ordinary
	}
	bits := t.Bits()
	return pick[any](d, -1, 0, -2, int64(math.MaxInt64)>>(64-bits), int64(math.MinInt64)>>(64-bits))
}

// bytes are records and other things that only look like bytes: what groups keep for clients is read as well.
func (d drawer) bytes(name string) any {
	if name != "Records" {
		return pick(d, d.text(), any(map[string]any{"hex": pick(d, "", "0003", "00037fffffff", "000300000001ffff", "0000ffffffff", "00007fffffff")}))
	}
	if d.IntN(5) == 0 {
		return d.text()
	}
	r := map[string]any{"records": pick(d, 0, 1, 3, 3, 3, d.many), "transactional": d.IntN(4) == 0, "codec": pick(d, 0, 0, 0, 1, 2, 3, 4)}
	if d.IntN(3) == 0 {
		r["records"] = 2
		r["value"] = map[string]any{"repeat": "v", "times": pick(d, 0, 100_000, 300*d.many)}
		return r
	}
	patches := []any{}
	for range 1 + d.IntN(2) {
		patches = append(patches, map[string]any{"at": pick(d, d.IntN(61), 61+d.IntN(30)), "hex": d.spoilt()})
	}
	r["patch"] = patches
	return r
}

// longest is the longest text that Apache Kafka reads in a request.
const longest = math.MaxInt16

func (d drawer) text() any {
	long := func(of any, times int) any { return map[string]any{"repeat": of, "times": times} }
	return pick[any](d, "", "no such", "\x00\n\x1b[31m", "../../t0", "%s%n",
		long("m", longest), long("m", longest-1), long("m", longest-7), long("m", longest+1), long("m", 3_000), long("0:1,", 8_000),
		long(map[string]any{"hex": "6dff"}, 16_000), map[string]any{"hex": "fffe00c0"},
		map[string]any{"claim": -1}, map[string]any{"claim": -2}, map[string]any{"claim": math.MaxInt32 - 1}, map[string]any{"claim": 200})
}

// creates are the APIs that make a topic of each name; they are given a few, since making many is what was asked for.
func creates(api string) bool {
	return slices.Contains([]string{"CreateTopics", "Metadata", "StreamsGroupHeartbeat"}, api)
}

func (d drawer) list(s spot, ordinary any) any {
	list, _ := ordinary.([]any)
	if len(list) == 0 {
		return nil
	}
	switch d.IntN(8) {
	case 0:
		return nil
	case 1:
		return []any{}
	case 2:
		return []any{list[0], list[0]}
	}
	times := pick(d, d.many/1000, d.many/100, d.many/100, d.many)
	if d.IntN(4) == 0 {
		return map[string]any{"repeat": list[0], "times": times}
	}
	if creates(kmsg.NameForKey(s.key)) {
		times = min(times, 20)
	}
	return map[string]any{"repeat": numbered(list[0]), "times": times}
}

// numbered gives the texts and numbers of an element its number, so that no two are equal.
func numbered(x any) any {
	switch x := x.(type) {
	case string:
		if strings.HasPrefix(x, "$") {
			return x
		}
		return x + "%d"
	case int, json.Number:
		return "%d"
	case map[string]any:
		out := map[string]any{}
		for k, v := range x {
			out[k] = numbered(v)
		}
		return out
	}
	return x
}
