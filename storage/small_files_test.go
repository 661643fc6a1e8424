package storage

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/longtest"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/epoch"
	"github.com/samsalog/samsa/vfs"
)

// eventful writes transactions that overlap each other and the ends of segments, in several leader epochs and with timestamps
// that do not always rise. Some stay open.
func (w *world) eventful(l *Log, seed uint64, batches int) {
	r := rand.New(rand.NewPCG(seed, 1))
	var seq [3]record.Sequence
	var open [3]bool
	for i := range batches {
		n := r.IntN(len(seq))
		p := from{id: record.ProducerID(n), seq: seq[n], transactional: true, ts: startMs + int64(10*i+r.IntN(60))}
		o := AppendOptions{Origin: Coordinator, LeaderEpoch: record.LeaderEpoch(i / 17 * 6)}
		if open[n] && r.IntN(2) == 0 {
			w.append(l, p.marker([]record.ControlType{record.ControlAbort, record.ControlAbort, record.ControlCommit}[r.IntN(3)], 1), o)
			open[n] = false
			continue
		}
		w.append(l, p.batch(3), o)
		open[n], seq[n] = true, seq[n]+3
	}
	w.pass(0)
}

func withID(o *Options) { o.TopicID, o.SkipTxnVerification = record.UUID{7, 7, 7}, true }

// abortedAt tells whether a read_committed consumer that fetches one batch at o is told to skip it.
func abortedAt(l *Log, o record.Offset) (bool, error) {
	info, err := l.Read(o, TxnCommitted, 1, true)
	if err != nil || info.Region.Length == 0 {
		return false, err
	}
	defer info.Region.Release()
	b := make(record.Batch, info.Region.Length)
	if err := info.Region.ReadInto(b); err != nil {
		return false, err
	}
	for _, a := range info.Aborted {
		if h := b.Header(); !h.IsControl() && a.ProducerID == h.ProducerID && a.FirstOffset <= o && o <= a.LastOffset {
			return true, nil
		}
	}
	return false, nil
}

// answers is all that a log says with the help of its small files. Offsets are asked in an order that depends on seed.
func (w *world) answers(l *Log, seed uint64) []string {
	l.SetHighWatermark(l.LogEndOffset())
	out := make([]string, l.LogEndOffset())
	for _, o := range rand.New(rand.NewPCG(seed, 2)).Perm(len(out)) {
		aborted, err := abortedAt(l, record.Offset(o))
		out[o] = fmt.Sprint(o, aborted, err)
	}
	for ts := int64(startMs); ts < startMs+700; ts += 7 {
		out = append(out, fmt.Sprint(l.OffsetForTimestamp(ts)))
	}
	return append(out, fmt.Sprint(l.MaxTimestampOffset()), fmt.Sprint(l.Offsets(), l.LeaderEpochs(), l.TopicID()), fmt.Sprint(l.Producers()))
}

// spoilt returns a directory with one file spoilt in every way, by the name of the way.
func spoilt(files map[string][]byte, name string) map[string]map[string][]byte {
	all, data := map[string]map[string][]byte{}, files[name]
	add := func(how, name string, data []byte) {
		all[how] = maps.Clone(files)
		all[how][name] = data
	}
	for n := range data {
		if how := fmt.Sprint("cut at ", n); n == 0 || longtest.Takes(name+how, 7) {
			add(how, name, data[:n])
		}
		if longtest.On() || n%8 == 0 || n == len(data)-1 {
			add(fmt.Sprint("zeros from ", n), name, append(data[:n:n], make([]byte, len(data)-n)...))
		}
	}
	add("zeros behind", name, slices.Concat(data, make([]byte, 408)))
	add("left over", name+".tmp", data[:len(data)/2])
	add("missing", name, nil)
	delete(all["missing"], name)
	add("all missing", name, nil)
	maps.DeleteFunc(all["all missing"], func(n string, _ []byte) bool { return path.Ext(n) == path.Ext(name) })
	return all
}

// TestSmallFilesCutAtEveryByte: whatever becomes of a file beside the log, all answers are as before (LOG-10).
func TestSmallFilesCutAtEveryByte(t *testing.T) {
	for n := range longtest.Pick[uint64](1, 12) {
		seed := 8 + n // the first has an index entry just at the recovery point
		for _, stop := range []string{"in order", "killed"} {
			t.Run(fmt.Sprint(stop, " ", seed), func(t *testing.T) { cutSmallFiles(t, seed, stop == "in order") })
		}
	}
}

func cutSmallFiles(t *testing.T, seed uint64, orderly bool) {
	w := newWorld(t).small()
	w.config.SegmentBytes = 1500
	l := w.open(withID)
	w.eventful(l, seed, 62)
	if err := l.Flush(l.LogEndOffset()); err != nil {
		t.Fatal(err)
	}
	left := func(o *Options) { o.Clean, o.RecoveryPoint = orderly, l.RecoveryPoint()-4 }
	want, files := w.answers(l, 0), w.files(l.Dir())
	w.close(l)
	sound := w.files(l.Dir())
	if orderly {
		files = sound
	}
	for name := range files {
		if path.Ext(name) == ".log" {
			continue
		}
		for how, dir := range spoilt(files, name) {
			v := newWorld(t)
			v.config = w.config
			v.install(dir)
			l := v.open(withID, left)
			for i, got := range v.answers(l, uint64(len(dir[name]))) {
				if got != want[i] {
					t.Fatalf("%s %s: answer %d is %s, was %s", name, how, i, got, want[i])
				}
			}
			if _, err := l.Cleaning().Aborted(0, l.LogEndOffset()); err != nil { // also above the last stable offset
				t.Fatal(err)
			}
			v.close(l)
			if got := v.files(l.Dir())[name]; !bytes.Equal(got, sound[name]) && !mayStay(name, how, len(dir[name]), orderly) {
				t.Fatalf("%s %s: it is\n%x, was\n%x", name, how, got, sound[name])
			}
		}
	}
}

