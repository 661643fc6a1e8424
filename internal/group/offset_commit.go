package group

import (
	"context"
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/coord"
	"github.com/samsalog/samsa/internal/group/modern"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
)

// commitTopic is one topic of a commit that exists.
type commitTopic struct {
	name string
	id   record.UUID
	// at is the topic's place in request and response, and partitions the places of the partitions that exist.
	at         int
	partitions []int
}

// OffsetCommit answers an OffsetCommit request (versions 0 to 10; what version 0 sends is kept like any other
// commit from outside a group).
func (s *Service) OffsetCommit(_ context.Context, _ Caller, req *kmsg.OffsetCommitRequest) *kmsg.OffsetCommitResponse {
	r := kmsg.NewPtrOffsetCommitResponse()
	r.Version = req.Version
	r.Topics = make([]kmsg.OffsetCommitResponseTopic, len(req.Topics))
	topics := s.env.topics()
	var exist []commitTopic
	for i := range req.Topics {
		if t, ok := answerTopic(topics, req, i, &r.Topics[i]); ok {
			exist = append(exist, t)
		}
	}
	if len(exist) == 0 {
		return r
	}
	failAll(r, exist, ask(s, req.Group, true, func(m *machine, a *answer[int16]) coord.Result {
		return m.commit(req, r, exist, nil, a)
	}, func(c int16) int16 { return c }))
	return r
}

// failAll puts an error that concerns the whole commit into every partition that exists.
func failAll(r *kmsg.OffsetCommitResponse, exist []commitTopic, errorCode int16) {
	if errorCode == 0 {
		return
	}
	for _, t := range exist {
		for _, p := range t.partitions {
			r.Topics[t.at].Partitions[p].ErrorCode = errorCode
		}
	}
}

// answerTopic prepares the answer to topic i of a request: partitions that do not exist have their error, the
// others are 0 so far and are listed in the result.
func answerTopic(topics topicFinder, req *kmsg.OffsetCommitRequest, i int, out *kmsg.OffsetCommitResponseTopic) (commitTopic, bool) {
	in := &req.Topics[i]
	*out = kmsg.NewOffsetCommitResponseTopic()
	found := lookup(topics, req.Version >= 10, in.Topic, in.TopicID)
	unknown := kerr.UnknownTopicOrPartition.Code
	if req.Version >= 10 {
		out.TopicID = in.TopicID
		if found == nil {
			unknown = kerr.UnknownTopicID.Code
		}
	} else {
		out.Topic = in.Topic
	}
	t := commitTopic{at: i}
	for j, p := range in.Partitions {
		q := kmsg.NewOffsetCommitResponseTopicPartition()
		q.Partition = p.Partition
		if found == nil || p.Partition < 0 || int(p.Partition) >= len(found.Partitions) {
			q.ErrorCode = unknown
		} else {
			t.partitions = append(t.partitions, j)
		}
		out.Partitions = append(out.Partitions, q)
	}
	if found != nil {
		t.name, t.id = found.Name, found.ID
	}
	return t, len(t.partitions) > 0
}

// lookup finds a topic by id or by name; nil if it does not exist.
func lookup(topics topicFinder, byID bool, name string, id record.UUID) *metadata.Topic {
	switch {
	case topics == nil:
		return nil
	case byID:
		return topics.ByID(id)
	}
	return topics.ByName(name)
}

// commit checks who commits, and what, and writes it, as part of a transaction if txn is not nil. Errors of single
// partitions go straight into r, which nobody else touches until a is given.
func (m *machine) commit(req *kmsg.OffsetCommitRequest, r *kmsg.OffsetCommitResponse, topics []commitTopic, txn *coord.Txn, a *answer[int16]) coord.Result {
	if e := m.acceptCommit(committing{req, topics, txn != nil}); e != nil {
		a.give(e.Code)
		return coord.None()
	}
	set := m.env.settings()
	group, limit, nowMs := strings.Clone(req.Group), set.OffsetMetadataMaxBytes, m.nowMs()
	var records []coord.Record
	for _, t := range topics {
		for _, i := range t.partitions {
			p := &req.Topics[t.at].Partitions[i]
			c := committed{offset: p.Offset, leaderEpoch: p.LeaderEpoch, commitMs: nowMs, expireMs: -1, topicID: t.id}
			if p.Metadata != nil {
				c.metadata = *p.Metadata
			}
			if len(c.metadata) > limit && utf16Len(c.metadata) > limit {
				r.Topics[t.at].Partitions[i].ErrorCode = kerr.OffsetMetadataTooLarge.Code
				continue
			}
			if req.Version == 1 && p.Timestamp != -1 {
				c.commitMs = p.Timestamp
			}
			if req.Version >= 2 && req.Version <= 4 && req.RetentionTimeMillis != -1 {
				c.expireMs = nowMs + min(req.RetentionTimeMillis, math.MaxInt64-nowMs)
			}
			records = append(records, offsetRecord(group, t.name, p.Partition, c, set.MetadataVersion))
		}
	}
	return coord.Result{Records: records, Txn: txn, Done: func(err error) coord.Result {
		if err == nil {
			m.env.counters.offsetCommits.Add(int64(len(records)))
		}
		a.give(code(err))
		return coord.None()
	}}
}

// committing is a commit as its group judges it.
type committing struct {
	*kmsg.OffsetCommitRequest
	exist         []commitTopic
	transactional bool
}

func (c committing) who() modern.Commit {
	return modern.Commit{MemberID: c.MemberID, InstanceID: c.InstanceID, Epoch: c.Generation, Version: c.Version, Transactional: c.transactional}
}

// all reports whether f holds for every partition that exists.
func (c committing) all(f func(t commitTopic, partition int32) bool) bool {
	for _, t := range c.exist {
		for _, i := range t.partitions {
			if !f(t, c.Topics[t.at].Partitions[i].Partition) {
				return false
			}
		}
	}
	return true
}

// acceptCommit decides whether a commit is accepted. One from outside a group makes a simple group when it is written.
func (m *machine) acceptCommit(c committing) *kerr.Error {
	switch g := m.groups[c.Group]; {
	case g != nil:
		return g.acceptCommit(m, c)
	case c.Generation < 0:
		return nil
	case c.Version >= 9:
		return kerr.GroupIDNotFound
	}
	return kerr.IllegalGeneration
}

func mayCommitClassic(g *classicGroup, req *kmsg.OffsetCommitRequest, transactional bool) *kerr.Error {
	if req.Generation < 0 && g.state == Empty {
		return nil
	}
	if req.Generation < 0 && req.MemberID == "" && req.InstanceID == nil {
		if transactional { // before TxnOffsetCommit 3 a producer could not say for which member it commits
			return nil
		}
		// Tools that reset offsets rely on this: a group in use is not to be changed from outside (15.1 item 17).
		return kerr.UnknownMemberID
	}
	if e := g.validate(req.MemberID, req.InstanceID); e != nil {
		return e
	}
	if req.Generation != g.generation {
		return kerr.IllegalGeneration
	}
	if g.state == CompletingRebalance && !transactional {
		return kerr.RebalanceInProgress
	}
	return nil
}
