package vfs_test

import (
	"fmt"
	"log"
	"os"

	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A reader that takes its time keeps its bytes, and no descriptor, while the file is on its way to deletion.
func ExampleRegion_Yield() {
	disk := vfs.NewMem()
	handle, err := vfs.NewHandles(disk, 1).Open("/log", os.O_RDWR|os.O_CREATE, 0o644)
	check(err)
	defer handle.Close()
	file, err := handle.Acquire()
	check(err)
	_, err = file.WriteAt([]byte("tea and milk"), 0)
	check(err)
	handle.Release()

	region, err := handle.Region(8, 4)
	check(err)
	defer region.Release()
	region.Yield()

	handle.Retire("/log.deleted")
	check(disk.Rename("/log", "/log.deleted"))
	handle.Renamed("/log.deleted")

	word := make([]byte, region.Length)
	check(region.ReadInto(word))
	fmt.Printf("%s\n", word)
	// Output: milk
}
