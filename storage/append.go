package storage

import (
	"errors"
	"fmt"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/producer"
	"github.com/samsalog/samsa/storage/segment"
)

// Append adds batches. It borrows batch until it returns and may write to it: base offset, leader epoch, and under
// LogAppendTime timestamps.
//
// Client and Coordinator: one batch, which gets its offsets here; a whole batch may be followed by a cut one, which is
// dropped. Replication and RaftLeader: any number of batches whose offsets are final and not below the log end.
//
// A batch that a producer repeats is not appended again: the info then tells where it is. After any other refusal the
// log is as it was. When the error is ErrStorage, the batch may or may not be found after a restart.
func (l *Log) Append(batch []byte, o AppendOptions) (AppendInfo, error) {
	in := Incoming{Sole: record.Sole{Batch: batch}}
	if o.Origin.assigns() {
		var err error
		if in.Sole, err = record.ParseSole(batch); in.Batch == nil || errors.Is(err, record.ErrInvalidRecord) {
			return l.nothing(), fmt.Errorf("%w, for %v", err, l.o.TopicPartition)
		}
	}
	info, err := l.Write(&in, o)
	if err == nil {
		_, err = l.Settle(info)
	}
	return info, err
}

// Incoming is a batch on its way through the steps of Append: Check, Write and Settle. Only Write decides the order in the log,
// so a caller with several batches may check the next ones and settle the last ones meanwhile.
type Incoming struct {
	record.Sole
	// early is what Check has found, with err.
	early *appending
	err   error
}

// Check does the validation of a client's batch ahead of Write, which reports the outcome. It takes no lock, and may be left out.
func (l *Log) Check(in *Incoming) {
	c := l.config.Load()
	if _, _, keep := c.codec(); !keep || c.TimestampType == record.LogAppendTime {
		return // a batch encoded anew would be held until its turn, and times of append would not be in order
	}
	in.early = &appending{AppendOptions: AppendOptions{Origin: Client}, nowMs: l.nowMs(), config: c}
	in.err = l.inspect(in.early, in.Sole)
}

// Write is Append without the wait for the disk, which is left to Settle.
func (l *Log) Write(in *Incoming, o AppendOptions) (AppendInfo, error) {
	defer l.tell()
	a := appending{AppendOptions: o, nowMs: l.nowMs(), config: l.config.Load()}
	var err error
	if o.Origin == Client {
		err = l.o.Refuse()
	}
	switch {
	case err != nil:
	case in.early != nil:
		a, err = *in.early, in.err
		a.AppendOptions = o
	case o.Origin.assigns():
		err = l.inspect(&a, in.Sole)
	default:
		err = l.examine(&a, in.Batch)
	}
	if err == nil && len(a.bytes) > a.config.SegmentBytes {
		err = fmt.Errorf("%w: %d bytes for %v, a segment has %d", ErrRecordListTooLarge, len(a.bytes), l.o.TopicPartition, a.config.SegmentBytes)
	}
	if err != nil || len(a.bytes) == 0 {
		return l.nothing(), err
	}
	if err := l.learnEpochs(&a); err != nil {
		return l.nothing(), err
	}
	info, err := l.locked(&a)
	if err != nil && o.Origin == Replication && a.first >= l.LogEndOffset() {
		l.epochs.ForgetFrom(l.LogEndOffset()) // or the next try would begin an earlier epoch anew
	}
	if err == nil && !info.Duplicate {
		l.noteUnit(&a)
	}
	return info, err
}

// Settle returns when what Write has written is as durable as FlushMessages asks, and reports whether it waited for the disk.
// A duplicate waits too: the first attempt may have been refused because its fsync had to wait.
func (l *Log) Settle(info AppendInfo) (waited bool, err error) {
	if int64(info.LastOffset+1-l.SyncedOffset()) < l.config.Load().FlushMessages {
		return false, nil
	}
	defer l.tell()
	if err = l.commit(info.LastOffset + 1); errors.Is(err, errUnsaved) {
		err = nil // the records are durable; what recovery must read until there is room is not the producer's affair
	}
	return true, err
}

// nothing describes an append of no records.
func (l *Log) nothing() AppendInfo {
	return AppendInfo{FirstOffset: record.NoOffset, LastOffset: record.NoOffset, LogAppendTimeMs: record.NoTimestamp,
		MaxTimestamp: record.NoTimestamp, LogStartOffset: l.LogStartOffset()}
}

