package hunt

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"reflect"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

// question is a request as people can read it and a test can repeat it; doc.go has its format.
type question struct {
	API     string         `json:"api"`
	Version int16          `json:"version"`
	Ask     map[string]any `json:"ask,omitempty"`
	Patch   []patch        `json:"patch,omitempty"`
	Cut     int            `json:"cut,omitempty"`
	Client  any            `json:"client,omitempty"`
	Want    string         `json:"want,omitempty"`
}

type patch struct {
	At  int    `json:"at"`
	Hex string `json:"hex"`
}

func (q question) String() string {
	b, err := json.Marshal(q)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

func parseQuestion(line string) (question, error) {
	var q question
	dec := json.NewDecoder(strings.NewReader(line))
	dec.UseNumber()
	return q, dec.Decode(&q)
}

// keyOf is the key of an API by kmsg's name; -1: there is none.
func keyOf(api string) int16 {
	for key := range int16(kmsg.MaxKey + 1) {
		if kmsg.NameForKey(key) == api && kmsg.RequestForKey(key) != nil {
			return key
		}
	}
	return -1
}

// answers are the last values of fields in answers, by kmsg's names.
type answers map[string]any

// frame is the request on the wire.
func (q question) frame(known answers, correlation int32) (frame []byte, answer kmsg.Response, err error) {
	req := kmsg.RequestForKey(keyOf(q.API))
	if req == nil {
		return nil, nil, fmt.Errorf("no API is called %s", q.API)
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v in %s", p, q)
		}
	}()
	req.SetVersion(q.Version)
	w := writer{known: known}
	w.structure(reflect.ValueOf(req).Elem(), q.Ask)
	req.SetVersion(q.Version)
	id := "hunt"
	if q.Client != nil {
		b := w.bytes(q.Client)
		id = string(b[:min(len(b), longest)])
	}
	head := kmsg.NewRequestFormatter(kmsg.FormatterClientID(id)).AppendRequest(nil, emptyBody{req}, correlation)
	body := w.unfold(req.AppendTo(nil), req.IsFlexible())
	frame = append(head, body...)
	for _, p := range q.Patch {
		change(frame[4:], p.At, p.Hex)
	}
	if q.Cut > 0 && q.Cut < len(frame)-4 {
		frame = frame[:4+q.Cut]
	}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame, req.ResponseKind(), nil
}

// emptyBody is a request of which only the header is written.
type emptyBody struct{ kmsg.Request }

func (emptyBody) AppendTo(dst []byte) []byte { return dst }

// writer fills kmsg's types. Texts that their encoder would not write, or not as they are, are left out and put into the
// encoded bytes afterwards.
type writer struct {
	known answers
	odd   []oddText
	index int // of the element of a repeated list
}

type oddText struct {
	value []byte
	claim int // the length that is written
	size  int // of that length where encodings are not flexible
}

// plainBytes is up to which length a text is left to the encoder.
const plainBytes = 1000

// markStart begins the mark of an odd text, which goes on with its number and ends with markEnd.
const markStart, markEnd = "\x01<odd", ">\x02"

func (w *writer) structure(v reflect.Value, fields map[string]any) {
	if d, ok := v.Addr().Interface().(interface{ Default() }); ok {
		d.Default()
	}
	for name, x := range fields {
		f := v.FieldByName(name)
		if !f.IsValid() {
			panic(fmt.Sprintf("%s has no field %s", v.Type(), name))
		}
		w.value(f, x)
	}
}

func (w *writer) value(v reflect.Value, x any) {
	if s, ok := x.(string); ok && strings.HasPrefix(s, "$") {
		if x, ok = w.known[s[1:]]; !ok {
			return // nothing was answered yet: the default
		}
	}
	switch v.Kind() {
	case reflect.Struct:
		fields, _ := x.(map[string]any)
		w.structure(v, fields)
	case reflect.Pointer:
		v.SetZero()
		if x != nil {
			v.Set(reflect.New(v.Type().Elem()))
			w.value(v.Elem(), x)
		}
	case reflect.String:
		v.SetString(w.text(x, 2))
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes([]byte(w.text(x, 4)))
			return
		}
		w.list(v, x)
	case reflect.Array:
		if b := w.bytes(x); len(b) > 0 {
			reflect.Copy(v, reflect.ValueOf(b))
		}
	case reflect.Bool:
		b, _ := x.(bool)
		v.SetBool(b)
	case reflect.Float64:
		v.SetFloat(float64(number(x)))
	default:
		if x == "%d" {
			x = w.index
		}
		setNumber(v, number(x))
	}
}

func setNumber(v reflect.Value, n int64) {
	if v.CanUint() {
		v.SetUint(uint64(n))
		return
	}
	v.SetInt(n) // what is too large is cut by reflect, as it would be by a client with a bug
}

func number(x any) int64 {
	switch x := x.(type) {
	case json.Number:
		n, _ := x.Int64()
		return n
	case int64:
		return x
	case int:
		return int64(x)
	}
	return 0
}

