package logscan

import (
	"hash/crc32"
	"io"

	"github.com/samsalog/samsa/record"
)

// sums tells the checksum of any range of a file. The file is read once, however many ranges are asked for and however long
// they claim to be: the checksum of a range follows from those of what ends before it and with it.
type sums struct {
	f    io.ReaderAt
	poly uint32
	// from is where the file is read from; at[i] is the checksum of the i*step bytes from there on.
	from int64
	at   []uint32
	buf  []byte
}

// sumsOf are the two kinds of checksums in one file.
type sumsOf struct{ newest, legacy sums }

// attributesPosition is where what the checksum of the newest format covers begins; that of older ones begins at the magic.
const attributesPosition = 21

// valid reports whether the checksum of the batch at byte pos, which is as long as its header says, is right.
func (s *sumsOf) valid(f io.ReaderAt, pos int64, h *record.Header) (bool, error) {
	kind, covered := &s.newest, pos+attributesPosition
	kind.poly = crc32.Castagnoli
	if h.Magic < 2 {
		kind, covered = &s.legacy, pos+record.MagicOffset
		kind.poly = crc32.IEEE
	}
	kind.f = f
	sum, err := kind.sum(covered, pos+int64(h.SizeInBytes))
	return err == nil && sum == h.CRC, err
}

// sum is the checksum of the bytes from … to-1.
func (s *sums) sum(from, to int64) (uint32, error) {
	if s.at == nil || from < s.from {
		s.from, s.at = from, []uint32{0}
	}
	before, err := s.upTo(from)
	if err != nil {
		return 0, err
	}
	all, err := s.upTo(to)
	return all ^ s.shift(before, to-from), err
}

// upTo is the checksum of the bytes before byte to.
func (s *sums) upTo(to int64) (uint32, error) {
	table := crc32.MakeTable(s.poly)
	for last := len(s.at) - 1; s.from+int64(last+1)*step <= to; last++ {
		b, err := s.read(s.from+int64(last)*step, step)
		if err != nil {
			return 0, err
		}
		s.at = append(s.at, crc32.Update(s.at[last], table, b))
	}
	i := (to - s.from) / step
	b, err := s.read(s.from+i*step, int(to-s.from-i*step))
	return crc32.Update(s.at[i], table, b), err
}

func (s *sums) read(at int64, n int) ([]byte, error) {
	if s.buf == nil {
		s.buf = make([]byte, step)
	}
	if got, err := s.f.ReadAt(s.buf[:n], at); got < n {
		return nil, errShrunk(at, n, err)
	}
	return s.buf[:n], nil
}

// shift is what the checksum of some bytes contributes to that of the same bytes with n more behind them: it is multiplied by
// x to the power of 8n, modulo the polynomial (crc32_combine of zlib).
func (s *sums) shift(sum uint32, n int64) uint32 {
	for power := uint32(1) << (31 - 8); n > 0; n >>= 1 {
		if n&1 != 0 {
			sum = s.multiply(power, sum)
		}
		power = s.multiply(power, power)
	}
	return sum
}

// multiply multiplies two polynomials, whose highest bit is the coefficient of 1.
func (s *sums) multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		if a>>31 != 0 {
			product ^= b
		}
		b = b>>1 ^ s.poly&-(b&1)
	}
	return product
}
