package hunt

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/inspect/verify"
)

// fault is something that a broker must not do.
type fault struct {
	kind string // faults of one kind are the same fault for whoever looks for its cause
	text string
}

func faultOf(kind string, err error) *fault {
	if err == nil {
		return nil
	}
	return &fault{kind, err.Error()}
}

// hunter plays rounds.
type hunter struct {
	start func(dir string) (*broker, error)
	// kafka is a directory of jars; "": none.
	kafka string
	// wait is how long an answer is waited for. Many questions are rightly answered later, or never.
	wait time.Duration
	// kills says that brokers are killed after their questions, not stopped.
	kills bool
	most  int64 // bytes of memory of a broker
	tally tally
}

// batch is how many questions are asked between two looks at the broker.
const batch = 25

// Bounds of one batch. Its largest questions have some megabytes and a hundred thousand elements.
const (
	mostBytes = 1 << 30
	mostTime  = 15 * time.Second // of the processor
)

// play asks a new broker on a new directory all questions. It returns how many were asked when a fault was seen.
func (h *hunter) play(t *testing.T, questions []question) (int, *fault) {
	t.Helper()
	dir, err := os.MkdirTemp(t.TempDir(), "round")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	b, err := h.start(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer h.tally.read(b.log)
	defer b.kill()
	c := &client{addr: b.addr, known: answers{}}
	defer c.close()
	used := usageOf(b.pid)
	defer func() { h.most = max(h.most, used.bytes) }()
	for i, q := range questions {
		resp, err := c.ask(q, h.wait)
		h.tally.count(q, resp)
		var unreadable *unreadableError
		switch {
		case errors.As(err, &unreadable):
			return i + 1, faultOf("answer of "+q.API, err)
		case err != nil && !errors.Is(err, errNoAnswer):
			t.Fatal(err)
		case q.Want != "" && q.Want != outcome(resp):
			return i + 1, &fault{"outcome of " + q.API, fmt.Sprintf("%s, want %s", outcome(resp), q.Want)}
		}
		if (i+1)%batch != 0 && i+1 != len(questions) {
			continue
		}
		if f := look(b, &used); f != nil {
			return i + 1, f
		}
	}
	c.close()
	return len(questions), h.afterwards(b, dir)
}

// bug is what a broker logs when it contains a panic, and what Go prints when nobody does.
var bug = regexp.MustCompile(`(?i)\bbug\b|panic|fatal error|directory failed`)

// look is HUNT-1.
func look(b *broker, used *usage) *fault {
	if err := answersOthers(b.addr); err != nil {
		return &fault{"dead", err.Error() + "\n" + b.log.tail()}
	}
	if line := b.log.find(bug); line != "" {
		return &fault{"bug", line}
	}
	if b.pid == 0 {
		return nil
	}
	now := usageOf(b.pid)
	took := now.time - used.time
	*used = usage{max(now.bytes, used.bytes), now.time}
	switch {
	case now.bytes > mostBytes:
		return &fault{"memory", fmt.Sprintf("it took %d MiB", now.bytes>>20)}
	case took > mostTime:
		return &fault{"time", fmt.Sprintf("it computed for %v", took)}
	}
	return nil
}

// lost is what a broker logs when it cannot read its own records.
var lost = regexp.MustCompile(`(?i)malformed|cannot be read|left out|\bbug\b|panic`)

// afterwards is HUNT-2.
func (h *hunter) afterwards(b *broker, dir string) *fault {
	if h.kills {
		b.kill()
	} else if err := b.stop(); err != nil {
		return faultOf("stop", err)
	} else if err := sound(dir); err != nil {
		return faultOf("verify", err)
	}
	again, err := h.start(dir)
	if err != nil {
		return faultOf("start", err)
	}
	defer again.kill()
	if err := coordinatorsWork(again.addr); err != nil {
		return &fault{"coordinator", err.Error() + "\n" + again.log.tail()}
	}
	if line := again.log.find(lost); line != "" {
		return &fault{"records", line}
	}
	if err := again.stop(); err != nil {
		return faultOf("stop", err)
	}
	if err := sound(dir); err != nil {
		return faultOf("verify again", err)
	}
	if h.kafka != "" {
		return faultOf("kafka", kafkaStarts(h.kafka, dir))
	}
	return nil
}

// sound is what samsa verify says.
func sound(dir string) error {
	var found []error
	_, err := verify.Run(context.Background(), verify.Options{Path: dir, Deep: true}, func(f verify.Finding) {
		if f.Severity == verify.Error {
			found = append(found, fmt.Errorf("%+v", f))
		}
	})
	return errors.Join(append(found, err)...)
}

// coordinatorsWork asks for groups and transactions of every partition.
func coordinatorsWork(addr string) error {
	c := &client{addr: addr, known: answers{}}
	defer c.close()
	for kind := range 2 {
		keys := map[string]any{"repeat": "after%d", "times": 40}
		if _, err := c.ask(question{API: "FindCoordinator", Version: 4, Ask: map[string]any{"CoordinatorType": kind, "CoordinatorKeys": keys}}, patience); err != nil {
			return err
		}
	}
	for i := range 40 {
		id := fmt.Sprint("after", i)
		commit := question{API: "OffsetCommit", Version: 8, Ask: map[string]any{"Group": id, "Generation": -1,
			"Topics": []any{map[string]any{"Topic": "__consumer_offsets", "Partitions": []any{map[string]any{"Partition": 0, "Offset": 1}}}}}}
		begin := question{API: "InitProducerID", Version: 4, Ask: map[string]any{"TransactionalID": id, "TransactionTimeoutMillis": 1000}}
		for _, q := range []question{commit, begin} {
			if err := coordinated(c, q); err != nil {
				return err
			}
		}
	}
	return nil
}

// coordinated asks until the coordinator is there, as clients do.
func coordinated(c *client, q question) error {
	for deadline := time.Now().Add(patience / 2); ; {
		resp, err := c.ask(q, patience)
		if err != nil {
			return err
		}
		var code int16
		switch r := resp.(type) {
		case *kmsg.OffsetCommitResponse:
			code = r.Topics[0].Partitions[0].ErrorCode
		case *kmsg.InitProducerIDResponse:
			code = r.ErrorCode
		}
		if code < 14 || code > 16 { // loading, not available, not the coordinator
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("code %d for %s", code, q)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// stories are what clients without a bug ask, each in an order that makes sense. Every round begins with the first.
func stories(t *testing.T) [][]question {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "stories.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	var out [][]question
	for part := range strings.SplitSeq(string(text), "\n\n") {
		out = append(out, parseQuestions(t, part))
	}
	return out
}

func parseQuestions(t *testing.T, text string) []question {
	t.Helper()
	var out []question
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		q, err := parseQuestion(line)
		if err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		out = append(out, q)
	}
	return out
}

// draw makes the questions of a round: n stories with something odd. Rounds that follow each other go through all spots.
func draw(t *testing.T, seed uint64, listed []spot, n, many int) []question {
	d := drawer{Rand: rand.New(rand.NewPCG(seed, 0)), stories: stories(t), many: many}
	order := rand.New(rand.NewPCG(0, 0)).Perm(len(listed))
	out := slices.Clone(d.stories[0])
	for i := range n {
		if i%100 == 99 {
			out = append(out, d.stories[0]...) // its topics may be gone
		}
		if i%5 == 4 {
			out = append(out, d.setting()...)
		}
		out = append(out, d.story(listed[order[(seed*uint64(n)+uint64(i))%uint64(len(listed))]])...)
	}
	return out
}
