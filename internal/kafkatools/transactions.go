package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
)

const transactionsHelp = `list or describe transactions, describe-producers of a partition, find-hanging transactions, and abort one.
` + connectionHelp + `
  --duration-filter MS  list those that have run longer
  --transactional-id-pattern REGEXP
  --transactional-id ID  to describe
  --topic NAME
  --partition N
  --broker-id ID  find-hanging among the partitions that it leads
  --max-transaction-timeout MINUTES  15 if left out
  --start-offset N  of the transaction to abort`

func (c *call) transactions(ctx context.Context) error {
	verb := c.verb("list", "describe", "describe-producers", "find-hanging", "abort")
	c.need(map[string][]string{"describe": {"transactional-id"}, "describe-producers": {"topic", "partition"}, "abort": {"topic", "partition", "start-offset"}}[verb]...)
	if verb == "find-hanging" && !c.has("topic", "broker-id") {
		c.refuse("find-hanging needs --topic or --broker-id")
	}
	f := transactionFlags{
		topic: c.text("topic"), partition: c.small("partition", -1), broker: c.small("broker-id", -1), start: c.number("start-offset", -1),
		longer: c.number("duration-filter", -1), patience: time.Duration(c.small("max-transaction-timeout", 15)) * time.Minute,
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	return map[string]func(context.Context, transactionFlags) error{
		"list": c.listTransactions, "describe": c.describeTransaction, "describe-producers": c.describeProducers, "find-hanging": c.findHanging, "abort": c.abort,
	}[verb](ctx, f)
}

// transactionFlags are -1 where they are left out.
type transactionFlags struct {
	topic             string
	partition, broker int32
	start, longer     int64
	patience          time.Duration
}

func (c *call) listTransactions(ctx context.Context, f transactionFlags) error {
	req := &kmsg.ListTransactionsRequest{DurationFilterMillis: f.longer}
	if c.has("transactional-id-pattern") {
		req.TransactionalIDPattern = new(c.text("transactional-id-pattern"))
	}
	var rows [][]any
	for _, shard := range c.client.RequestSharded(ctx, req) {
		if shard.Err != nil {
			return shard.Err
		}
		resp := shard.Resp.(*kmsg.ListTransactionsResponse)
		if resp.ErrorCode != 0 {
			return kerr.ErrorForCode(resp.ErrorCode)
		}
		for _, t := range resp.TransactionStates {
			rows = append(rows, []any{t.TransactionalID, shard.Meta.NodeID, t.ProducerID, t.TransactionState})
		}
	}
	printTabbed(c.Stdout, "TransactionalId Coordinator ProducerId TransactionState", rows)
	return nil
}

func (c *call) describeTransaction(ctx context.Context, _ transactionFlags) error {
	id := c.text("transactional-id")
	all, err := c.admin.DescribeTransactions(ctx, id)
	t := all[id]
	if err = cmp.Or(err, t.Err); err != nil {
		return fmt.Errorf("%s: %w", id, err)
	}
	var partitions []string
	t.Topics.Sorted().Each(func(topic string, p int32) { partitions = append(partitions, fmt.Sprintf("%s-%d", topic, p)) })
	took := any("None")
	if t.StartTimestamp >= 0 {
		took = time.Now().UnixMilli() - t.StartTimestamp
	}
	printTabbed(c.Stdout, "CoordinatorId TransactionalId ProducerId ProducerEpoch TransactionState TransactionTimeoutMs CurrentTransactionStartTimeMs TransactionDurationMs TopicPartitions",
		[][]any{{t.Coordinator, id, t.ProducerID, t.ProducerEpoch, t.State, t.TimeoutMillis, or(t.StartTimestamp, "None"), took, join(partitions, ",")}})
	return nil
}

// producers are those of the partitions that the flags name, as their leaders know them.
func (c *call) producers(ctx context.Context, f transactionFlags) ([]kadm.DescribedProducer, error) {
	topics, err := c.admin.ListTopicsWithInternal(ctx, c.all("topic")...)
	set := kadm.TopicsSet{}
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if (f.partition < 0 || p.Partition == f.partition) && (f.broker < 0 || p.Leader == f.broker) {
			set.Add(p.Topic, p.Partition)
		}
	})
	if err = cmp.Or(err, topics.Error()); err == nil && len(set) == 0 && f.partition >= 0 {
		err = errors.New("there is no such partition, or that broker does not lead it")
	}
	if err != nil || len(set) == 0 {
		return nil, err
	}
	described, err := c.admin.DescribeProducers(ctx, set)
	described.EachPartition(func(p kadm.DescribedProducersPartition) { err = cmp.Or(err, ask.Refused(p.Err, p.ErrMessage)) })
	return described.SortedProducers(), err
}

