package record_test

import (
	"errors"
	"fmt"
	"log"

	"github.com/samsalog/samsa/record"
)

// Build a compressed batch, and read its records.
func Example() {
	o := record.DefaultBuilderOptions()
	o.BaseOffset, o.Codec = 40, record.Zstd
	b := record.NewBuilder(o)
	b.Append(1_700_000_000_000, []byte("door"), []byte("open"), nil)
	b.Append(1_700_000_000_001, []byte("door"), []byte("shut"), nil)

	records := b.Build().Records(0)
	defer records.Close()
	for records.Next() {
		r := records.Record()
		fmt.Printf("%d %s=%s\n", r.Offset, r.Key, r.Value)
	}
	if err := records.Err(); err != nil {
		log.Fatal(err)
	}
	// Output:
	// 40 door=open
	// 41 door=shut
}

// Check what a producer has sent, as a broker does.
func ExampleParseSole() {
	b := record.NewBuilder(record.DefaultBuilderOptions())
	b.Append(record.NoTimestamp, nil, []byte("no key"), nil)
	sole, err := record.ParseSole(b.Build())
	if err != nil {
		log.Fatal(err)
	}
	_, err = sole.Inspect(record.Validation{Client: true, KeepCodec: true, Compacted: true})
	fmt.Println(sole.Header.Count, errors.Is(err, record.ErrInvalidRecord))
	// Output: 1 true
}
