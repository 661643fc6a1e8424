package vfs

import (
	"errors"
	"fmt"
	"syscall"
)

// unsupported reports whether a call with sound arguments was answered as one that the file system does not know.
func unsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
}

// noLocks is the error of a file system that cannot lock.
type noLocks struct{ cause error }

func (e noLocks) Unwrap() []error { return []error{e.cause, errors.ErrUnsupported} }

func (e noLocks) Error() string {
	return fmt.Sprintf("this file system cannot lock files (%v), so nothing would keep a second writer out; "+
		"use another one, or mount it with locks (if only this host uses it: nolock for NFS, nobrl for SMB)", e.cause)
}