func (c *call) describeProducers(ctx context.Context, f transactionFlags) error {
	producers, err := c.producers(ctx, f)
	var rows [][]any
	for _, p := range producers {
		rows = append(rows, []any{p.ProducerID, p.ProducerEpoch, p.CoordinatorEpoch, p.LastSequence, p.LastTimestamp, or(p.CurrentTxnStartOffset, "None")})
	}
	if err == nil {
		printTabbed(c.Stdout, "ProducerId ProducerEpoch LatestCoordinatorEpoch LastSequence LastTimestamp CurrentTransactionStartOffset", rows)
	}
	return err
}

// findHanging lists old open transactions of which no coordinator knows that they have the partition.
func (c *call) findHanging(ctx context.Context, f transactionFlags) error {
	producers, err := c.producers(ctx, f)
	if err != nil {
		return err
	}
	var rows [][]any
	for _, p := range producers {
		age := time.Since(time.UnixMilli(p.LastTimestamp))
		if p.CurrentTxnStartOffset < 0 || age <= f.patience {
			continue
		}
		if known, err := c.coordinated(ctx, p); err != nil {
			return err
		} else if !known {
			rows = append(rows, []any{p.Topic, p.Partition, p.ProducerID, p.ProducerEpoch, p.CoordinatorEpoch, p.CurrentTxnStartOffset, p.LastTimestamp, int(age.Minutes())})
		}
	}
	printTabbed(c.Stdout, "Topic Partition ProducerId ProducerEpoch CoordinatorEpoch StartOffset LastTimestamp Duration(min)", rows)
	return nil
}

func (c *call) coordinated(ctx context.Context, p kadm.DescribedProducer) (bool, error) {
	listed, err := c.admin.ListTransactions(ctx, []int64{p.ProducerID}, nil)
	if err != nil || len(listed) == 0 {
		return false, err
	}
	described, err := c.admin.DescribeTransactions(ctx, listed.TransactionalIDs()...)
	for _, t := range described {
		if t.Topics.Lookup(p.Topic, p.Partition) {
			return true, nil
		} else if !errors.Is(t.Err, kerr.TransactionalIDNotFound) {
			err = cmp.Or(err, t.Err)
		}
	}
	return false, err
}

func (c *call) abort(ctx context.Context, f transactionFlags) error {
	producers, err := c.producers(ctx, f)
	i := slices.IndexFunc(producers, func(p kadm.DescribedProducer) bool { return f.start >= 0 && p.CurrentTxnStartOffset == f.start })
	if err != nil || i < 0 {
		return cmp.Or(err, fmt.Errorf("no open transaction begins at offset %d of %s-%d", f.start, f.topic, f.partition))
	}
	p := producers[i]
	marker := kadm.TxnMarkers{ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, CoordinatorEpoch: max(p.CoordinatorEpoch, 0)}
	marker.Topics.Add(p.Topic, p.Partition)
	written, err := c.admin.WriteTxnMarkers(ctx, marker)
	written.EachPartition(func(w kadm.TxnMarkersPartitionResponse) { err = cmp.Or(err, w.Err) })
	return err
}
