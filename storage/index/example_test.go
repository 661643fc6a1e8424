package index_test

import (
	"fmt"
	"log"

	"github.com/samsalog/samsa/storage/index"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Put back an aborted transaction that an index has lost.
func ExampleTxn_Replace() {
	disk := vfs.NewMem()
	x, err := index.OpenTxn(vfs.NewHandles(disk, 1), "/0.txnindex", 0)
	check(err)
	check(x.Append(index.AbortedTxn{ProducerID: 8, FirstOffset: 20, LastOffset: 25, LastStableOffset: 26}))
	check(x.Replace([]index.AbortedTxn{{ProducerID: 7, LastOffset: 5, LastStableOffset: 6}}, 10))
	check(x.Close())
	info, err := disk.Stat(x.Path())
	check(err)
	fmt.Println(info.Size()/index.TxnEntrySize, "entries")
	// Output: 2 entries
}
