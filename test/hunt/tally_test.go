package hunt

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tally counts what became of questions. A hunt whose questions are all refused at the door finds nothing.
type tally struct {
	mu   sync.Mutex
	apis map[string]*fate
	// complaints are what brokers logged as errors: the first line of each message.
	complaints map[string]string
}

// fate is what became of the questions of one API.
type fate struct {
	asked, answered int
	good            int // answered without any error
	versions        map[int16]bool
	codes           map[int16]int
	unknown         string // the first question that was answered UNKNOWN_SERVER_ERROR
}

// count takes a question and its answer; nil: there was none.
func (t *tally) count(q question, resp kmsg.Response) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.apis[q.API]
	if f == nil {
		f = &fate{versions: map[int16]bool{}, codes: map[int16]int{}}
		if t.apis == nil {
			t.apis = map[string]*fate{}
		}
		t.apis[q.API] = f
	}
	f.asked++
	f.versions[q.Version] = true
	if resp == nil {
		return
	}
	f.answered++
	codes := map[int16]bool{}
	errorCodes(reflect.ValueOf(resp), codes)
	delete(codes, 0)
	if len(codes) == 0 {
		f.good++
	}
	for code := range codes {
		f.codes[code]++
	}
	if codes[kerr.UnknownServerError.Code] && f.unknown == "" {
		f.unknown = q.String()
	}
}

// errorLine is a line of a log at the level of errors, and its message.
var errorLine = regexp.MustCompile(`(?m)^.*level=ERROR msg=("(?:[^"\\]|\\.)*"|\S*).*$`)

// read takes over what a broker logged as errors.
func (t *tally) read(log *watch) {
	log.mu.Lock()
	found := errorLine.FindAllStringSubmatch(log.lines.String(), -1)
	log.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.complaints == nil {
		t.complaints = map[string]string{}
	}
	for _, line := range found {
		if t.complaints[line[1]] == "" {
			t.complaints[line[1]] = line[0]
		}
	}
}

// errorCodes collects the codes of an answer, from the first elements of its lists.
func errorCodes(v reflect.Value, into map[int16]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			errorCodes(v.Elem(), into)
		}
	case reflect.Slice:
		for i := range min(v.Len(), 3) {
			errorCodes(v.Index(i), into)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name == "ErrorCode" {
				into[int16(v.Field(i).Int())] = true
				continue
			}
			errorCodes(v.Field(i), into)
		}
	}
}

// String is a line for each API: how many questions of how many versions, how many were answered, how many without an
// error, and the most frequent errors.
func (t *tally) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var b strings.Builder
	for _, api := range slices.Sorted(maps.Keys(t.apis)) {
		f := t.apis[api]
		fmt.Fprintf(&b, "%-32s %2d versions %6d asked %6d answered %6d good, errors", api, len(f.versions), f.asked, f.answered, f.good)
		codes := slices.SortedFunc(maps.Keys(f.codes), func(a, b int16) int {
			return cmp.Or(f.codes[b]-f.codes[a], int(a)-int(b))
		})
		for _, code := range codes[:min(5, len(codes))] {
			fmt.Fprintf(&b, " %d×%d", f.codes[code], code)
		}
		if f.unknown != "" {
			fmt.Fprintf(&b, "\n    server error: %.1000s", f.unknown)
		}
		b.WriteByte('\n')
	}
	for _, message := range slices.Sorted(maps.Keys(t.complaints)) {
		fmt.Fprintf(&b, "logged: %.1000s\n", t.complaints[message])
	}
	return b.String()
}

// outcome is "closed", "ok" or the name of an error in an answer.
func outcome(resp kmsg.Response) string {
	if resp == nil {
		return "closed"
	}
	codes := map[int16]bool{}
	errorCodes(reflect.ValueOf(resp), codes)
	for _, code := range slices.Sorted(maps.Keys(codes)) {
		if code != 0 {
			return kerr.TypedErrorForCode(code).Message
		}
	}
	return "ok"
}
