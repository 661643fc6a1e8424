package replica

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/longtest"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/storage"
)

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestCommitWaitsUntilTheControllerHasTakenAFollowerOut(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.away[3].Store(true)
		w.mute.Store(true)
		committed := w.write(1, "a")
		wantError(t, committed(3*maxLag), ErrTimedOut)
		if lag := w.at(1).Lag(); !maps.Equal(lag, map[int32]int64{2: 0, 3: 1}) {
			t.Errorf("lag %v", lag)
		}
		w.mute.Store(false)
		must(t, committed(maxLag))
		w.heal()
		if shrinks, expands := w.brokers[1].ISRChanges(); shrinks != 1 || expands != 1 {
			t.Errorf("%d shrinks, %d expansions", shrinks, expands)
		}
	})
}

func TestAProposedFollowerCountsAtOnce(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.mute.Store(true)
		w.decide(change(stored.NoLeaderChange, 1, 2))
		w.pass(time.Second)
		w.away[3].Store(true)
		wantError(t, w.write(1, "a")(3*maxLag), ErrTimedOut)
		w.heal()
	})
}

func TestAFollowerOfAnotherBrokerEpochStaysOut(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.decide(change(stored.NoLeaderChange, 1, 2), &stored.RegisterBrokerRecord{BrokerID: 3, BrokerEpoch: 8})
		if w.pass(maxLag); len(w.state().ISR) != 2 {
			t.Errorf("%+v", w.state())
		}
	})
}

func TestHighWatermarkStandsStillUnderMinISR(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.away[2].Store(true)
		w.away[3].Store(true)
		wantError(t, w.write(1, "a")(3*maxLag), ErrNotEnoughReplicasAfterAppend)
		wantError(t, w.at(1).CheckInSync(), ErrNotEnoughReplicas)
		if w.pass(maxLag); w.at(1).Log().HighWatermark() != 0 {
			t.Error("it has moved")
		}
		w.heal()
	})
}

func TestAnotherLeadersRecordIsNotTakenForOnesOwn(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.away[1].Store(true)
		committed := w.write(1, "lost")
		w.decide(change(2, 2, 3))
		must(t, w.write(2, "kept")(maxLag))
		w.heal()
		w.decide(change(1, 1, 2, 3))
		wantError(t, committed(maxLag), ErrNotLeader)
		if !bytes.Contains(w.bytes(1), []byte("kept")) {
			t.Errorf("%q", w.bytes(1))
		}
		_, err := Term{w.at(1)}.Append(w.bytes(1), storage.AppendOptions{LeaderEpoch: 0})
		wantError(t, err, ErrNotLeader)
	})
}

func TestNewLeaderTellsNoEndBeforeItIsSure(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.away[3].Store(true)
		wantError(t, w.write(1, "a")(time.Second), ErrTimedOut)
		w.decide(change(2, 1, 2, 3))
		_, err := w.at(2).ListOffset(LatestTimestamp, storage.HighWatermark, -1, false)
		wantError(t, err, ErrOffsetNotAvailable)
		w.heal()
		if got, err := w.at(2).ListOffset(LatestTimestamp, storage.HighWatermark, -1, false); err != nil || got.Offset != 1 {
			t.Error(got, err)
		}
	})
}

func TestFollowerBeginsAnewWithinABatch(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.away[3].Store(true)
		w.write(1, "a", "b")
		must(t, w.write(1, "c", "d", "e")(3*maxLag))
		start, err := w.at(1).DeleteRecords(3)
		must(t, err)
		wantError(t, w.at(1).AwaitLogStart(start, patience(time.Second)), ErrTimedOut)
		w.heal()
		must(t, w.at(1).AwaitLogStart(start, patience(time.Second)))
	})
}

func TestDamageIsCutOnceTheReplicaCannotBeElected(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for range 5 {
			must(t, w.write(1, "a")(maxLag))
		}
		w.brokers[3].damage.Store(3)
		w.decide(change(1, 1, 2, 3))
		inSync := w.at(3).Log().LogEndOffset()
		w.decide(change(1, 1, 2))
		if out := w.at(3).Log().LogEndOffset(); inSync != 5 || out != 2 {
			t.Errorf("it ends at %d in sync, and then at %d", inSync, out)
		}
		w.heal()
	})
}

