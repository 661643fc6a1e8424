package vfs

import (
	"bytes"
	"iter"
	"slices"
)

const memPage = 4 << 10

// zeroPage stands for all zeros that are written; it is never changed.
var zeroPage [memPage]byte

// memContent is the bytes of a file. A page is never changed, only replaced, so what is cached, what is synced and what a crash leaves
// share them. What is missing of a page, or of the list, is zeros.
type memContent struct {
	size  int64
	pages [][]byte
}

// memWrite is a change of content that was not synced: bytes written at off within one page, or (data nil) a cut or growth to off.
type memWrite struct {
	off  int64
	data []byte
}

// owned returns w with bytes that nobody changes.
func (w memWrite) owned() memWrite {
	if zeros := zeroPage[:len(w.data)]; bytes.Equal(w.data, zeros) {
		return memWrite{w.off, zeros}
	}
	return memWrite{w.off, slices.Clone(w.data)}
}

func (c *memContent) clone() memContent { return memContent{c.size, slices.Clone(c.pages)} }

func (c *memContent) apply(w memWrite) {
	i, at := int(w.off/memPage), int(w.off%memPage)
	if w.data == nil {
		if c.size = w.off; i < len(c.pages) {
			c.pages = slices.Delete(c.pages, i+1, len(c.pages))
			c.pages[i] = c.pages[i][:min(at, len(c.pages[i]))]
		}
		return
	}
	c.size = max(c.size, w.off+int64(len(w.data)))
	c.pages = append(c.pages, make([][]byte, max(0, i+1-len(c.pages)))...)
	page := w.data
	if old := c.pages[i]; at > 0 || len(old) > len(w.data) {
		page = make([]byte, max(len(old), at+len(w.data)))
		copy(page, old)
		copy(page[at:], w.data)
	}
	c.pages[i] = page
}

// read fills p from off, which is below the size, as far as there are bytes.
func (c *memContent) read(p []byte, off int64) int {
	p = p[:min(int64(len(p)), c.size-off)]
	for part := range (memWrite{off, p}).cut(memPage) {
		n := 0
		if i, at := int(part.off/memPage), int(part.off%memPage); i < len(c.pages) && at < len(c.pages[i]) {
			n = copy(part.data, c.pages[i][at:])
		}
		clear(part.data[n:])
	}
	return len(p)
}

// cut yields the parts of w between the file's multiples of size.
func (w memWrite) cut(size int64) iter.Seq[memWrite] {
	return func(yield func(memWrite) bool) {
		off, rest := w.off, w.data
		for len(rest) > 0 {
			n := min(int64(len(rest)), size-off%size)
			if !yield(memWrite{off: off, data: rest[:n:n]}) {
				return
			}
			off, rest = off+n, rest[n:]
		}
	}
}
