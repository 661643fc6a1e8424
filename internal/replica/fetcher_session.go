package replica

import (
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/record"
)

// session is the follower's half of a fetch session (KIP-227): a request names only what has changed.
type session struct {
	// epoch 0 names everything and opens a session, in place of the one with id.
	id, epoch int32
	// answered: the last fetch succeeded.
	answered  bool
	forgotten []kmsg.FetchRequestForgottenTopic
}

func (s *session) reset() { *s = session{id: s.id} }

// advance takes the id of an answer, which is 0 if the leader has no room for a session.
func (s *session) advance(id int32) {
	*s = session{id: id, epoch: s.epoch%math.MaxInt32 + 1, answered: true}
	if id == 0 {
		s.epoch = 0
	}
}

func (s *session) forget(c *cursor) {
	if c.inSession && s.epoch != 0 {
		s.forgotten = append(s.forgotten, kmsg.FetchRequestForgottenTopic{TopicID: c.p.topicID, Partitions: []int32{c.p.tp.Partition}})
	}
	c.inSession = false
}

// position is what a follower tells of its log. The zero value equals none that is told.
type position struct {
	start, end record.Offset
	lastEpoch  record.LeaderEpoch
	known      bool
}

func (c *cursor) position() position {
	log := c.p.log
	last, ok := log.LatestEpoch()
	if !ok {
		last = record.NoLeaderEpoch
	}
	return position{log.LogStartOffset(), log.LogEndOffset(), last, true}
}

// rest is how long the partition is left out.
func (c *cursor) rest(now time.Time) time.Duration {
	if c.notBefore.After(now) {
		return c.notBefore.Sub(now)
	}
	if c.p.log.Err() != nil { // a fetch would vouch for records that may be lost
		return time.Hour
	}
	if over := c.p.countCopied(0); over > 0 && c.p.lag.Load() > 0 && !slices.Contains(c.p.role.Load().isr, c.p.cluster.node) {
		return over
	}
	return 0
}

// request is nil if all partitions rest. wait is how long it may take until the next one.
func (f *fetcher) request(s *Settings) (req *kmsg.FetchRequest, wait time.Duration) {
	req, wait = kmsg.NewPtrFetchRequest(), s.FetchWait
	now, topics := time.Now(), map[record.UUID][]kmsg.FetchRequestTopicPartition{}
	due := f.due
	if f.session.epoch == 0 || now.Sub(f.allDue) > LongestSleep {
		due, f.allDue = f.cursors, now
	}
	f.due = map[partitionID]*cursor{}
	for id, c := range due { // in no order, so that none starves without a session
		if rest := c.rest(now); rest > 0 {
			f.session.forget(c)
			f.due[id], wait = c, min(wait, rest+time.Millisecond)
			continue
		}
		if at := c.position(); at != c.asked || !c.inSession || f.session.epoch == 0 {
			c.asked, c.inSession = at, true
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.CurrentLeaderEpoch, p.PartitionMaxBytes = id.number, int32(c.epoch), s.PartitionBytes
			p.LogStartOffset, p.FetchOffset, p.LastFetchedEpoch = int64(at.start), int64(at.end), int32(at.lastEpoch)
			topics[id.topic] = append(topics[id.topic], p)
		}
	}
	if len(f.due) == len(f.cursors) {
		return nil, wait
	}
	for id, partitions := range topics {
		req.Topics = append(req.Topics, kmsg.FetchRequestTopic{TopicID: id, Partitions: partitions})
	}
	req.ReplicaState.ID, req.ReplicaState.Epoch, req.MinBytes, req.MaxBytes = f.node, f.BrokerEpoch, s.MinBytes, s.MaxBytes
	req.SessionID, req.SessionEpoch, req.ForgottenTopics = f.session.id, f.session.epoch, f.session.forgotten
	if f.session.answered {
		req.MaxWaitMillis = int32(wait.Milliseconds())
	}
	return req, wait
}
