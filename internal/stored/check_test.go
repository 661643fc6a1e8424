package stored

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

// stringsOf gives every list below v one element and returns all strings.
func stringsOf(v reflect.Value) (all []reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		return []reflect.Value{v}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return stringsOf(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return stringsOf(v.Index(0))
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				all = append(all, stringsOf(v.Field(i))...)
			}
		}
	}
	return all
}

// STORED-4, for every string of every record.
func TestNoEncoderWrapsALength(t *testing.T) {
	long, tried := strings.Repeat("x", MaxStringBytes+1), 0
	for _, family := range []func(int16) Message{NewMetadataRecord, NewGroupKey, NewGroupValue, NewTxnKey, NewTxnValue, NewShareKey, NewShareValue} {
		for n := range int16(64) {
			m := family(n)
			if m == nil {
				continue
			}
			for i, field := range stringsOf(reflect.ValueOf(m).Elem()) {
				tried++
				for text, want := range map[string]error{long: ErrTooLong, long[1:]: nil} {
					field.SetString(text)
					_, asKey := AppendKey(nil, m)
					_, asValue := AppendValue(nil, m, m.HighestVersion())
					_, asFrame := AppendFrame(nil, m, m.HighestVersion())
					if !errors.Is(asKey, want) || !errors.Is(asValue, want) || !errors.Is(asFrame, want) {
						t.Errorf("%s, string %d of %d bytes: %v; %v; %v", m.RecordName(), i, len(text), asKey, asValue, asFrame)
					}
				}
				field.SetString("")
			}
		}
	}
	if tried < 100 {
		t.Errorf("only %d strings were tried", tried)
	}
}

func TestCheckLeavesNewerRecordsAlone(t *testing.T) {
	check, key := CheckOf("__consumer_offsets"), []byte{0, 2, 0, 1, 'g'}
	for name, c := range map[string]struct {
		key, value []byte
		bad        bool
	}{
		"tombstone":      {key, nil, false},
		"newer type":     {[]byte{0, 99}, []byte{0}, false},
		"newer version":  {key, []byte{0, 99}, false},
		"value cut":      {key, []byte{0, 3, 0}, true},
		"wrapped length": {[]byte{0, 2, 0x9c, 0x40, 'g'}, nil, true},
	} {
		if err := check(c.key, c.value); (err != nil) != c.bad {
			t.Errorf("%s: %v", name, err)
		}
	}
}
