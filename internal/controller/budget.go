package controller

import "github.com/twmb/franz-go/pkg/kerr"

// Budget is asked for the partitions of each topic that is about to be made, grown or deleted, and may refuse them. It runs inside
// the change of the metadata and must not block. nil allows all.
type Budget func(partitions int) bool

func (b Budget) spend(partitions int) *Error {
	if b == nil || b(partitions) {
		return nil
	}
	return &Error{Code: kerr.ThrottlingQuotaExceeded}
}
