package checkpoint_test

import (
	"errors"
	"fmt"
	"log"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Take what is left of a file that has lost its end: lower bounds of offsets, or only the whole lines.
func ExampleSalvageOffsets() {
	disk := vfs.NewMem()
	check(checkpoint.WriteAtomic(disk, "/cut", []byte("0\n2\norders 0 120\norders 1 4")))
	offsets, err := checkpoint.SalvageOffsets(disk, "/cut")
	fmt.Println(offsets, errors.Is(err, checkpoint.ErrFormat))
	lines, err := checkpoint.SalvageFrame(disk, "/cut", 3)
	fmt.Println(lines, errors.Is(err, checkpoint.ErrFormat))
	// Output:
	// map[orders-0:120 orders-1:4] true
	// [[orders 0 120]] true
}

// Tell to which of two topics a partition belongs whose id is cut off.
func ExampleCouldName() {
	disk, ours, other := vfs.NewMem(), record.UUID{1, 2}, record.UUID{3, 4}
	whole := checkpoint.PartitionMetadata(ours)
	check(checkpoint.WriteAtomic(disk, "/cut", whole[:len(whole)-10]))
	fmt.Println(checkpoint.CouldName(disk, "/cut", ours), checkpoint.CouldName(disk, "/cut", other))
	// Output: true false
}
