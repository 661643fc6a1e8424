package wire

import (
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// around is room for what surrounds the records of a request or reply.
const around = 8 << 10

// classes are the sizes of pooled buffers in bytes. The smallest is what an idle connection keeps; the others hold a
// small request, several batches of 16 KiB, and batches of 64 KiB, 256 KiB, 1 MiB and 4 MiB. One that is just large
// enough stays in the processor's cache: what has arrived is still there when it is checked and written.
var classes = [...]int{1 << 10, 16 << 10, 64<<10 + around, 256<<10 + around, 1<<20 + around, 4<<20 + around}

// buffer is a byte slice that belongs to a pool.
type buffer struct {
	b     []byte // whole length, one of classes; longer when class is -1
	class int    // index into classes; -1: not pooled
	// sharers is how many hold it besides one; the last to put it back frees it.
	sharers atomic.Int32
}

// share adds a holder, who has to put it back too.
func (b *buffer) share() *buffer {
	b.sharers.Add(1)
	return b
}

// buffers pools byte slices by size class. The zero value is ready.
type buffers struct {
	pools [len(classes)]sync.Pool
	// lent is how many bytes are out, most how many were since memory was last given back to the system.
	lent, most atomic.Int64
}

// keptBytes is what connections may keep together between their requests, beyond the smallest buffer of each. What they keep saves
// copying: a request that arrives in a small buffer moves to larger ones on its way.
const keptBytes = 16 << 20

// get returns a buffer of at least n bytes, of any content.
func (p *buffers) get(n int) *buffer {
	for i, size := range classes {
		if n > size {
			continue
		}
		p.lend(size)
		if b, ok := p.pools[i].Get().(*buffer); ok {
			return b
		}
		return &buffer{b: make([]byte, size), class: i}
	}
	p.lend(n)
	return &buffer{b: make([]byte, n), class: -1}
}

func (p *buffers) lend(n int) {
	lent := p.lent.Add(int64(n))
	for most := p.most.Load(); lent > most && !p.most.CompareAndSwap(most, lent); most = p.most.Load() {
	}
}

// put takes a buffer back; nothing may refer to its bytes any more. nil is ignored.
func (p *buffers) put(b *buffer) {
	if b == nil || b.sharers.Add(-1) >= 0 {
		return
	}
	b.sharers.Store(0)
	p.lent.Add(-int64(len(b.b)))
	if b.class >= 0 {
		p.pools[b.class].Put(b)
	}
}

// settleFrom is how many bytes must have been out for settle to be worth its work.
const settleFrom = 64 << 20

// settle gives memory back to the system when connections have grown quiet that needed much at once. A process with little to do
// would keep it for minutes.
func (p *buffers) settle() {
	most := p.most.Load()
	if most < settleFrom || p.lent.Load() > most/4 || !p.most.CompareAndSwap(most, 0) {
		return
	}
	runtime.GC() // what is in a pool outlives one collection
	debug.FreeOSMemory()
}
