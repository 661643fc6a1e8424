package segment

import (
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
)

// Names in a partition directory. A segment file is its base offset in 20 digits and a suffix that says what it holds;
// a second suffix says that an operation is under way.
const (
	LogSuffix         = layout.LogSuffix
	OffsetIndexSuffix = layout.OffsetIndexSuffix
	TimeIndexSuffix   = layout.TimeIndexSuffix
	TxnIndexSuffix    = layout.TxnIndexSuffix

	// DeletedSuffix: to be unlinked after a delay.
	DeletedSuffix = layout.DeletedSuffix
	// CleanedSuffix: output of compaction that is still being written.
	CleanedSuffix = layout.CleanedSuffix
	// SwapSuffix: finished output that is being swapped in.
	SwapSuffix = layout.SwapSuffix
	// TmpSuffix: the new content of a file that is written before it is renamed.
	TmpSuffix = layout.TmpSuffix

	// LeaderEpochFile holds the leader epoch history, PartitionMetadataFile the topic id.
	LeaderEpochFile       = layout.LeaderEpochFile
	PartitionMetadataFile = layout.PartitionMetadataFile
)

// FileName is the name of a segment's file.
func FileName(base record.Offset, suffix string) string { return layout.FileName(base, suffix) }

// Name is a parsed file name.
type Name struct {
	// Base is the number in front of the first dot.
	Base record.Offset
	// Suffix is one of the four suffixes of segment files.
	Suffix string
	// State is "" or one of DeletedSuffix, CleanedSuffix, SwapSuffix, TmpSuffix.
	State string
}

// ParseName tells the files of segments from others. Padding is not required, as Kafka does not.
func ParseName(name string) (Name, bool) {
	f, ok := layout.ParseFile(name)
	return Name(f), ok
}
