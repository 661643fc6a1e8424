package undelete_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/internal/adopt/fromlogs"
	"github.com/samsalog/samsa/internal/adopt/undelete"
	"github.com/samsalog/samsa/internal/longtest"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

type served = map[string]string

// Each mistake is counted, brought back so that it stays, and taken back to the last byte.
func TestMistakes(t *testing.T) {
	const day = "retention.ms=86400000"
	for name, c := range map[string]struct {
		mistake func(b broker)
		left    int64
		want    served
	}{
		"deleted":                   {func(b broker) { b.create(5, day, "cleanup.policy=compact"); b.delete() }, 10, served{"pay": "10 cleanup.policy=compact " + day}},
		"deleted when empty":        {func(b broker) { b.create(0, day); b.delete() }, 0, served{"pay": "0 " + day}},
		"made again":                {func(b broker) { b.create(5, day); b.delete(); b.create(0, "flush.ms=7") }, 10, served{"pay": "10 " + day}},
		"made again and written to": {func(b broker) { b.create(5); b.delete(); b.create(7, day) }, 10, served{"pay": "10", "pay-remade1": "14 " + day}},
		"deleted twice": {func(b broker) { b.create(5); b.delete(); b.create(1); b.delete(); b.create(2) },
			12, served{"pay": "10", "pay-remade1": "2", "pay-remade2": "4"}},
		"retention lowered": {func(b broker) { b.create(5, day); b.alter("retention.ms", "1000"); b.retired(4) }, 10, served{"pay": "10 " + day}},
		"retention set, twice": {func(b broker) {
			b.create(5)
			b.alter("retention.ms", "60000")
			b.alter("retention.ms", "1")
			b.retired(4)
		}, 10, served{"pay": "10"}},
		"retention lowered, back": {func(b broker) {
			b.create(5)
			b.alter("retention.ms", "1")
			b.retired(4)
			b.alter("retention.ms", "86400000")
		}, 10, served{"pay": "10 " + day}},
		"size lowered": {func(b broker) { b.create(5); b.alter("retention.bytes", "1"); b.retired(2) }, 8, served{"pay": "10"}},
		"no longer compacted": {func(b broker) {
			b.create(5, "cleanup.policy=compact", "retention.ms=1")
			b.alter("cleanup.policy", "delete")
			b.retired(4)
		},
			10, served{"pay": "10 cleanup.policy=delete retention.ms=-1"}},
		"records within a segment": {func(b broker) { b.create(5); b.deleteRecords(1) }, 2, served{"pay": "10"}},
		"records and segments":     {func(b broker) { b.create(5); b.deleteRecords(3); b.retired(0) }, 6, served{"pay": "10"}},
		"all at once":              {allAtOnce, 6, served{"pay": "6", "pay-remade1": "2"}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisks(t)
			d.serve(c.mistake)
			before := d.files("/")
			if left := d.left(); left != c.left {
				t.Errorf("%d records can be had, want %d", left, c.left)
			}
			_, err := d.undelete("pay")
			must(t, err, d.undo())
			d.same(before)
			result, err := d.undelete("pay")
			must(t, err)
			if len(result.Done) != len(result.Plan.Actions) || d.left() != 0 {
				t.Errorf("planned %v, done %v, %d records left", result.Plan.Actions, result.Done, d.left())
			}
			d.sound()
			d.serves(c.want)
			d.sound()
		})
	}
}

func allAtOnce(b broker) {
	b.create(3)
	b.alter("retention.ms", "1")
	b.retired(2)
	b.delete()
	b.create(1)
}

// The broker's own file is not in the directories, and may still be wrong at the next start.
func TestRetentionOfTheBroker(t *testing.T) {
	d := newDisks(t)
	d.serve(func(b broker) { b.create(5) })
	d.serve(func(b broker) { b.retired(4) }, "log.retention.hours=1")
	_, err := d.undelete("pay")
	must(t, err)
	d.serves(served{"pay": "10 retention.bytes=-1 retention.ms=-1"}, "log.retention.hours=1")
}

