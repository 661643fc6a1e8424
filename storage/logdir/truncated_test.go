package logdir

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestCheckpointsComeDownWithATruncation(t *testing.T) {
	r, m, _ := movable(t, vfs.NewMem(), 20, func(*Options) {})
	mustClose(t, m)
	m = r.open()
	defer mustClose(t, m)
	noError(t, m.Log(tp("a", 0)).TruncateTo(5), m.Truncated(tp("a", 0)))
	for _, kind := range []int{recoveryPoints, highWatermarks} {
		if got := get(t, r.fs, "/data0/"+checkpointFiles[kind]); !strings.HasSuffix(got, "a 0 5\n") {
			t.Errorf("%s: %q", checkpointFiles[kind], got)
		}
	}
}

func TestAMoveFollowsATruncationIntoALaterEpoch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, m, old := movable(t, vfs.NewMem(), 50, func(o *Options) { o.MoveBytesPerSecond = func() int64 { return 2000 } })
		defer mustClose(t, m)
		noError(t, m.Move(tp("a", 0), "/data1"))
		time.Sleep(time.Second)
		synctest.Wait()
		noError(t, old.TruncateTo(8), m.Truncated(tp("a", 0)))
		for range 42 {
			_, err := old.Append(one(), storage.AppendOptions{LeaderEpoch: 3})
			noError(t, err)
		}
		time.Sleep(time.Minute)
		if l := m.Log(tp("a", 0)); l == old || l.LogEndOffset() != 50 || !slices.Equal(l.LeaderEpochs(), old.LeaderEpochs()) {
			t.Errorf("%s has %v, want %v", l.Dir(), l.LeaderEpochs(), old.LeaderEpochs())
		}
	})
}

func TestAStopIsCleanOnlyIfEveryDirectorySaysSo(t *testing.T) {
	r, m, _ := movable(t, vfs.NewMem(), 1, func(o *Options) { o.BrokerEpoch = func() int64 { return 7 } })
	mustClose(t, m)
	noError(t, r.fs.Remove("/data1/"+layout.CleanShutdownFile))
	for _, want := range []int64{-1, 7} {
		if m = r.open(); m.PreviousBrokerEpoch() != want {
			t.Errorf("epoch %d, want %d", m.PreviousBrokerEpoch(), want)
		}
		mustClose(t, m)
	}
}