// mayStay reports whether damage is of a kind that changes no answer and is not looked for.
func mayStay(name, how string, size int, orderly bool) bool {
	cut, zeros := strings.HasPrefix(how, "cut"), strings.HasPrefix(how, "zeros from")
	switch path.Ext(name) {
	case ".snapshot": // old ones are not read
		return !cut || size%46 == 10
	case ".index": // a little sparser
		return cut && size > 0 && size%8 == 0
	case ".timeindex": // recovery goes on behind the last entry, and reads the timestamps from there
		return !orderly && (zeros || cut && size > 0 && size%12 == 0)
	case ".txnindex": // a lower last stable offset
		return zeros
	}
	return false
}

// An older checkpoint is well formed: only the log tells that it lacks epochs.
func TestOutdatedEpochsAreCompleted(t *testing.T) {
	for _, text := range []string{"0\n0\n", "0\n1\n0 0\n", "0\n1\n18 140\n"} {
		for _, left := range []func(*Options){clean, recoverFrom(100)} {
			w := newWorld(t).small()
			l := w.open(withID)
			w.eventful(l, 0, 68)
			want := l.LeaderEpochs()
			w.close(l)
			writeFile(t, w.fs, l.path(epoch.File), []byte(text))
			l = w.open(left)
			if got := l.LeaderEpochs(); !slices.Equal(got, want) || w.kinds() != "epochs rebuilt" {
				t.Errorf("%q: %v, want %v; events: %s", text, got, want, w.kinds())
			}
			w.close(l)
		}
	}
}

func TestTxnIndexIsMendedBesideAppendsAndReads(t *testing.T) {
	w := newWorld(t)
	abort := func(l *Log, n int) {
		for range n {
			p := from{id: 1, transactional: true}
			w.append(l, p.batch(1), AppendOptions{Origin: Coordinator})
			w.append(l, p.marker(record.ControlAbort, 1), AppendOptions{Origin: Coordinator})
			l.SetHighWatermark(l.LogEndOffset())
		}
	}
	l := w.open(withID)
	abort(l, 200)
	w.close(l)
	name := l.active().TxnIndexPath()
	writeFile(t, w.fs, name, readFile(t, w.fs, name)[:3*34])
	l = w.open(withID, clean, func(o *Options) { o.Observe = nil })
	abort(l, 1)
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for o := record.Offset(400); o >= 0; o -= 2 {
				if aborted, err := abortedAt(l, o); !aborted {
					t.Errorf("offset %d is shown: %v", o, err)
				}
			}
		})
	}
	abort(l, 199)
	readers.Wait()
	w.close(l)
	if size := len(readFile(t, w.fs, name)); size != 400*34 {
		t.Errorf("%d bytes for 400 aborts", size)
	}
}

// Checking for aborts reads near what is fetched, not the whole log.
func TestCommittedReadLeavesLaterSegmentsAlone(t *testing.T) {
	w := newWorld(t).small()
	l := w.open()
	w.fill(l, 100)
	w.close(l)
	later := l.Segments()[3].Path
	l = worldOn(t, vfs.NewFault(w.fs, func(op vfs.Op) error {
		if op.Path == later {
			t.Error(op)
		}
		return nil
	})).small().open(clean)
	defer l.Abandon()
	l.SetHighWatermark(100)
	if _, err := abortedAt(l, 0); err != nil {
		t.Error(err)
	}
}

// The one young record lies further behind the last entry left than a first look reads.
func TestCutTimeIndexCostsNoRecords(t *testing.T) {
	for _, sealed := range []bool{true, false} {
		w := newWorld(t)
		w.config.SegmentMs = 1 << 60
		l := w.open()
		for i := range 1000 {
			ts := w.now.Add(-30 * 24 * time.Hour)
			if i == 800 {
				ts = w.now
			}
			w.append(l, batchOf(ts.UnixMilli(), strings.Repeat("x", 2000)), AppendOptions{})
		}
		if sealed {
			if err := l.Roll(); err != nil {
				t.Fatal(err)
			}
		}
		w.close(l)
		name := l.path("00000000000000000000.timeindex")
		writeFile(t, w.fs, name, readFile(t, w.fs, name)[:12])
		l = w.open(clean)
		l.SetHighWatermark(1000)
		if n, err := l.DeleteOldSegments(); n != 0 || err != nil {
			t.Errorf("sealed %v: %d segments deleted: %v", sealed, n, err)
		}
		w.close(l)
	}
}

func TestLostRecoveryPointCutsNothingOld(t *testing.T) {
	w := newWorld(t).small()
	l := w.open()
	w.fill(l, 50)
	l.Abandon()
	patch(t, w.fs, l.Segments()[1].Path, 70, []byte("rot"))
	writeFile(t, w.fs, l.Segments()[0].Path, nil) // compacted away, when the topic had that policy
	l = w.open(func(o *Options) { o.RecoveryPointLost = true })
	defer l.Abandon()
	if l.LogEndOffset() != 50 || w.kinds() != "damage kept" {
		t.Errorf("log end %d, events: %s", l.LogEndOffset(), w.kinds())
	}
}
