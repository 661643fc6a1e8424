package verify

import (
	"slices"

	"github.com/samsalog/samsa/internal/logscan"
)

// ownRecords reads the records of a batch as a broker does, if the topic is one of Kafka's own.
func (c *checker) ownRecords(path string, r *logscan.Reader) {
	if c.own == nil {
		return
	}
	means := "Samsa goes on; an Apache Kafka does not serve the groups or transactions of this partition"
	if c.own.Metadata {
		means = "An Apache Kafka that reads it does not start"
	}
	for _, f := range c.own.Faults(r.Batch()) {
		c.out(at(OwnRecord, Error, path, r.Start(), int64(r.Header().SizeInBytes), "a record cannot be read: "+f.Err.Error(), means).
			offsets(int64(f.Offset), int64(f.Offset)))
		if f.Removable && !slices.Contains(c.state.BadRecords, path) {
			c.state.BadRecords = append(c.state.BadRecords, path)
		}
	}
}
