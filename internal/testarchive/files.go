package testarchive

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// unpacked keeps the members of archives by path: unpacking one takes longer than most tests.
var unpacked sync.Map

// member is a file or directory. Its content lacks the zeros at its end, which preallocated indexes have many of.
type member struct {
	*tar.Header
	content []byte
}

// Files are the headers and contents of the files in a tar.zst or tar.gz whose names have a prefix.
func Files(t testing.TB, archive, prefix string) iter.Seq2[*tar.Header, []byte] {
	return func(yield func(*tar.Header, []byte) bool) {
		t.Helper()
		for _, m := range members(t, archive) {
			if m.Typeflag != tar.TypeReg || !strings.HasPrefix(m.Name, prefix) {
				continue
			}
			b := make([]byte, m.Size)
			copy(b, m.content)
			if !yield(m.Header, b) {
				return
			}
		}
	}
}

func members(t testing.TB, archive string) []member {
	t.Helper()
	once, _ := unpacked.LoadOrStore(archive, sync.OnceValues(func() ([]member, error) { return read(archive) }))
	all, err := once.(func() ([]member, error))()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func read(archive string) (all []member, err error) {
	f, err := os.Open(archive)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := decompress(f)
	if err != nil {
		return nil, err
	}
	defer z.Close()
	var b bytes.Buffer
	for tr := tar.NewReader(z); ; b.Reset() {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err == nil {
			_, err = b.ReadFrom(tr)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, member{h, bytes.Clone(bytes.TrimRight(b.Bytes(), "\x00"))})
	}
}

// decompress goes by the ending of the name.
func decompress(f *os.File) (io.ReadCloser, error) {
	if filepath.Ext(f.Name()) == ".gz" {
		return gzip.NewReader(f)
	}
	z, err := zstd.NewReader(f, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	return z.IOReadCloser(), nil
}
