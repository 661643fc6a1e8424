package handler

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/record"
)

// foreignTransaction reports whether the request writes in a transaction whose id the client may not use.
func (c *produceCall) foreignTransaction() bool {
	if c.rights == nil || c.req.TransactionID == nil {
		return false // without an id, guard refuses transactional batches
	}
	for _, t := range c.req.Topics {
		for _, p := range t.Partitions {
			if s, err := record.ParseSole(p.Records); err == nil && s.Header.IsTransactional() {
				return !c.rights.May(c.r.Key, acl.Write, acl.TransactionalID, *c.req.TransactionID)
			}
		}
	}
	return false
}

// barred returns the code for all partitions of a topic, as resolve found it, that the client may not write to; else 0.
func (c *produceCall) barred(foreign bool, topic string, unknown int16) int16 {
	switch {
	case c.rights == nil:
	case foreign:
		return kerr.TransactionalIDAuthorizationFailed.Code
	case unknown == kerr.UnknownTopicID.Code: // even if its replicas have come since: there is no name to decide by
		return unknown
	case !c.rights.May(c.r.Key, acl.Write, acl.Topic, topic):
		return kerr.TopicAuthorizationFailed.Code
	}
	return 0
}