func (w *writer) list(v reflect.Value, x any) {
	v.SetZero()
	var times int
	var each func(int) any
	switch x := x.(type) {
	case []any:
		times, each = len(x), func(i int) any { return x[i] }
	case map[string]any:
		times, each = int(number(x["times"])), func(int) any { return x["repeat"] }
	default:
		return
	}
	v.Set(reflect.MakeSlice(v.Type(), times, times))
	_, repeated := x.(map[string]any)
	for i := range times {
		if repeated {
			w.index = i
		}
		w.value(v.Index(i), each(i))
	}
}

// text is what is given to the encoder: the text itself, or a mark that stands for it.
func (w *writer) text(x any, size int) string {
	m, _ := x.(map[string]any)
	b := w.bytes(x)
	if m["claim"] == nil && len(b) <= plainBytes {
		return string(b)
	}
	o := oddText{value: b, claim: len(b), size: size}
	if m["claim"] != nil {
		o.claim = int(number(m["claim"]))
	}
	w.odd = append(w.odd, o)
	return fmt.Sprint(markStart, len(w.odd)-1, markEnd)
}

func (w *writer) bytes(x any) []byte {
	switch x := x.(type) {
	case string:
		return []byte(strings.ReplaceAll(x, "%d", fmt.Sprint(w.index)))
	case []byte:
		return x
	case []any:
		var all []byte
		for _, piece := range x {
			all = append(all, w.bytes(piece)...)
		}
		return all
	case map[string]any:
		switch {
		case x["hex"] != nil:
			b, _ := hex.DecodeString(x["hex"].(string))
			return b
		case x["records"] != nil:
			return w.records(x)
		case x["repeat"] != nil:
			return []byte(strings.Repeat(string(w.bytes(x["repeat"])), int(number(x["times"]))))
		}
	}
	return nil
}

// records is a batch of records, mostly small ones.
func (w *writer) records(x map[string]any) []byte {
	o := record.DefaultBuilderOptions()
	if x["transactional"] == true {
		o.Transactional, o.BaseSequence = true, 0
		o.ProducerID, o.ProducerEpoch = record.ProducerID(number(w.known["ProducerID"])), record.ProducerEpoch(number(w.known["ProducerEpoch"]))
	}
	o.Codec = record.Codec(number(x["codec"]))
	value := []byte("value")
	if x["value"] != nil {
		value = w.bytes(x["value"])
	}
	b := record.NewBuilder(o)
	for i := range int(number(x["records"])) {
		b.Append(1_700_000_000_000, fmt.Append(nil, "key ", i), value, nil)
	}
	batch := b.Build()
	if list, ok := x["patch"].([]any); ok {
		for _, p := range list {
			p := p.(map[string]any)
			change(batch, int(number(p["at"])), p["hex"].(string))
		}
		binary.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
	}
	return batch
}

func change(b []byte, at int, to string) {
	if with, err := hex.DecodeString(to); err == nil && at < len(b) {
		copy(b[at:], with)
	}
}

// unfold puts the texts in place of their marks, with the length that a client would write that knows no limit.
func (w *writer) unfold(body []byte, flexible bool) []byte {
	if len(w.odd) == 0 {
		return body
	}
	var out []byte
	for {
		before, rest, found := bytes.Cut(body, []byte(markStart))
		if !found {
			return append(out, body...)
		}
		digits, after, _ := bytes.Cut(rest, []byte(markEnd))
		n, err := strconv.Atoi(string(digits))
		if err != nil {
			panic(err)
		}
		o := w.odd[n]
		if flexible {
			out = append(out, before[:len(before)-1]...)
			out = binary.AppendUvarint(out, uint64(uint32(o.claim+1)))
		} else {
			out = append(out, before[:len(before)-o.size]...)
			length := binary.BigEndian.AppendUint32(nil, uint32(o.claim))
			out = append(out, length[4-o.size:]...)
		}
		out, body = append(out, o.value...), after
	}
}

// learn keeps the values of an answer. Zeros and empty texts are what answers have where they say nothing; but the first
// producer is 0, and so is its epoch.
func (a answers) learn(v reflect.Value) {
	if r, ok := v.Interface().(*kmsg.InitProducerIDResponse); ok && r.ErrorCode == 0 {
		a["ProducerID"], a["ProducerEpoch"] = r.ProducerID, int64(r.ProducerEpoch)
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			a.learn(v.Elem())
		}
	case reflect.Slice:
		for i := range min(v.Len(), 3) {
			a.learn(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			f, name := v.Field(i), v.Type().Field(i).Name
			for f.Kind() == reflect.Pointer && !f.IsNil() {
				f = f.Elem()
			}
			if f.IsZero() {
				continue
			}
			switch {
			case f.CanInt():
				a[name] = f.Int()
			case f.Kind() == reflect.String:
				a[name] = []byte(f.String())
			case f.Kind() == reflect.Array:
				a[name] = append([]byte(nil), f.Slice(0, f.Len()).Bytes()...)
			default:
				a.learn(f)
			}
		}
	}
}
