package explain_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/samsalog/samsa/inspect/explain"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
	"github.com/samsalog/samsa/vfs"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Take the facts of the answers, for a program.
func ExampleAnswer() {
	ctx, disk, settings := context.Background(), vfs.NewMem(), explain.DefaultSettings()
	l, err := storage.Open(storage.Options{FS: disk, Dir: "/data/orders-0"})
	check(err)
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(1_700_000_000_000, nil, []byte("tea"), nil)
	_, err = l.Append(b.Build(), storage.AppendOptions{})
	check(errors.Join(err, l.Close()))

	p, err := explain.Load(ctx, disk, "/data/orders-0")
	check(err)
	offset, err := p.OffsetAnswer(0)
	check(err)
	space, err := explain.DiskAnswer(ctx, disk, "/data")
	check(err)
	fmt.Println("record:", offset.Facts["record"])
	fmt.Println("last stable offset:", p.VisibilityAnswer().Facts["lastStable"])
	fmt.Println("kept:", p.Retention(settings).Answer().Facts["bytes"], "left over:", space.Facts["leftoverBytes"])
	settings.Compact = true
	fmt.Println("not yet cleanable:", p.CompactionAnswer(settings).Facts["uncleanableBytes"])
	// Output:
	// record: map[headers:0 keyBytes:0 timestamp:1700000000000 valueBytes:3]
	// last stable offset: 1
	// kept: 71 left over: 0
	// not yet cleanable: 71
}
