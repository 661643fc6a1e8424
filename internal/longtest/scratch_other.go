//go:build !linux

package longtest

func spareTheDisk() {}