// appending is one append on its way.
type appending struct {
	AppendOptions
	config *Config
	nowMs  int64
	// bytes are the batches as they are to be stored, but for offsets that are still to be assigned.
	bytes []byte
	// checked is the one batch of an origin that gets its offsets here, header its header.
	checked record.Checked
	header  record.Header
	// first and last are the offsets; set from the start if they are given.
	first, last     record.Offset
	maxTimestamp    int64
	logAppendTimeMs int64
	count           int32
}

// inspect validates the one batch of a client or coordinator, outside of any lock.
func (l *Log) inspect(a *appending, s record.Sole) (err error) {
	c := a.config
	codec, level, keep := c.codec()
	a.checked, err = s.Inspect(record.Validation{
		Client: a.Origin == Client, NowMs: a.nowMs, TimestampType: c.TimestampType,
		BeforeMaxMs: c.TimestampBeforeMaxMs, AfterMaxMs: c.TimestampAfterMaxMs, Compacted: c.CleanupCompact,
		TargetCodec: codec, KeepCodec: keep, Level: level,
		MaxRecordBytes: c.MaxDecompressedMessageBytes, MaxBatchBytes: c.MaxMessageBytes, TopicPartition: l.o.TopicPartition,
	})
	if errors.Is(err, record.ErrBatchTooLarge) {
		return fmt.Errorf("%w: %w", ErrMessageTooLarge, err)
	}
	if err != nil {
		return err
	}
	a.bytes = a.checked.Batch
	if a.header = s.Header; a.checked.Rebuilt || a.checked.MaxTimestamp != s.Header.MaxTimestamp || c.TimestampType != s.Header.TimestampType() {
		a.header = a.checked.Batch.Header() // it is not the one that came any more
	}
	a.maxTimestamp, a.logAppendTimeMs, a.count = a.checked.MaxTimestamp, a.checked.LogAppendTimeMs, a.checked.Count
	return nil
}

// examine checks batches whose offsets are given.
func (l *Log) examine(a *appending, b []byte) error {
	a.first, a.last = record.NoOffset, record.NoOffset
	a.maxTimestamp, a.logAppendTimeMs = record.NoTimestamp, record.NoTimestamp
	sc := record.NewScanner(b)
	end := 0
	for sc.Next() {
		h := sc.Batch().Header()
		if a.Origin == Replication && a.LeaderEpoch >= 0 && h.LeaderEpoch > a.LeaderEpoch {
			break // of a leader that the fetch did not mean: it is fetched again
		}
		if err := l.examineBatch(a, sc.Batch(), &h); err != nil {
			return err
		}
		if a.first < 0 {
			a.first = h.BaseOffset
		}
		a.last = h.LastOffset()
		a.maxTimestamp = max(a.maxTimestamp, h.MaxTimestamp)
		a.count += h.Count
		end += len(sc.Batch())
	}
	a.bytes = b[:end]
	return sc.Err()
}

func (l *Log) examineBatch(a *appending, b record.Batch, h *record.Header) error {
	if h.LastOffset() <= a.last || h.BaseOffset > h.LastOffset() {
		return fmt.Errorf("%w: offsets %d to %d after %d in an append to %v",
			ErrOutOfOrderAppend, h.BaseOffset, h.LastOffset(), a.last, l.o.TopicPartition)
	}
	if a.Origin == RaftLeader {
		if h.LeaderEpoch != a.LeaderEpoch {
			return fmt.Errorf("%w: leader epoch is %d, it should be %d", record.ErrInvalidRecord, h.LeaderEpoch, a.LeaderEpoch)
		}
		if h.SizeInBytes > a.config.MaxMessageBytes {
			return fmt.Errorf("%w: %d bytes, at most %d are accepted", ErrMessageTooLarge, h.SizeInBytes, a.config.MaxMessageBytes)
		}
	}
	return b.CheckCRC()
}

// learnEpochs enters leader epochs that are new here. It comes before the lock is taken since clearing them fsyncs; as a
// leader tells its epoch before its first append, there is normally nothing to do.
func (l *Log) learnEpochs(a *appending) error {
	if a.Origin.assigns() {
		if latest, _ := l.epochs.Latest(); a.LeaderEpoch > latest.Epoch {
			return l.AssignLeaderEpoch(a.LeaderEpoch)
		}
		return nil
	}
	if a.first < l.LogEndOffset() {
		return nil // will be refused
	}
	sc := record.NewScanner(a.bytes)
	for sc.Next() {
		h := sc.Batch().Header()
		latest, known := l.epochs.Latest()
		var err error
		switch {
		case h.Magic < 2 && known:
			err = l.epochs.Clear()
		case h.LeaderEpoch >= 0 && h.LeaderEpoch != latest.Epoch:
			err = l.epochs.Assign(h.LeaderEpoch, h.BaseOffset)
		}
		if err != nil {
			return l.fail("recording the leader epoch", err)
		}
	}
	return nil
}

