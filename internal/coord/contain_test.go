package coord

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

func writes(records ...Record) func(*counter) Result {
	return func(*counter) Result { return Result{Records: records} }
}

// COORD-9: wherever a machine panics, what it has half done is forgotten, and what is written stays.
func TestAPanicCostsOneOperation(t *testing.T) {
	spoil := func(c *counter) Result { c.sums["half"] = 1; panic("oops") }
	for name, c := range map[string]struct {
		op   func(*counter) Result
		want error
	}{
		"run":    {spoil, ErrBug},
		"done":   {func(c *counter) Result { return After(func(error) { spoil(c) }) }, ErrBug},
		"timer":  {func(c *counter) Result { c.timers.AfterFunc(0, func() Result { return spoil(c) }); return None() }, nil},
		"replay": {writes(Record{Key: []byte("short"), Value: []byte{1}}), nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log bytes.Buffer
				p := newPartition(t, nil)
				r := newRuntime(t, Options[*counter]{Logger: slog.New(slog.NewTextHandler(&log, nil))})
				r.Elected(0, p)
				<-r.Settled(0)
				start := time.Now()
				for range 3 {
					if err := run(t, r, writes(add("a", 1))); err != nil {
						t.Fatal(err)
					}
					if err := run(t, r, c.op); !errors.Is(err, c.want) {
						t.Errorf("got %v, want %v", err, c.want)
					}
				}
				if got := sums(t, r); got != "a=3" || time.Since(start) != 2*renewPause {
					t.Errorf("%q after %v", got, time.Since(start))
				}
				if n := strings.Count(log.String(), `msg="bug:`); n != 1 {
					t.Errorf("logged %d times:\n%s", n, &log)
				}
			})
		})
	}
}

func TestARecordThatCannotBeEncodedFailsItsOperation(t *testing.T) {
	p := newPartition(t, nil)
	r := newRuntime(t, Options[*counter]{})
	r.Elected(0, p)
	<-r.Settled(0)
	long := Tombstone(&stored.GroupMetadataKey{Group: strings.Repeat("g", 40_000)})
	if err := run(t, r, writes(add("a", 1), long)); !errors.Is(err, stored.ErrTooLong) || len(p.written()) != 0 {
		t.Errorf("%v, %d batches", err, len(p.written()))
	}
}

// A record that does not fit is compressed; where that is no help, the log says which settings are.
func TestALargeRecordIsCompressed(t *testing.T) {
	var log bytes.Buffer
	p := newPartition(t, func(c *storage.Config) { c.MaxMessageBytes = 1000 })
	r := newRuntime(t, Options[*counter]{CodecSetting: "the.codec", Logger: slog.New(slog.NewTextHandler(&log, nil))})
	r.Elected(0, p)
	<-r.Settled(0)
	if err := run(t, r, writes(add(strings.Repeat("k", 5000), 1))); err != nil || p.written()[0].Header().Codec() != record.Zstd {
		t.Fatal(err)
	}
	err := run(t, r, writes(add(strings.Repeat("k", 50_000), 1)))
	if !errors.Is(err, ErrTooLarge) || !strings.Contains(log.String(), "max.message.bytes of t, or compress its records with the.codec=4") {
		t.Errorf("%v\n%s", err, &log)
	}
}

func TestALoadWaitsForDescriptors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var exhausted atomic.Bool
		disk := vfs.NewFault(vfs.NewMem(), func(vfs.Op) error {
			if exhausted.Load() {
				return syscall.EMFILE
			}
			return nil
		})
		l, err := storage.Open(storage.Options{FS: disk, Dir: "/t-0"})
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		r := newRuntime(t, Options[*counter]{})
		r.Elected(0, &partition{log: l})
		<-r.Settled(0)
		if err := run(t, r, writes(add("a", 1))); err != nil {
			t.Fatal(err)
		}
		exhausted.Store(true)
		r.Elected(0, &partition{log: l, epoch: 1})
		synctest.Wait()
		exhausted.Store(false)
		if <-r.Settled(0); sums(t, r) != "a=1" {
			t.Error("the partition was not read")
		}
	})
}
