package producer_test

import (
	"fmt"
	"testing/fstest"

	"github.com/samsalog/samsa/storage/producer"
)

// Find snapshots that have lost their end without reading them.
func ExampleCutSnapshots() {
	entries, err := fstest.MapFS{
		"00000000000000000100.snapshot": {Data: make([]byte, 7)},
		"00000000000000000200.snapshot": {Data: make([]byte, 10)},
		"00000000000000000300.snapshot": {Data: make([]byte, 10)},
	}.ReadDir(".")
	fmt.Println(producer.CutSnapshots(entries), err)
	// Output: [100] <nil>
}
