package logdir

import (
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/record"
)

// Kind says what a partition directory is.
type Kind int8

// The kinds of partition directories.
const (
	Current = Kind(layout.Current) // <topic>-<partition>
	Deleted = Kind(layout.Deleted) // …-delete: being removed
	Stray   = Kind(layout.Stray)   // …-stray: set aside, nobody owns it
	Future  = Kind(layout.Future)  // …-future: a replica being moved into this directory
)

// String returns the suffix that the kind gives to a name; "" for Current.
func (k Kind) String() string { return layout.Kind(k).String() }

// Name is a parsed name of a partition directory. The topic of a Deleted or Stray one may be cut short: it must not be
// used to find anything.
type Name struct {
	TopicPartition record.TopicPartition
	Kind           Kind
}

// FormatName returns the name of a partition's directory. unique tells several directories of one partition apart; it
// is left out of a Current one. The topic is cut where a -delete or -stray name would be longer than 255 bytes.
func FormatName(tp record.TopicPartition, kind Kind, unique record.UUID) string {
	return layout.FormatDir(tp, layout.Kind(kind), unique)
}

// ParseName reads the name of a partition directory as LocalLog.parseTopicPartitionName does: a suffix asks for the
// form topic-partition.unique-suffix, of which everything from the last dot on is dropped; then the last dash parts
// topic and partition.
func ParseName(name string) (Name, error) {
	d, err := layout.ParseDir(name)
	return Name{d.TopicPartition, Kind(d.Kind)}, err
}
