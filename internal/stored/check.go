package stored

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/samsalog/samsa/internal/layout"
)

// MaxStringBytes is the longest string that Apache Kafka reads, also where the encoding has room for more.
const MaxStringBytes = math.MaxInt16

// ErrTooLong says that a record holds a string of more than MaxStringBytes.
var ErrTooLong = errors.New("a text is too long to be stored")

// CheckStrings returns ErrTooLong for a record that Apache Kafka could not read (STORED-4).
func CheckStrings(m Message) error {
	if n := m.longestString(); n > MaxStringBytes {
		return fmt.Errorf("%w: %d bytes in a %s, the limit is %d", ErrTooLong, n, m.RecordName(), MaxStringBytes)
	}
	return nil
}

// IsUnreadable tells errors of records that no Apache Kafka can read from those of types and versions that a newer one may know.
func IsUnreadable(err error) bool {
	return errors.Is(err, ErrShort) || errors.Is(err, ErrMalformed) || errors.Is(err, ErrTooLong)
}

// Check returns why no Apache Kafka can read a record of one of its own topics; nil if one may.
type Check func(key, value []byte) error

// CheckOf returns the Check of a topic; nil for topics of users.
func CheckOf(topic string) Check {
	switch topic {
	case layout.MetadataTopic:
		return func(_, value []byte) error {
			m, _, err := DecodeFrame(value)
			return unreadable(m, err)
		}
	case layout.OffsetsTopic:
		return coordinatorCheck(NewGroupKey, NewGroupValue)
	case layout.TransactionsTopic:
		return coordinatorCheck(NewTxnKey, NewTxnValue)
	case layout.ShareStateTopic:
		return coordinatorCheck(NewShareKey, NewShareValue)
	}
	return nil
}

func coordinatorCheck(newKey, newValue func(int16) Message) Check {
	return func(key, value []byte) error {
		k, err := DecodeKey(key, newKey)
		if err != nil || value == nil {
			return unreadable(k, err)
		}
		v, _, err := DecodeValue(value, k.APIKey(), newValue)
		return cmp.Or(CheckStrings(k), unreadable(v, err))
	}
}

// unreadable judges what a decoder has returned.
func unreadable(m Message, err error) error {
	switch {
	case err == nil:
		return CheckStrings(m)
	case IsUnreadable(err):
		return err
	}
	return nil
}
