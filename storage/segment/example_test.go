package segment_test

import (
	"fmt"
	"log"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/index"
	"github.com/samsalog/samsa/storage/segment"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Write one segment by hand, and ask it what retention and a consumer of committed records would.
func Example() {
	const entries = 100
	disk := vfs.NewMem()
	s, err := segment.Create(segment.Options{FS: disk, Handles: vfs.NewHandles(disk, 4), Dir: "/", IndexInterval: 4096,
		IndexBytes: entries * max(index.OffsetEntrySize, index.TimeEntrySize)})
	check(err)
	defer s.Close()
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(1_700_000_000_000, nil, []byte("tea"), nil)
	batch, err := record.ParseSole(b.Build())
	check(err)
	check(s.AppendSole(batch, 4096))
	check(s.ReplaceAborted([]index.AbortedTxn{{ProducerID: 7, LastStableOffset: 1}}, 1))
	check(s.Seal())

	check(s.ConfirmLargest())
	fmt.Println(s.LargestTimestamp())
	fmt.Println(s.Aborted(0, 1))
	// Output:
	// 1700000000000 <nil>
	// [{7 0 0 1}] true <nil>
}
