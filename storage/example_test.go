package storage_test

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func batchOf(value string) record.Batch {
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(time.Now().UnixMilli(), nil, []byte(value), nil)
	return b.Build()
}

// Write a partition without a broker, open it again, and read it.
func Example() {
	dir, err := os.MkdirTemp("", "example")
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()
	options := storage.Options{Dir: filepath.Join(dir, "orders-0")}

	l, err := storage.Open(options)
	check(err)
	for _, value := range []string{"tea", "milk"} {
		_, err := l.Append(batchOf(value), storage.AppendOptions{})
		check(err)
	}
	check(l.Close())

	l, err = storage.Open(options)
	check(err)
	defer l.Close()
	found, err := l.Read(1, storage.LogEnd, 1<<20, true)
	check(err)
	defer found.Region.Release()
	bytes := make([]byte, found.Region.Length)
	check(found.Region.ReadInto(bytes))
	for batches := record.NewScanner(bytes); batches.Next(); {
		records := batches.Batch().Records(0)
		for records.Next() {
			fmt.Printf("%d %s\n", records.Record().Offset, records.Record().Value)
		}
		records.Close()
	}
	// Output: 1 milk
}

// Several batches share one fsync.
func ExampleIncoming() {
	config := storage.DefaultConfig()
	config.FlushMessages = 1
	l, err := storage.Open(storage.Options{FS: vfs.NewMem(), Dir: "/orders-0", Config: config})
	check(err)
	defer l.Close()

	var written []storage.AppendInfo
	for _, value := range []string{"tea", "milk"} {
		sole, err := record.ParseSole(batchOf(value))
		check(err)
		in := storage.Incoming{Sole: sole}
		l.Check(&in) // on any goroutine, in any order
		info, err := l.Write(&in, storage.AppendOptions{})
		check(err)
		written = append(written, info)
	}
	for _, info := range written {
		waited, err := l.Settle(info)
		check(err)
		fmt.Println("offset", info.FirstOffset, "waited for the disk:", waited)
	}
	// Output:
	// offset 0 waited for the disk: true
	// offset 1 waited for the disk: false
}

// Learn why records are gone: here a producer has sent seconds for milliseconds.
func ExampleRetentionRule() {
	l, err := storage.Open(storage.Options{FS: vfs.NewMem(), Dir: "/orders-0", Observe: func(e storage.Event) {
		switch e.Kind {
		case storage.TimestampUnit:
			fmt.Println("a timestamp seems to count in", e.Unit)
		case storage.SegmentsDeleted:
			fmt.Printf("deleted up to %d by %s=%d\n", e.To, e.Rule, e.Limit)
		}
	}})
	check(err)
	defer l.Close()
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(time.Now().Unix(), nil, []byte("tea"), nil)
	_, err = l.Append(b.Build(), storage.AppendOptions{})
	check(err)
	l.SetHighWatermark(1) // nothing above it is deleted
	_, err = l.DeleteOldSegments()
	check(err)
	// Output:
	// a timestamp seems to count in 1s
	// deleted up to 1 by retention.ms=604800000
}
