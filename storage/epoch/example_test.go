package epoch_test

import (
	"fmt"
	"log"

	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/storage/epoch"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Mend a file that has lost its end with what the log's batches say.
func ExampleSalvage() {
	disk := vfs.NewMem()
	check(checkpoint.WriteAtomic(disk, "/epochs", []byte("0\n2\n0 0\n3 1")))
	cache, err := epoch.Salvage(disk, "/epochs")
	check(err)
	fmt.Println(cache.Entries(), "damaged:", cache.Damage() != nil)
	cache.Relearn(3, 170)
	check(cache.Save(200))
	fmt.Println(cache.Entries(), "damaged:", cache.Damage() != nil)
	// Output:
	// [{0 0}] damaged: true
	// [{0 0} {3 170}] damaged: false
}
