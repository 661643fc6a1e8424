package logdir_test

import (
	"context"
	"errors"
	"fmt"
	"log"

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

// Apply retention to a directory once, without a broker.
func ExampleManager_Retain() {
	disk, orders, id := vfs.NewMem(), record.TopicPartition{Topic: "orders"}, record.UUID{1}
	check(logdir.Format(disk, "/data", checkpoint.MetaProperties{Version: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qg", NodeID: 1}))
	l, err := storage.Open(storage.Options{FS: disk, Dir: "/data/orders-0"})
	check(err)
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(1_700_000_000_000, nil, []byte("old tea"), nil)
	_, err = l.Append(b.Build(), storage.AppendOptions{})
	check(errors.Join(err, l.Close()))

	m, err := logdir.Open(logdir.Options{FS: disk, Dirs: []string{"/data"},
		TopicID: func(record.TopicPartition) record.UUID { return id }}) // the partition does not tell its own
	check(err)
	defer m.Close()
	check(m.Load(context.Background(), func(_ record.TopicPartition, found record.UUID) (storage.Config, bool) {
		return storage.DefaultConfig(), found == id
	}))
	m.Log(orders).SetHighWatermark(1) // nothing above it is deleted
	check(m.Retain())
	fmt.Println("the log starts at", m.Log(orders).LogStartOffset())
	// Output: the log starts at 1
}

// Cut the end of a managed log, as a follower does that has more than its leader.
func ExampleManager_Truncated() {
	disk, orders := vfs.NewMem(), record.TopicPartition{Topic: "orders"}
	check(logdir.Format(disk, "/data", checkpoint.MetaProperties{Version: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qg", NodeID: 1}))
	m, err := logdir.Open(logdir.Options{FS: disk, Dirs: []string{"/data"}})
	check(err)
	defer m.Close()
	check(m.Load(context.Background(), func(record.TopicPartition, record.UUID) (storage.Config, bool) { return storage.DefaultConfig(), true }))
	l, _, err := m.Create(orders, record.UUID{1}, storage.DefaultConfig(), record.UUID{})
	check(err)
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(1_700_000_000_000, nil, []byte("never committed"), nil)
	_, err = l.Append(b.Build(), storage.AppendOptions{})
	check(err)

	check(l.TruncateTo(0))
	check(m.Truncated(orders))
	fmt.Println("the log ends at", l.LogEndOffset())
	// Output: the log ends at 0
}
