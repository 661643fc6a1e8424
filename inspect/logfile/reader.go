package logfile

import (
	"github.com/samsalog/samsa/internal/logscan"
	"github.com/samsalog/samsa/vfs"
)

// NewestMagic is the newest format of batches.
const NewestMagic = logscan.NewestMagic

// File is a file that is read once, from start to end. What it brings into the page cache is given back.
type File struct {
	vfs.File
	// SizeInBytes is the length when the file was opened.
	SizeInBytes int64
}

// Open opens path for reading.
func Open(fsys vfs.FS, path string) (*File, error) {
	f, err := logscan.Open(fsys, path)
	if err != nil {
		return nil, err
	}
	return &File{f, f.SizeInBytes}, nil
}

// GiveBack returns the pages of the bytes from … to-1 that were not in the page cache before.
func (f *File) GiveBack(from, to int64) {
	if inner, ok := f.File.(*logscan.File); ok {
		inner.GiveBack(from, to)
	}
}

// Depth is what a Reader is asked for.
type Depth int8

// The depths.
const (
	Batches = Depth(logscan.Batches) // headers, checksums and the bytes of batches
	Headers = Depth(logscan.Headers) // headers and checksums alone
	Records = Depth(logscan.Records) // records too: compressed batches are unpacked ahead
)

type reader = logscan.Reader

// Reader walks the batches of a segment, and over damage in it. After Next, the methods Header, Valid, Batch, Records and Start tell
// of the batch; Err tells why the walk ended, Resync finds the next whole batch after damage, and Close must be called.
type Reader struct {
	// Depth is set before the first Next.
	Depth Depth
	*reader
}

// NewReader reads the bytes of f from pos, where a batch begins, to end.
func NewReader(f vfs.File, pos, end int64) *Reader {
	return &Reader{reader: logscan.NewReader(f, pos, end)}
}

// Next goes to the next batch; false at the end, and at bytes that are no batch.
func (r *Reader) Next() bool {
	r.reader.Depth = logscan.Depth(r.Depth)
	return r.reader.Next()
}
