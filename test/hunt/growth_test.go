package hunt

import (
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/samsalog/samsa/internal/longtest"
)

// job is questions whose number or length depends on a size N.
type job struct {
	name string
	// size is the smaller one of the long form; the short form takes a twenty-fifth.
	size int
	// first and last are asked once, each N times, with its number for <i>.
	first, each, last string
	// apart gives each of the N a connection of its own, which stays open.
	apart bool
}

const (
	askTopic   = `{"api":"CreateTopics","version":7,"ask":{"TimeoutMillis":60000,"Topics":[{"Topic":"wide","NumPartitions":<N>,"ReplicationFactor":1}]}}` + "\n"
	askProduce = `{"api":"Produce","version":12,"ask":{"TransactionID":"x<i>","Acks":-1,"Topics":[{"Topic":"t0","Partitions":[{"Records":{"records":1,"transactional":true}}]}]}}` + "\n"
	askInit    = `{"api":"InitProducerID","version":5,"ask":{"TransactionalID":"x<i>","TransactionTimeoutMillis":600000}}` + "\n"
	askJoin    = `{"api":"JoinGroup","version":3,"ask":{"Group":"g<i>","SessionTimeoutMillis":600000,"RebalanceTimeoutMillis":600000,"ProtocolType":"consumer","Protocols":[{"Name":"range"}]}}` + "\n"
)

func jobs() []job {
	return []job{
		{name: "partitions", size: 200, first: askTopic,
			each: `{"api":"Produce","version":9,"ask":{"Acks":1,"Topics":[{"Topic":"wide","Partitions":[{"Partition":<i>,"Records":{"records":1}}]}]}}`,
			last: `{"api":"Fetch","version":12,"ask":{"MaxBytes":9999999,"Topics":[{"Topic":"wide","Partitions":{"repeat":{"Partition":"%d","PartitionMaxBytes":999},"times":<N>}}]}}
				{"api":"OffsetCommit","version":8,"ask":{"Group":"g","Topics":[{"Topic":"wide","Partitions":{"repeat":{"Partition":"%d"},"times":<N>}}]}}
				{"api":"DeleteTopics","version":5,"ask":{"TimeoutMillis":60000,"TopicNames":["wide"]}}`},
		{name: "topics", size: 200,
			each: `{"api":"CreateTopics","version":7,"ask":{"TimeoutMillis":60000,"Topics":[{"Topic":"n<i>","NumPartitions":1,"ReplicationFactor":1,"Configs":[{"Name":"retention.ms","Value":"-1"}]}]}}`},
		{name: "connections", size: 200, apart: true, each: `{"api":"Metadata","version":12}`},
		{name: "groups", size: 1000, each: askJoin + `{"api":"SyncGroup","version":2,"ask":{"Group":"g<i>","Generation":"$Generation","MemberID":"$MemberID"}}`,
			last: `{"api":"ListGroups","version":4}
				{"api":"DescribeGroups","version":5,"ask":{"Groups":{"repeat":"g%d","times":<N>}}}`},
		{name: "members of a consumer group", size: 1000,
			each: `{"api":"ConsumerGroupHeartbeat","version":1,"ask":{"Group":"g","MemberID":"m<i>","RebalanceTimeoutMillis":600000,"SubscribedTopicNames":["t0"],"Topics":[]}}
				{"api":"ConsumerGroupHeartbeat","version":1,"ask":{"Group":"g","MemberID":"m<i>","MemberEpoch":"$MemberEpoch"}}`},
		{name: "members of a streams group", size: 1000,
			each: `{"api":"StreamsGroupHeartbeat","version":0,"ask":{"Group":"g","MemberID":"m<i>","ProcessID":"p<i>","RebalanceTimeoutMillis":600000,"Topology":{"Subtopologies":[{"SubtopologyID":"0","SourceTopics":["t0"]}]}}}`},
		{name: "claims in a subscription", size: 100_000,
			first: `{"api":"ConsumerGroupHeartbeat","version":1,"ask":{"Group":"g","MemberID":"m","RebalanceTimeoutMillis":600000,"SubscribedTopicNames":["t0"],"Topics":[]}}
				{"api":"JoinGroup","version":3,"ask":{"Group":"g","SessionTimeoutMillis":60000,"ProtocolType":"consumer","Protocols":[{"Name":"range","Metadata":[{"hex":"00017fffffff"},{"repeat":"x","times":<N>}]}]},"want":"INCONSISTENT_GROUP_PROTOCOL"}`},
		{name: "transactions", size: 1000, each: askInit + askProduce +
			`{"api":"EndTxn","version":5,"ask":{"TransactionalID":"x<i>","ProducerID":"$ProducerID","ProducerEpoch":"$ProducerEpoch"}}`,
			last: `{"api":"Fetch","version":12,"ask":{"MaxBytes":9999999,"IsolationLevel":1,"Topics":[{"Topic":"t0","Partitions":[{"PartitionMaxBytes":9999999}]}]}}`},
		{name: "producers with open transactions", size: 1000, each: askInit + askProduce,
			last: `{"api":"ListTransactions","version":0}
				{"api":"DescribeProducers","version":0,"ask":{"Topics":[{"Topic":"t0","Partitions":[0]}]}}`},
		{name: "commits", size: 2000, each: `{"api":"OffsetCommit","version":8,"ask":{"Group":"g","Topics":[{"Topic":"t0","Partitions":[{"Offset":<i>}]}]}}`},
		{name: "quotas", size: 300,
			each: `{"api":"AlterClientQuotas","version":1,"ask":{"Entries":[{"Entity":[{"Type":"user","Name":"u<i>"}],"Ops":[{"Key":"producer_byte_rate","Value":1000}]}]}}`},
		{name: "list elements", size: 10_000,
			first: `{"api":"ConsumerGroupHeartbeat","version":1,"ask":{"Group":"g","MemberID":"m","RebalanceTimeoutMillis":600000,"SubscribedTopicNames":{"repeat":"t%d","times":<N>},"Topics":[]}}
				{"api":"ListGroups","version":4,"ask":{"StatesFilter":{"repeat":"s%d","times":<N>}}}
				{"api":"DescribeConfigs","version":4,"ask":{"Resources":[{"ResourceType":2,"ResourceName":"t0","ConfigNames":{"repeat":"k%d","times":<N>}}]}}
				{"api":"JoinGroup","version":3,"ask":{"Group":"h","SessionTimeoutMillis":600000,"RebalanceTimeoutMillis":600000,"ProtocolType":"consumer","Protocols":{"repeat":{"Name":"p%d"},"times":<N>}}}`},
	}
}