func TestWhatRousesASleepingPartition(t *testing.T) {
	for name, event := range map[string]func(*world){
		"a record":    func(w *world) { w.write(1, "b") },
		"an election": func(w *world) { w.decide(change(2, 1, 2, 3)) },
		"a shrink":    func(w *world) { w.decide(change(stored.NoLeaderChange, 1, 2)) },
		"a log start": func(w *world) { _, err := w.at(1).DeleteRecords(1); must(w.t, err) },
	} {
		inWorld(t, func(t *testing.T, w *world) {
			must(t, w.write(1, "a")(maxLag))
			w.away[3].Store(true)
			s, wait := new(Sleepers), NewWait(storage.LogEnd, 1)
			if w.at(1).Doze(s, name, 3, 0, 0) || !w.at(1).Doze(s, name, 3, 1, 0) {
				t.Fatal("it may sleep only when the follower knows the high watermark")
			}
			time.Sleep(2 * maxLag)
			early := s.Roused(time.Now())
			wait.WatchSleepers(s)
			if event(w); len(early) > 0 || !finished(wait) || !slices.Equal(s.Roused(time.Now()), []any{name}) {
				t.Errorf("%s does not rouse it, or something else has", name)
			}
			isr := len(w.state().ISR)
			if w.pass(maxLag / 2); len(w.state().ISR) != isr {
				t.Errorf("%s: the sleep counts as lag", name)
			}
		})
	}
}

func TestReplicaLeavesAndComesBack(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		must(t, w.write(1, "a")(maxLag))
		c := change(2, 2, 3)
		c.Replicas = c.ISR
		w.decide(c)
		if _, err := w.brokers[1].ByID(testTopic, 0); err != ErrNotLeader || len(w.brokers[1].dirs.Logs()) != 0 {
			t.Fatal(err, w.brokers[1].dirs.Logs())
		}
		c.Replicas = []int32{1, 2, 3}
		w.decide(c)
		w.heal()
	})
}

func TestOnlyReplicasOutOfSyncAreThrottled(t *testing.T) {
	for key, list := range map[string]string{"leader.replication.throttled.replicas": "5:2, 0:1", "follower.replication.throttled.replicas": "*"} {
		inWorld(t, func(t *testing.T, w *world) {
			setting := &stored.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "t", Name: key, Value: &list}
			w.away[3].Store(true)
			w.decide(change(1, 1, 2), setting)
			for range 50 {
				must(t, w.write(1, "a")(200*time.Millisecond))
			}
			w.away[3].Store(false)
			w.brokers[3].changeConfig(w.store.Image(), "t")
			if w.pass(10 * time.Second); len(w.bytes(3)) == 0 || len(w.bytes(3)) > 2000 {
				t.Errorf("%s: %d of %d bytes are copied", key, len(w.bytes(3)), len(w.bytes(1)))
			}
			setting.Value = nil
			w.decide(setting)
			w.heal()
		})
	}
}

func TestConsumersAreSentToTheirRack(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		must(t, w.write(1, "a")(maxLag))
		w.away[3].Store(true)
		w.decide(change(1, 1, 2))
		w.pass(time.Second)
		for _, c := range []struct {
			asked  int32
			rack   string
			nearer int32
		}{{1, "rack1", 0}, {1, "rack2", 2}, {1, "rack3", 0}, {2, "rack2", 0}} {
			got, err := w.at(c.asked).Fetch(Read{AtLeastOne: true, Isolation: storage.HighWatermark, CurrentLeaderEpoch: -1, LastFetchedEpoch: -1, Replica: -1, AnyReplica: true, Rack: c.rack})
			if err != nil || *cmp.Or(got.Nearer, new(int32)) != c.nearer || (got.Region.Length > 0) != (c.nearer == 0) {
				t.Errorf("%+v: %+v, %v", c, got, err)
			}
			got.Region.Release()
		}
	})
}

// Whatever is cut off and whoever is elected from the in-sync replicas: what was acknowledged is on all replicas in the end.
func TestNothingAcknowledgedIsLost(t *testing.T) {
	for seed := range uint64(longtest.Pick(10, 3000)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				random := rand.New(rand.NewPCG(seed, 0))
				var acknowledged sync.Map
				for step := range 150 {
					w.harm(random)
					value := fmt.Sprintf("<%d>", step)
					committed := w.write(1+random.Int32N(3), value)
					go func() { acknowledged.Store(value, committed(maxLag) == nil) }()
					w.pass(time.Duration(1<<random.IntN(12)) * time.Millisecond)
				}
				w.heal()
				all, n := w.bytes(1), 0
				for value, is := range acknowledged.Range {
					if is == true {
						if n++; !bytes.Contains(all, []byte(value.(string))) {
							t.Errorf("%s is lost", value)
						}
					}
				}
				t.Logf("%d were acknowledged", n)
			})
		})
	}
}

func (w *world) harm(random *rand.Rand) {
	id, on := 1+random.IntN(3), random.IntN(4) == 0
	switch isr := slices.Clone(w.state().ISR); random.IntN(5) {
	case 0, 1:
		w.away[id].Store(on)
	case 2:
		w.deaf[id].Store(on)
	case 3:
		w.mute.Store(on)
	default:
		random.Shuffle(len(isr), func(i, j int) { isr[i], isr[j] = isr[j], isr[i] })
		w.decide(change(isr[0], isr[:min(len(isr), 1+id)]...))
	}
}
