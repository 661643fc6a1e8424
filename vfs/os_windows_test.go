package vfs

import (
	"errors"
	"testing"

	"golang.org/x/sys/windows"
)

func TestNoLinkToAnotherDrive(t *testing.T) {
	fsys := NewFault(NewMem(), func(Op) error { return windows.ERROR_NOT_SAME_DEVICE })
	if err := Link(fsys, `C:\a`, `D:\a`); !errors.Is(err, ErrNoLink) {
		t.Error(err)
	}
}