// Ten times the job takes about ten times the memory; a loop in a loop would take a hundred times. Processor time depends on the
// machine's other work, so only the long form holds it to that.
func TestTenTimesTheJob(t *testing.T) {
	for _, j := range jobs() {
		t.Run(j.name, func(t *testing.T) {
			n := longtest.Pick(j.size/25, j.size)
			small, large := j.cost(t, n), j.cost(t, 10*n)
			t.Logf("%d: %d KiB, %v; %d: %d KiB, %v", n, small.bytes>>10, small.time, 10*n, large.bytes>>10, large.time)
			if large.bytes > 15*small.bytes {
				t.Errorf("%d times the memory", large.bytes/small.bytes)
			}
			if floor := max(small.time, 50*time.Millisecond); longtest.On() && large.time > 30*floor {
				t.Errorf("%d times the processor time", large.time/floor)
			}
		})
	}
}

// cost is all that is allocated and computed, by client and broker, for a job of a size.
func (j job) cost(t *testing.T, n int) usage {
	t.Helper()
	b, err := inProcess(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.kill()
	c := &client{addr: b.addr, known: answers{}}
	defer c.close()
	c.must(t, stories(t)[0][0].String())
	if err := coordinatorsWork(b.addr); err != nil {
		t.Fatal(err)
	}
	before := spent()
	c.must(t, strings.ReplaceAll(j.first, "<N>", strconv.Itoa(n)))
	for i := range n {
		if j.apart {
			c = &client{addr: b.addr, known: answers{}}
			defer c.close()
		}
		c.must(t, strings.ReplaceAll(j.each, "<i>", strconv.Itoa(i)))
	}
	c.must(t, strings.ReplaceAll(j.last, "<N>", strconv.Itoa(n)))
	after := spent()
	return usage{after.bytes - before.bytes, after.time - before.time}
}

func spent() usage {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return usage{int64(m.TotalAlloc), usageOf(os.Getpid()).time}
}
