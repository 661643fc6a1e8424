package vfs

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// Pages hold what a plain slice would, and a clone keeps what it had.
func TestPagesAgainstASlice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	place := func() int { return max(0, random.IntN(8)*memPage/2+random.IntN(3)-1) }
	var c memContent
	var want []byte
	for step := range 2000 {
		earlier, wantEarlier := c.clone(), slices.Clone(want)
		off, data := place(), bytes.Repeat([]byte{byte(step % 5)}, place()/2)
		want = append(want, make([]byte, max(0, off+len(data)-len(want)))...)
		if copy(want[off:], data) == 0 {
			want = want[:off]
			c.apply(memWrite{off: int64(off)})
		}
		for part := range (memWrite{int64(off), data}).cut(memPage) {
			c.apply(part.owned())
		}
		clear(data)
		for c, want := range map[*memContent][]byte{&c: want, &earlier: wantEarlier} {
			from, got := min(place(), len(want)), bytes.Repeat([]byte{0xff}, 6*memPage)
			if !bytes.Equal(got[:c.read(got, int64(from))], want[from:]) {
				t.Fatalf("step %d: other bytes from %d on", step, from)
			}
		}
	}
}
