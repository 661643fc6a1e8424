package zookeeper

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"io"
)

var errFormat = errors.New("it is damaged, or not of ZooKeeper's format 2")

// decoder reads fields; after the first error they are all zero.
type decoder struct {
	r   io.Reader
	err error
}

func (d *decoder) take(n int64) []byte {
	if d.err != nil || n <= 0 {
		return nil
	}
	var b []byte
	if b, d.err = io.ReadAll(io.LimitReader(d.r, n)); d.err == nil && int64(len(b)) < n { // ZOO-2
		d.err = errFormat
	}
	return b
}

func (d *decoder) number(width int64) []byte {
	if b := d.take(width); d.err == nil {
		return b
	}
	return make([]byte, width)
}

func (d *decoder) int() int64   { return int64(int32(binary.BigEndian.Uint32(d.number(4)))) }
func (d *decoder) long() int64  { return int64(binary.BigEndian.Uint64(d.number(8))) }
func (d *decoder) text() string { return string(d.take(d.int())) }

func (d *decoder) list(element func()) {
	for n := d.int(); n > 0 && d.err == nil; n-- {
		element()
	}
}

func (d *decoder) expect(ok bool) {
	if !ok && d.err == nil {
		d.err = errFormat
	}
}

func (d *decoder) header(magic string) {
	d.expect(string(d.take(4)) == magic && d.int() == 2)
	d.long()
}

// Sizes of what is passed over.
const (
	sessionBytes = 12 // id and timeout; in a transaction, id and the client's counter
	statBytes    = 68 // the ACL's number, and the stat of a node
)

func (t *tree) snapshot(r io.Reader) error {
	sum := adler32.New()
	d := &decoder{r: io.TeeReader(r, sum)}
	d.header("ZKSN")
	d.list(func() { d.take(sessionBytes) })
	d.list(func() { // ACLs: a number, and permissions with scheme and id
		d.long()
		d.list(func() { d.int(); d.text(); d.text() })
	})
	for path := d.text(); path != "/" && d.err == nil; path = d.text() {
		t.nodes[path] = d.text()
		d.take(statBytes)
	}
	want := int64(sum.Sum32())
	d.expect(d.long() == want)
	return d.err
}

// maxTransaction is far above what a server takes unless it is told otherwise (jute.maxbuffer, 1 MiB).
const maxTransaction = 64 << 20

func (t *tree) log(r io.Reader) error {
	d := &decoder{r: r}
	for d.header("ZKLG"); d.err == nil; {
		sum, size := d.long(), d.int()
		if size > maxTransaction {
			return errFormat
		}
		body := d.take(size)
		if end := d.take(1); string(end) != "B" {
			return d.end(sum, body)
		}
		if d.expect(int64(adler32.Checksum(body)) == sum); d.err == nil {
			d.err = t.transaction(&decoder{r: bytes.NewReader(body)})
		}
	}
	return d.err
}

// end judges a transaction that is not whole: it is the end of the log if only zeros follow, and if it is not its length that
// is wrong, which shows in a first part that has the checksum (ZOO-1).
func (d *decoder) end(sum int64, body []byte) error {
	if d.err != nil && !errors.Is(d.err, errFormat) {
		return d.err
	}
	part := adler32.New()
	for i := range body {
		if body[i] == 'B' && int64(part.Sum32()) == sum {
			return errFormat
		}
		_, _ = part.Write(body[i : i+1]) // a hash does not fail
	}
	_, err := io.Copy(onlyZeros{}, d.r)
	return err
}

type onlyZeros struct{}

func (onlyZeros) Write(b []byte) (int, error) {
	if bytes.Count(b, []byte{0}) < len(b) {
		return 0, errFormat
	}
	return len(b), nil
}
