package verify_test

import (
	"context"
	"fmt"
	"log"
	"path/filepath"
	"time"

	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// See what the next start makes of a directory that disagrees with the metadata.
func ExampleMetadata_Foretell() {
	disk := vfs.NewMem()
	for name, id := range map[string]record.UUID{"orders-0": {1}, "drafts-0": {2}} {
		l, err := storage.Open(storage.Options{FS: disk, Dir: "/data/" + name, TopicID: id})
		check(err)
		check(l.Close())
	}
	here := []verify.Replica{{Node: 1}}
	known := &verify.Metadata{Topics: []verify.Topic{{Name: "orders", ID: record.UUID{1}, Partitions: [][]verify.Replica{here, here}}}}
	forecast, err := known.Foretell(disk, []string{"/data"}, 1, true)
	check(err)
	for _, p := range forecast.Places {
		if p.Is == verify.SetAside {
			fmt.Println(p.Name, "is set aside:", p.Why)
		}
	}
	for _, b := range forecast.Begun {
		fmt.Println(b.TopicPartition, "begins empty")
	}

	check(checkpoint.WriteMetaProperties(disk, "/data/meta.properties", checkpoint.MetaProperties{Version: 1, ClusterID: "c", NodeID: 1}, time.Now()))
	o := verify.Options{FS: disk, Path: "/data", Notes: true, Metadata: func() (*verify.Metadata, error) { return known, nil }}
	_, err = verify.Run(context.Background(), o, func(f verify.Finding) {
		if f.Rule == verify.PartitionPlace {
			fmt.Println("finding about", filepath.Base(f.File))
		}
	})
	check(err)
	// Output:
	// drafts-0 is set aside: the metadata log has no such topic
	// orders-1 begins empty
	// finding about drafts-0
	// finding about orders-1
}
