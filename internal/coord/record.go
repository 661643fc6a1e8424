package coord

import "github.com/samsalog/samsa/internal/stored"

// Record is a record to be written.
type Record struct {
	Key []byte
	// Value is nil for a tombstone.
	Value []byte
	// Err is why it could not be encoded. Nothing of a Result with such a record is written, and its Done gets the error.
	Err error

	made objects
}

// objects are what a record was encoded from; zero for one that was read.
type objects struct{ key, value stored.Message }

// NewRecord encodes a key and its value in a version; a nil value makes a tombstone. The machine gets both back when the
// record is written, so nobody may change them any more.
func NewRecord(key, value stored.Message, version int16) Record {
	r := Tombstone(key)
	if r.Err == nil && value != nil {
		r.Value, r.Err = stored.AppendValue(nil, value, version)
		r.made.value = value
	}
	return r
}

// Tombstone is the record that removes a key.
func Tombstone(key stored.Message) Record {
	b, err := stored.AppendKey(nil, key)
	return Record{Key: b, Err: err, made: objects{key: key}}
}

// encodingError is that of the first record that has one.
func encodingError(records []Record) error {
	for _, r := range records {
		if r.Err != nil {
			return r.Err
		}
	}
	return nil
}
