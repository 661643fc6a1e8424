package hunt

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// What make hunt sets: for how long, the first seed, and the jars of an Apache Kafka.
const (
	huntFor   = "SAMSA_HUNT"
	huntSeed  = "SAMSA_HUNT_SEED"
	huntKafka = "SAMSA_HUNT_KAFKA"
)

// The short form: one round in this process, always the same.
const (
	shortSeed    = 1
	shortStories = 150
	shortMany    = 1_000
)

// The long form: rounds in processes of their own until the time is over.
const (
	longStories = 300
	longMany    = 100_000
)

// TestNobodyCanHurtIt asks the broker what no client should. SAMSA_HUNT=1h, or make hunt, goes on for an hour.
func TestNobodyCanHurtIt(t *testing.T) {
	t.Parallel()
	listed := everything(t)
	if os.Getenv(huntFor) == "" {
		h := hunter{start: inProcess, wait: 300 * time.Millisecond}
		questions := draw(t, shortSeed, listed, shortStories, shortMany)
		if at, f := h.play(t, questions); f != nil {
			t.Errorf("after %d questions: %s: %s\nmake hunt SEED=%d looks for the cause; the last question was %s", at, f.kind, f.text, shortSeed, questions[at-1])
		}
		t.Logf("%d questions about %d fields\n%s", len(questions), len(listed), &h.tally)
		return
	}
	duration, err := time.ParseDuration(os.Getenv(huntFor))
	if err != nil {
		t.Fatal(err)
	}
	seed, _ := strconv.ParseUint(os.Getenv(huntSeed), 10, 64)
	h := hunter{start: ownProcess, wait: 500 * time.Millisecond, kafka: os.Getenv(huntKafka)}
	asked := 0
	for end := time.Now().Add(duration); time.Now().Before(end); seed++ {
		questions := draw(t, seed, listed, longStories, longMany)
		h.kills = seed%3 == 0
		at, f := h.play(t, questions)
		asked += at
		if f == nil {
			t.Logf("seed %d: %d questions, nothing found", seed, at)
			continue
		}
		t.Errorf("seed %d: after %d questions: %s: %s", seed, at, f.kind, f.text)
		h.report(t, f, questions[:at])
	}
	t.Logf("%d questions about %d fields, up to %d MiB of memory\n%s", asked, len(listed), h.most>>20, &h.tally)
}

// attempts bounds the search for the smallest questions.
const attempts = 150

// report prints the smallest questions that show a fault.
func (h *hunter) report(t *testing.T, f *fault, questions []question) {
	t.Helper()
	s := shrinker{t: t, tries: attempts, shows: func(less []question) bool {
		_, other := h.play(t, less)
		return other != nil && other.kind == f.kind
	}}
	own := make([]question, len(questions))
	for i, q := range questions {
		own[i] = q.copied()
	}
	var b strings.Builder
	for _, q := range s.smallest(own) {
		b.WriteString(q.String() + "\n")
	}
	t.Logf("these questions show it; put them into a file test/hunt/testdata/found/NAME.jsonl and go test ./test/hunt:\n%s", b.String())
}

// TestFound asks again what once hurt.
func TestFound(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join("testdata", "found", "*.jsonl"))
	if err != nil || len(files) == 0 {
		t.Fatal("nothing was ever found?", err)
	}
	h := hunter{start: inProcess, wait: patience, kafka: os.Getenv(huntKafka)}
	for _, name := range files {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".jsonl"), func(t *testing.T) {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if at, f := h.play(t, parseQuestions(t, string(text))); f != nil {
				t.Errorf("after %d questions: %s: %s", at, f.kind, f.text)
			}
		})
	}
}

// everything is every field of every version of every API that the broker lists.
func everything(t *testing.T) []spot {
	t.Helper()
	b, err := inProcess(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.kill()
	c := &client{addr: b.addr, known: answers{}}
	defer c.close()
	resp, err := c.ask(question{API: "ApiVersions"}, patience)
	if err != nil {
		t.Fatal(err)
	}
	var out []spot
	for _, k := range resp.(*kmsg.ApiVersionsResponse).ApiKeys {
		for version := k.MinVersion; version <= k.MaxVersion; version++ {
			out = append(out, spots(k.ApiKey, version)...)
		}
	}
	if len(out) < 1000 {
		t.Fatalf("only %d fields", len(out))
	}
	return out
}
