package cli

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/kafkatools"
)

var kafkaJars = flag.String("record", "", "folder with Apache Kafka's jars, whose tools then rewrite testdata/kafka")

// runAsTool is for this test program when it is started through a link.
func runAsTool() {
	if strings.HasPrefix(filepath.Base(os.Args[0]), "kafka-") {
		os.Exit(Main(context.Background(), Arguments(os.Args), os.Stdin, os.Stdout, os.Stderr))
	}
}

// javaTools writes scripts that start Kafka's own. They log nothing, as with Kafka's settings nothing goes to standard output.
func javaTools(t *testing.T, dir string) {
	classes := map[string]string{
		"acls": "AclCommand", "broker-api-versions": "BrokerApiVersionsCommand", "cluster": "ClusterTool", "configs": "ConfigCommand",
		"console-consumer": "consumer.ConsoleConsumer", "console-producer": "ConsoleProducer", "consumer-groups": "consumer.group.ConsumerGroupCommand",
		"consumer-perf-test": "ConsumerPerformance", "delete-records": "DeleteRecordsCommand", "dump-log": "DumpLogSegments", "features": "FeatureCommand",
		"get-offsets": "GetOffsetShell", "leader-election": "LeaderElectionCommand", "log-dirs": "LogDirsCommand", "metadata-quorum": "MetadataQuorumCommand",
		"producer-perf-test": "ProducerPerformance", "topics": "TopicCommand", "transactions": "TransactionsCommand",
	}
	for _, name := range kafkatools.Names() {
		class := "org.apache.kafka.tools." + classes[name]
		if name == "storage" {
			class = "kafka.tools.StorageTool"
		}
		script := fmt.Sprintf("#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.level=OFF -cp '%s/*' %s \"$@\"\n", *kafkaJars, class)
		for _, ending := range []string{"", ".sh"} {
			if err := os.WriteFile(filepath.Join(dir, "kafka-"+name+ending), []byte(script), 0o755); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// terminal runs lines with sh, in a folder of its own.
type terminal struct {
	t                *testing.T
	dir, tools, addr string
}

func newTerminal(t *testing.T, addr string) terminal {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("the lines are written for sh")
	}
	s := terminal{t, t.TempDir(), t.TempDir(), addr}
	if *kafkaJars != "" {
		javaTools(t, s.tools)
	} else if r := runAlone("kafka", "link", s.tools); r.status != exitOK {
		t.Fatal(r)
	}
	return s
}

func runAlone(args ...string) result {
	var stdout, stderr bytes.Buffer
	status := Main(context.Background(), args, strings.NewReader(""), &stdout, &stderr)
	return result{stdout.String(), stderr.String(), status}
}

func (s terminal) run(line string) result {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = s.dir, &stdout, &stderr, time.Second
	cmd.Env = append(os.Environ(), "PATH="+s.tools+":"+os.Getenv("PATH"), "PWD="+s.dir, "BROKER="+s.addr, "B=--bootstrap-server "+s.addr, "GORACE=atexit_sleep_ms=0")
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		s.t.Fatalf("%s: %v\n%s", line, err, &stderr)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// changing are the parts of a line that differ from run to run, each with what stands for it.
var changing = []struct {
	part *regexp.Regexp
	with string
}{
	{regexp.MustCompile(`127\.0\.0\.1([: ])\d{5}`), "127.0.0.1${1}PORT."},
	{regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`), "uuid-uuid-uuid-uuid-uuid-uuid-uuid-."},
	{regexp.MustCompile(`(?m)(^|[\s"=])[\w-]{21}[AQgw](?:==)?($|[\s",])`), "${1}id-id-id-id-id-id-id-.$2"},
	{regexp.MustCompile(`\b1\d{12}\b`), "milliseconds."},
	{regexp.MustCompile(`\d+ ms ago *`), "age"},
	{regexp.MustCompile(`(?m)(Epoch: |HighWatermark: +|id-\.\t)\d+ *($|\t)`), "${1}offset$2"},
	{regexp.MustCompile(`(milliseconds\. +\t)\d+ +\t`), "${1}duration\t"},
	// What docs/kafka-commands.md says that only Kafka's tools print.
	{regexp.MustCompile(`(?m)^(Bootstrap metadata: |.* is deprecated and ).*\n`), ""},
}

func (s terminal) transcript(line string) (text, stderr string) {
	r := s.run(line)
	text = regexp.MustCompile(regexp.QuoteMeta(filepath.Dir(s.dir))+`/\d+`).ReplaceAllString(r.stdout, "DIR")
	for _, c := range changing {
		text = c.part.ReplaceAllString(text, c.with)
	}
	if r.status != 0 {
		text += fmt.Sprintf("[exit %d]\n", r.status)
	}
	return text, r.stderr
}

// inNoOrder: Kafka prints lines, and lists of settings, in the order of its hash tables.
func inNoOrder(text string) []string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		for _, before := range []string{"\tConfigs: ", " are "} {
			if head, list, ok := strings.Cut(line, before); ok {
				lines[i] = head + before + fmt.Sprint(slices.Sorted(strings.SplitSeq(strings.ReplaceAll(list, ", ", ","), ",")))
			}
		}
		lines[i] = strings.Replace(lines[i], " \t(principal", "\t(principal", 1) // the first has a space
	}
	slices.Sort(lines)
	return lines
}

// openTransaction leaves one record of producer "open" uncommitted.
func openTransaction(t *testing.T, addr string) {
	cl, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.TransactionalID("open"), kgo.TransactionTimeout(15*time.Minute), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	if err := cl.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "t"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// TestKafkasTools holds standard output and exit statuses against those of Apache Kafka 4.4.0's tools.
func TestKafkasTools(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"groups", "records", "topics", "configs", "cluster", "transactions", "storage", "acls"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			properties := []string{"group.consumer.min.heartbeat.interval.ms", "100", "group.consumer.heartbeat.interval.ms", "100"}
			if name == "acls" {
				properties = []string{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users", "User:ANONYMOUS"}
			}
			s, file := newTerminal(t, startBroker(t, properties...)), filepath.Join("testdata", "kafka", name+".txt")
			if name == "transactions" {
				openTransaction(t, s.addr)
			}
			defer s.run("kill $(cat pids)") // what a line has left running
			recorded, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var all []byte
			for _, step := range regexp.MustCompile(`(?m)^\$ `).Split(string(recorded), -1)[1:] {
				line, want, _ := strings.Cut(step, "\n")
				got, stderr := s.transcript(line)
				if all = fmt.Appendf(all, "$ %s\n%s", line, got); *kafkaJars == "" && !slices.Equal(inNoOrder(got), inNoOrder(want)) {
					t.Errorf("$ %s\n%s%s--- Kafka's:\n%s", line, got, stderr, want)
				}
			}
			if *kafkaJars != "" {
				if err := os.WriteFile(file, all, 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// What the transcripts cannot show: Kafka's tools do otherwise, or print what is measured.
func TestKafkasToolsBeyondTheTranscripts(t *testing.T) {
	t.Parallel()
	s := newTerminal(t, startBroker(t))
	for _, c := range []struct {
		line, printed string
		status        int
	}{
		{`kafka-producer-perf-test.sh --topic t --num-records 3 --record-size 5 --throughput -1 --producer-props bootstrap.servers=$BROKER acks=1`, "3 records sent", 0},
		{`kafka-consumer-perf-test.sh $B --topic t --messages 3`, ", 3, ", 0},
		{`kafka-dump-log.sh --files nowhere.log`, "nowhere.log", 1},
		{`kafka-topics.sh $B --delete --topic ''`, "--topic is empty", 1},
		{`kafka-topics.sh $B --delete --topic t --topic u`, "more than once", 1},
		{`kafka-topics.sh $B --create --topic u --partitions 4294967297`, "no number of 32 bits", 1},
		{`kafka-topics.sh $B --delete --topc t`, "did you mean --topic?", 1},
		{`kafka-topics.sh $B --list --exclude-internal`, "t\n", 0},
		{`kafka-console-consumer.sh $B --topic t --formatter com.example.Avro`, "no Java here to run com.example.Avro", 1},
		{`kafka-topics.sh $B --delete --topic u --topic-id AAAAAAAAAAAAAAAAAAAAAg`, "belongs to --describe", 1},
		// Batches keep to batch.size, and a longer line keeps its place.
		{`kafka-topics.sh $B --create --topic narrow --config max.message.bytes=30000 && { seq 20000; seq -s , 5000; seq 9; } >lines &&
			kafka-console-producer.sh $B --topic narrow --timeout 1000 <lines &&
			kafka-console-consumer.sh $B --topic narrow --partition 0 --offset 0 --max-messages 20010 --timeout-ms 20000 | cmp - lines`, "20010 messages", 0},
		// A record that was not printed is not committed.
		{`kafka-console-consumer.sh $B --topic t --group g --from-beginning --value-deserializer LongDeserializer`, "cannot read 5 bytes", 1},
		{`kafka-console-consumer.sh $B --topic t --group g --from-beginning --max-messages 1 --property print.offset=true --property print.epoch=true`, "Offset:0\tEpoch:0\t", 0},
		{`printf '\377\376t\0,\0000\0,\0002\0\r\0\n\0' >plan; kafka-consumer-groups.sh $B --reset-offsets --group g --from-file plan --export`, "t,0,2\n", 0},
		{`echo '{"partitions":[{"topic":"t","partition":0,"ofset":1}]}' >cut; kafka-delete-records.sh $B --offset-json-file cut`, "t-0 has no offset", 1},
		{`echo '{"partitons":[]}' >some; kafka-leader-election.sh $B --election-type unclean --path-to-json-file some`, "names no partitions", 1},
	} {
		if r := s.run(c.line); r.status != c.status || !strings.Contains(r.stdout+r.stderr, c.printed) {
			t.Errorf("%s: %+v, want status %d and %q", c.line, r, c.status, c.printed)
		}
	}
}

func TestKafkasToolsWaitForTheBroker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(addr string) *samsa.Broker {
		b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: addr})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Shutdown(context.Background()) })
		return b
	}
	first := start("127.0.0.1:0")
	if err := first.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	var printed bytes.Buffer
	said, status := watched{make(chan string, 100)}, make(chan int, 1)
	go func() {
		status <- Main(t.Context(), []string{"kafka", "cluster", "cluster-id", "-b", first.Addr()}, strings.NewReader(""), &printed, said)
	}()
	said.until(t, "trying again")
	if id := start(first.Addr()).ClusterID(); <-status != exitOK || printed.String() != "Cluster ID: "+id+"\n" {
		t.Errorf("it printed %q", &printed)
	}
}

func TestUsersOfKafkaStorageLogIn(t *testing.T) {
	t.Parallel()
	s := newTerminal(t, "")
	r := s.run(`printf 'node.id=1\nlog.dirs=data\n' >p; kafka-storage.sh format -s -c p -t $(kafka-storage.sh random-uuid) -r 3.9 -S 'SCRAM-SHA-512=[name="al",password="a=b"]'`)
	if r.status != 0 {
		t.Fatal(r)
	}
	b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{filepath.Join(s.dir, "data")}, Properties: map[string]string{
		"listeners": "SASL_PLAINTEXT://127.0.0.1:0", "inter.broker.listener.name": "SASL_PLAINTEXT", "sasl.enabled.mechanisms": "SCRAM-SHA-512",
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = b.Shutdown(context.Background()) }()
	s.addr = b.Addr()
	r = s.run(`printf 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=Scram required username="al" password="a=b";' >c
		kafka-features.sh $B --command-config c describe`)
	if !strings.Contains(r.stdout, "FinalizedVersionLevel: 3.9-IV0") {
		t.Error(r)
	}
}

func TestLinksReplaceNothing(t *testing.T) {
	t.Parallel()
	s := newTerminal(t, "")
	if r := runAlone("kafka", "link", s.tools); r.status != exitOK {
		t.Errorf("a second time: %+v", r)
	}
	s.run("echo theirs >kafka-topics.sh")
	if r := runAlone("kafka", "link", s.dir); r.status != exitFailure || s.run("cat *").stdout != "theirs\n" {
		t.Errorf("beside Kafka's own: %+v", r)
	}
}