// A Kafka that is killed has neither written the log start yet, nor the indexes of an empty segment.
func TestKilledBeforeTheCheckpoint(t *testing.T) {
	d := newDisks(t)
	d.serve(func(b broker) { b.create(5); b.deleteRecords(3); b.retired(0) })
	for path := range d.files("/") {
		if strings.HasSuffix(path, "log-start-offset-checkpoint") || strings.HasSuffix(path, "cleanshutdown") {
			must(t, d.fs.Remove(path))
		} else if stem, ok := strings.CutSuffix(path, "4.log"); ok {
			testarchive.Put(t, d.fs, stem+"5.log", nil)
		}
	}
	_, err := d.undelete("pay")
	must(t, err)
	d.sound()
	d.serves(served{"pay": "10"})
}

func TestStoppedBeforeRetentionCame(t *testing.T) {
	d := newDisks(t)
	d.serve(func(b broker) { b.create(5); b.alter("retention.ms", "1") }, "log.initial.task.delay.ms=3600000")
	_, err := d.undelete("pay")
	must(t, err)
	d.serves(served{"pay": "10"})
}

// Metadata that never knew the topic, and directories without topic ids, as in ZooKeeper's time.
func TestWithoutHistory(t *testing.T) {
	d := newDisks(t)
	d.serve(func(b broker) { b.create(5); b.delete() })
	must(t, d.fs.RemoveAll("/a/__cluster_metadata-0"))
	for path := range d.files("/") {
		if strings.HasSuffix(path, "partition.metadata") {
			must(t, d.fs.Remove(path))
		}
	}
	if _, err := d.undelete("pay"); !errors.Is(err, undelete.ErrNoMetadata) || d.left() != 10 {
		t.Errorf("%v, %d records", err, d.left())
	}
	plan, err := fromlogs.Make(t.Context(), fromlogs.Options{FS: d.fs, Dirs: d.dirs, NodeID: -1, Controller: metadata.Endpoint{Host: "localhost", Port: 9093}})
	must(t, err)
	must(t, plan.Apply())
	_, err = d.undelete("pay")
	must(t, err)
	d.serves(served{"pay": "10 retention.bytes=-1 retention.ms=-1"})
}

// Settings are found behind snapshots, and a torn end of the metadata log makes way.
func TestSnapshotsAndATornEnd(t *testing.T) {
	const log = "/a/__cluster_metadata-0/00000000000000000000.log"
	d := newDisks(t)
	d.serve(func(b broker) { b.create(5, "flush.ms=7"); b.delete() }, "metadata.log.max.record.bytes.between.snapshots=1")
	testarchive.Put(t, d.fs, log, append(testarchive.Get(t, d.fs, log), "torn"...))
	before := d.files("/")
	_, err := d.undelete("pay")
	must(t, err, d.undo())
	d.same(before)
	_, err = d.undelete("pay")
	must(t, err)
	d.serves(served{"pay": "10 flush.ms=7"})
}

// In a cluster of some age only a snapshot tells how the topic was made.
func TestMetadataLogWithoutItsBegin(t *testing.T) {
	const log = "/a/__cluster_metadata-0/%020d.log"
	d := newDisks(t)
	d.serve(func(b broker) { b.create(5, "flush.ms=7") })
	made, err := metadata.Look(d.fs, "/a", "")
	must(t, err)
	begin := len(testarchive.Get(t, d.fs, fmt.Sprintf(log, 0)))
	d.serve(func(broker) {}, "metadata.log.max.record.bytes.between.snapshots=1")
	d.serve(func(b broker) { b.delete() })
	testarchive.Put(t, d.fs, fmt.Sprintf(log, made.EndOffset), testarchive.Get(t, d.fs, fmt.Sprintf(log, 0))[begin:])
	must(t, d.fs.Remove(fmt.Sprintf(log, 0)))
	_, err = d.undelete("pay")
	must(t, err)
	d.serves(served{"pay": "10 flush.ms=7"})
}