func (l *Log) locked(a *appending) (AppendInfo, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usableLocked(); err != nil {
		return l.nothing(), err
	}
	l.maybeExpireLocked(a.nowMs)
	end := l.end.Load()
	if a.Origin.assigns() {
		a.first, a.last = end.offset, end.offset+record.Offset(a.count)-1
		a.header.BaseOffset = a.last - record.Offset(a.header.LastOffsetDelta)
	} else if a.first < end.offset {
		return l.nothing(), fmt.Errorf("%w: offset %d is below the end %d of %v", ErrOutOfOrderAppend, a.first, end.offset, l.o.TopicPartition)
	}
	if info, ok := l.duplicateLocked(a); ok {
		return info, nil
	}
	if err := l.stageLocked(a); err != nil {
		l.mu.producers.Discard()
		return l.nothing(), err
	}
	if err := l.writeLocked(a); err != nil {
		l.mu.producers.Discard()
		return l.nothing(), err
	}
	return AppendInfo{FirstOffset: a.first, LastOffset: a.last, LogAppendTimeMs: a.logAppendTimeMs, LogStartOffset: l.LogStartOffset(),
		MaxTimestamp: a.maxTimestamp, Count: a.count, SizeInBytes: len(a.bytes)}, nil
}

// duplicateLocked answers a client's batch that is in the log already.
func (l *Log) duplicateLocked(a *appending) (AppendInfo, bool) {
	if a.Origin != Client || !a.header.HasProducerID() {
		return AppendInfo{}, false
	}
	b, ok := l.mu.producers.Duplicate(&a.header)
	if !ok {
		return AppendInfo{}, false
	}
	return AppendInfo{FirstOffset: b.FirstOffset(), LastOffset: b.LastOffset, LogAppendTimeMs: b.Timestamp, LogStartOffset: l.LogStartOffset(),
		MaxTimestamp: b.Timestamp, Count: b.OffsetDelta + 1, SizeInBytes: len(a.bytes), Duplicate: true}, true
}

// stageLocked checks the producers of all batches.
func (l *Log) stageLocked(a *appending) error {
	rules := l.rules(a.AppendOptions)
	if a.Origin.assigns() {
		return l.stageBatchLocked(&a.header, a.checked.Batch, rules)
	}
	for rest := a.bytes; len(rest) > 0; {
		h, err := record.ParseHeader(rest)
		if err != nil {
			return err
		}
		if err := l.stageBatchLocked(&h, rest[:h.SizeInBytes], rules); err != nil {
			return err
		}
		rest = rest[h.SizeInBytes:]
	}
	return nil
}

func (l *Log) stageBatchLocked(h *record.Header, b record.Batch, rules producer.Rules) error {
	if !h.HasProducerID() {
		return nil
	}
	var marker *record.EndTxnMarker
	if h.IsControl() && h.Count > 0 {
		var err error
		if marker, err = segment.Marker(b); err != nil {
			return err
		}
	}
	return l.mu.producers.Stage(h, marker, rules)
}

// writeLocked rolls if need be, writes, and publishes (LOG-2).
func (l *Log) writeLocked(a *appending) error {
	s, err := l.maybeRollLocked(a)
	if err != nil {
		return err
	}
	if !s.Fits(a.last) {
		return fmt.Errorf("%w: offset %d is more than 2^31-1 above %d, where the append begins", ErrOutOfOrderAppend, a.last, s.Base())
	}
	if a.Origin.assigns() {
		a.bytes = a.checked.Assign(a.first, a.LeaderEpoch)
		a.header.LeaderEpoch = a.LeaderEpoch
		err = s.AppendSole(record.Sole{Batch: a.bytes, Header: a.header}, a.config.IndexIntervalBytes)
	} else {
		err = s.Append(a.bytes, a.config.IndexIntervalBytes)
	}
	if err != nil {
		return l.failUnlessShort("appending", err)
	}
	next := a.last + 1
	txns := l.mu.producers.Commit(next, a.nowMs)
	for _, t := range txns {
		if !t.Aborted {
			continue
		}
		if err := s.AppendAborted(abortedTxn(t)); err != nil {
			return l.fail("indexing an aborted transaction", err)
		}
	}
	l.publishTxnsLocked()
	l.end.Store(endOf(s, next))
	return nil
}
