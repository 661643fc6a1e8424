package inspect_test

import (
	"errors"
	"log"
	"os"

	"github.com/samsalog/samsa/inspect"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

// Print a segment as Kafka's dump tool does.
func Example() {
	disk := vfs.NewMem()
	l, err := storage.Open(storage.Options{FS: disk, Dir: "/orders-0"})
	if err != nil {
		log.Fatal(err)
	}
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(1_700_000_000_000, []byte("cup"), []byte("tea"), nil)
	_, err = l.Append(b.Build(), storage.AppendOptions{})
	if err := errors.Join(err, l.Close()); err != nil {
		log.Fatal(err)
	}

	o := inspect.DefaultDumpOptions()
	o.FS, o.Files = disk, []string{"/orders-0/00000000000000000000.log"}
	o.PrintDataLog, o.SkipRecordMetadata = true, true
	if err := inspect.Dump(os.Stdout, os.Stderr, o); err != nil {
		log.Fatal(err)
	}
	// Output:
	// Dumping /orders-0/00000000000000000000.log
	// Log starting offset: 0
	// baseOffset: 0 lastOffset: 0 count: 1 baseSequence: -1 lastSequence: -1 producerId: -1 producerEpoch: -1 partitionLeaderEpoch: 0 isTransactional: false isControl: false deleteHorizonMs: OptionalLong.empty position: 0 CreateTime: 1700000000000 size: 74 magic: 2 compresscodec: none crc: 2422149975 isvalid: true
	// | key: cup payload: tea
}
