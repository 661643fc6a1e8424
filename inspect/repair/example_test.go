package repair_test

import (
	"context"
	"fmt"
	"log"

	"github.com/samsalog/samsa/inspect/repair"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/storage/logdir"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// directory has one partition, without a topic id.
func directory() vfs.FS {
	disk := vfs.NewMem()
	check(logdir.Format(disk, "/data", checkpoint.MetaProperties{Version: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qg", NodeID: 1}))
	l, err := storage.Open(storage.Options{FS: disk, Dir: "/data/orders-0"})
	check(err)
	check(l.Close())
	return disk
}

// Give a partition the topic id that the metadata knows.
func Example() {
	disk := directory()
	known := &verify.Metadata{Topics: []verify.Topic{{Name: "orders", ID: record.UUID{1}, Partitions: [][]verify.Replica{{{Node: 1}}}}}}
	o := repair.Options{FS: disk, Dir: "/data", Known: func() (*verify.Metadata, error) { return known, nil }}
	_, err := repair.Run(context.Background(), o, func(repair.Action) {})
	check(err)
	fmt.Println(checkpoint.ReadPartitionMetadata(disk, "/data/orders-0/partition.metadata"))
	// Output: AQAAAAAAAAAAAAAAAAAAAA <nil>
}

// Make a change of one's own under the directory's lock and with a journal, and take it back.
func ExampleChange() {
	ctx, disk := context.Background(), directory()
	renamed := func() bool {
		_, err := disk.Stat("/data/sales-0")
		return err == nil
	}
	result, err := repair.Run(ctx, repair.Options{FS: disk, Dir: "/data", Script: func(context.Context) ([]repair.Change, error) {
		if renamed() {
			return nil, nil
		}
		return []repair.Change{{Kind: "rename", Dir: "/data", Path: "orders-0", To: "sales-0", Why: "it was copied under the wrong name"}}, nil
	}}, func(repair.Action) {})
	check(err)
	fmt.Println(renamed())
	_, err = repair.Undo(ctx, disk, result.Journal)
	check(err)
	fmt.Println(renamed())
	// Output:
	// true
	// false
}
