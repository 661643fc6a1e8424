package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/ask"
	"github.com/samsalog/samsa/internal/millis"
	"github.com/samsalog/samsa/internal/textfile"
	"github.com/samsalog/samsa/record"
)

const connectionHelp = `
  --bootstrap-server, -b HOST:PORT,…  brokers to ask first
  --command-config FILE  client properties, for TLS and logins`

// call is one run of a tool.
type call struct {
	Env
	options
	client *kgo.Client
	admin  *kadm.Client
}

// settings are the properties of the file that a flag names, and over them the pairs of another.
func (c *call) settings(file, pairs string) map[string]string {
	all := map[string]string{}
	if c.has(file) {
		read, err := c.Properties(c.text(file))
		if err != nil {
			c.refuse("%w", err)
		}
		maps.Copy(all, read)
	}
	maps.Copy(all, c.pairs(pairs))
	return all
}

// duration is a setting in milliseconds.
func (c *call) duration(settings map[string]string, key, otherwise string) time.Duration {
	return millis.Duration(c.integer(key, cmp.Or(settings[key], otherwise), 64))
}

// connect makes the admin client, unless the command line has a fault.
func (c *call) connect(ctx context.Context) error {
	settings := c.settings("command-config", "")
	patience := c.duration(settings, "default.api.timeout.ms", "60000")
	if c.has("timeout") {
		patience = millis.Duration(c.number("timeout", 0))
	}
	return c.dial(ctx, settings, patience, kgo.RetryTimeout(patience))
}

func (c *call) dial(ctx context.Context, settings map[string]string, patience time.Duration, opts ...kgo.Opt) (err error) {
	c.need("bootstrap-server")
	bootstrap := c.text("bootstrap-server")
	if c.wrong != nil {
		return c.wrong
	}
	if c.client, err = c.Connect(ctx, bootstrap, settings, patience, opts...); err == nil {
		c.admin = kadm.NewClient(c.client)
		c.admin.SetTimeoutMillis(int32(min(patience.Milliseconds(), math.MaxInt32)))
	}
	return err
}

func (c *call) close() {
	if c.client != nil {
		c.client.Close()
	}
}

func (c *call) printf(format string, args ...any) { fmt.Fprintf(c.Stdout, format, args...) }
func (c *call) println(line string)               { fmt.Fprintln(c.Stdout, line) }

// largestFile bounds the plans and lists that flags name.
const largestFile = 64 << 20

func readText(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return textfile.Text(f, largestFile)
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

func sortedPartitions[V any](m map[record.TopicPartition]V) []record.TopicPartition {
	return slices.SortedFunc(maps.Keys(m), func(a, b record.TopicPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
}

func join[T any](list []T, separator string) string {
	texts := make([]string, len(list))
	for i, x := range list {
		texts[i] = fmt.Sprint(x)
	}
	return strings.Join(texts, separator)
}

// orNull is how Java prints what may be missing.
func orNull(text *string) string { return *cmp.Or(text, new("null")) }

// message is what Java's exception would say: the broker's words, or those of the code.
func message(err error) string {
	if refusal, ok := errors.AsType[*ask.Refusal](err); ok {
		return refusal.Message
	}
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Description
	}
	return err.Error()
}

// exception is message after the name of the Java class, which scripts look for.
func exception(err error) string {
	code, ok := errors.AsType[*kerr.Error](err)
	if !ok {
		return err.Error()
	}
	otherwise := strings.NewReplacer("NON_EMPTY_GROUP", "GROUP_NOT_EMPTY", "AUTHORIZATION_FAILED", "AUTHORIZATION", "REQUEST_TIMED_OUT", "TIMEOUT",
		"INVALID_CONFIG", "INVALID_CONFIGURATION", "TOPIC_ALREADY_EXISTS", "TOPIC_EXISTS", "SERVER_ERROR", "SERVER", "STORAGE_ERROR", "STORAGE", "_EXCEPTION", "")
	class := ""
	for word := range strings.SplitSeq(otherwise.Replace(code.Message), "_") {
		class += word[:1] + strings.ToLower(word[1:])
	}
	return "org.apache.kafka.common.errors." + class + "Exception: " + message(err)
}