// UND-5, and what Apache Kafka leaves of a deleted topic and of DeleteRecords.
func TestKilledKafka(t *testing.T) {
	d := disks{t, vfs.NewMem(), []string{"/data"}}
	testarchive.Unpack(t, d.fs, "../testdata/kafka-4.4.0-killed.tar.zst", "/data")
	if left := d.left(); left != 20 {
		t.Errorf("%d records can be had", left)
	}
	for topic, changes := range map[string]bool{"compacted": false, "gone": true, "trimmed": true} {
		result, err := d.undelete(topic)
		must(t, err)
		if len(result.Done) > 0 != changes {
			t.Errorf("%s: %v", topic, result.Done)
		}
	}
	const settings = " message.timestamp.before.max.ms=9223372036854775807 retention.ms=-1"
	d.serves(served{"gone": "0" + settings, "trimmed": "50" + settings})
}

func TestRefusals(t *testing.T) {
	d := newDisks(t)
	refused := func(d disks, topic string, want error) {
		t.Helper()
		if _, err := d.undelete(topic); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	d.serve(func(b broker) { b.create(1); b.delete(); refused(d, "pay", repair.ErrInUse) })
	before := d.files("/")
	refused(d, "pya", undelete.ErrNothingLeft)
	refused(disks{t, d.fs, d.dirs[:1]}, "pay", undelete.ErrElsewhere)
	d.same(before)

	_, err := d.undelete("pay")
	must(t, err)
	d.serves(served{"pay": "2"})
	before = d.files("/")
	if err := d.undo(); err == nil {
		t.Error("taken back after a broker has run (REP-6)")
	}
	d.same(before)

	member := disks{t, vfs.NewMem(), []string{"/data"}}
	testarchive.Unpack(t, member.fs, "../solo/testdata/voter.tar.zst", "/data")
	refused(member, "pay", undelete.ErrNotAlone)
}

// cutAnywhere ends work by a power failure at one operation after the other, and hands on what is left each time.
func cutAnywhere(d disks, work func(disks) error, check func(left func() disks)) {
	origin := vfs.NewMem()
	for path, content := range d.files("/") {
		testarchive.Put(d, origin, path, []byte(content))
	}
	for n := 0; !d.Failed(); n += longtest.Pick(7, 1) {
		mem, changes := origin.Crash(), 0
		failing := vfs.NewFault(mem, func(op vfs.Op) error {
			if op.Kind.Changes() {
				if changes++; changes > n {
					return errors.New("power failure")
				}
			}
			return nil
		})
		if err := work(disks{d.T, failing, d.dirs}); changes <= n {
			must(d, err)
			return
		}
		d.Run(fmt.Sprint(n), func(t *testing.T) {
			check(func() disks { return disks{t, mem.Crash(), d.dirs} })
			check(func() disks { return disks{t, mem.CrashKeeping(uint64(n)), d.dirs} })
		})
	}
}

// UND-2: whenever the power fails, the same command finishes, and an undo, which may be cut too, gives every byte back.
func TestCutAnywhere(t *testing.T) {
	d := newDisks(t)
	d.serve(allAtOnce)
	before := d.files("/")
	run := func(d disks) error { _, err := d.undelete("pay"); return err }
	undone := func(left func() disks) {
		d := left()
		must(d, d.undo())
		d.same(before)
	}
	cutAnywhere(d, run, func(left func() disks) {
		finished := func() disks { d := left(); must(d, run(d)); return d }
		undone(left)
		undone(finished)
		finished().serves(served{"pay": "6", "pay-remade1": "2"})
	})
	must(t, run(d))
	cutAnywhere(d, disks.undo, undone)
}

// UND-3 and REP-6: a broker that starts by itself after the power failure leaves the rest to be done.
func TestBrokerBetween(t *testing.T) {
	d := newDisks(t)
	d.serve(func(b broker) { b.create(3); b.delete() })
	run := func(d disks) error { _, err := d.undelete("pay"); return err }
	cutAnywhere(d, run, func(left func() disks) {
		d := left()
		d.serve(func(broker) {})
		must(d, run(d))
		d.serves(served{"pay": "6"})
	})
}
