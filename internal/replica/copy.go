package replica

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage"
)

var errOvertaken = errors.New("the replica has changed since it was fetched for")

// whileFollowing changes the log, unless role or log are no longer those that the fetch was made for (REP-7).
func (c *cursor) whileFollowing(change func() error) error {
	c.p.turn.Lock()
	defer c.p.turn.Unlock()
	if r := c.p.role.Load(); r.retired || r.leads || r.epoch != c.epoch || c.p.log.LogEndOffset() != c.asked.end {
		return errOvertaken
	}
	return change()
}

// take does what the leader's answer asks for.
func (c *cursor) take(a *kmsg.FetchResponseTopicPartition) error {
	if a.ErrorCode != 0 {
		return kerr.ErrorForCode(a.ErrorCode)
	}
	p, moved, stableMoved := c.p, false, false
	err := c.whileFollowing(func() error {
		if d := a.DivergingEpoch; d.EndOffset >= 0 {
			return p.diverged(record.LeaderEpoch(d.Epoch), record.Offset(d.EndOffset))
		}
		if err := p.copy(a.RecordBatches, c.epoch); err != nil {
			return err
		}
		moved, stableMoved = p.raise(record.Offset(a.HighWatermark))
		if start := min(record.Offset(a.LogStartOffset), p.log.HighWatermark()); start > p.log.LogStartOffset() {
			return p.log.DeleteRecords(start)
		}
		return nil
	})
	if moved {
		p.watch.committed(stableMoved)
	}
	p.lag.Store(max(a.HighWatermark-int64(p.log.LogEndOffset()), 0))
	p.countCopied(len(a.RecordBatches))
	return err
}

// diverged cuts what the leader, whose records of epoch end at end, does not have. If the epoch is not known here, the next
// fetch asks about an earlier one.
func (p *Partition) diverged(epoch record.LeaderEpoch, end record.Offset) error {
	if _, own := p.log.EndOffsetForEpoch(epoch); own >= 0 {
		end = min(end, own)
	}
	return p.cut(p.log.TruncateTo, end)
}

func (p *Partition) cut(truncate func(record.Offset) error, to record.Offset) error {
	before := p.log.Offsets()
	if err := truncate(to); err != nil {
		return err
	}
	p.cutUntold = true
	if to < before.HighWatermark && before.LogStartOffset < before.HighWatermark {
		p.cluster.logger.Warn("committed records are cut, since the leader does not have them: it was elected uncleanly", "partition", p.tp, "from", to, "to", before.HighWatermark)
	} else if to != before.LogEndOffset {
		p.cluster.logger.Info("a replica goes on where its leader's log does", "partition", p.tp, "end", before.LogEndOffset, "new_end", to)
	}
	return p.tellCut()
}

// tellCut must have succeeded before a log that was cut grows again.
func (p *Partition) tellCut() (err error) {
	if p.cutUntold {
		err = p.cluster.dirs.Truncated(p.tp)
		p.cutUntold = err != nil
	}
	return err
}

// cutDamage gives up what follows unreadable bytes, so that it is copied again: with a hole the replica must not be in sync.
// That waits until another replica leads and this one cannot be elected.
func (p *Partition) cutDamage(m *metadata.Partition) error {
	c := p.cluster
	if c == nil || p.log == nil || m.Leader < 0 || slices.Contains(m.ISR, c.node) || slices.Contains(m.ELR, c.node) {
		return nil
	}
	from, damaged := c.TakeDamage(p.tp)
	if !damaged {
		return nil
	}
	c.logger.Warn("a replica is damaged, and is copied again from there on", "partition", p.tp, "offset", from)
	p.cutUntold = true
	if start := p.log.LogStartOffset(); from <= start {
		return cmp.Or(p.log.TruncateFullyAndStartAt(start), p.tellCut())
	}
	return cmp.Or(p.log.TruncateTo(from-1), p.tellCut()) // the last batch that can be found
}

// copy appends the leader's batches as they are.
func (p *Partition) copy(batches []byte, epoch record.LeaderEpoch) error {
	all := record.NewScanner(batches)
	if !all.Next() {
		return all.Err()
	}
	if base := all.Batch().Header().BaseOffset; base < p.log.LogStartOffset() && p.log.LogStartOffset() == p.log.LogEndOffset() {
		if err := p.cut(p.log.TruncateFullyAndStartAt, base); err != nil { // the leader's log starts within a batch
			return err
		}
	}
	if err := p.tellCut(); err != nil {
		return err
	}
	o := storage.AppendOptions{Origin: storage.Replication, LeaderEpoch: epoch}
	_, err := p.log.Append(batches, o)
	if !errors.Is(err, storage.ErrRecordListTooLarge) {
		return err
	}
	for { // they are more than a segment takes
		if _, err := p.log.Append(all.Batch(), o); err != nil || !all.Next() {
			return err
		}
	}
}

// realign moves a log whose end lies outside of the leader's.
func (c *cursor) realign(ctx context.Context, line Line) error {
	p := c.p
	end, err := ListedOffset(line.Ask(ctx, OffsetRequest(p.tp, LatestTimestamp, p.cluster.node, c.epoch)))
	if err != nil {
		return err
	}
	start, err := ListedOffset(line.Ask(ctx, OffsetRequest(p.tp, EarliestTimestamp, p.cluster.node, c.epoch)))
	if err != nil {
		return err
	}
	return c.whileFollowing(func() error {
		switch {
		case c.asked.end > end:
			return p.cut(p.log.TruncateTo, end)
		case c.asked.end < start:
			return p.cut(p.log.TruncateFullyAndStartAt, start)
		}
		return kerr.OffsetOutOfRange
	})
}

// OffsetRequest asks another broker for one offset, as a replica or, with -1, as a consumer.
func OffsetRequest(tp record.TopicPartition, timestamp int64, replica int32, epoch record.LeaderEpoch) *kmsg.ListOffsetsRequest {
	return &kmsg.ListOffsetsRequest{ReplicaID: replica, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: tp.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
		{Partition: tp.Partition, CurrentLeaderEpoch: int32(epoch), Timestamp: timestamp},
	}}}}
}

// ListedOffset is what came of an OffsetRequest.
func ListedOffset(resp kmsg.Response, err error) (record.Offset, error) {
	if err != nil {
		return record.NoOffset, err
	}
	topics := resp.(*kmsg.ListOffsetsResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return record.NoOffset, kerr.UnknownServerError
	}
	return record.Offset(topics[0].Partitions[0].Offset), kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)
}
