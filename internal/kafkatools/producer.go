package kafkatools

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/textfile"
)

const producerHelp = `Write the lines of standard input to a topic.

  --bootstrap-server, --broker-list HOST:PORT,…  brokers to ask first
  --topic NAME
  --command-config, --producer.config FILE  producer properties
  --command-property, --producer-property KEY=VALUE  one of them; may be repeated
  --reader-config FILE  how lines are read
  --reader-property, --property KEY=VALUE  parse.key, key.separator, parse.headers, headers.delimiter, headers.separator,
      headers.key.separator, null.marker, ignore.error
  --line-reader CLASS  only LineMessageReader
  --sync  wait for each record, and stop at the first that fails
  --compression-codec [CODEC]  none, gzip, snappy, lz4 or zstd; gzip if left out
  --request-required-acks N
  --timeout MS  linger.ms
  --batch-size BYTES
  --max-partition-memory-bytes BYTES  batch.size
  --max-memory-bytes BYTES  buffer.memory
  --max-block-ms MS  how long to wait for a broker

These are taken, and change nothing:
  --message-send-max-retries N
  --retry-backoff-ms MS
  --request-timeout-ms MS
  --metadata-expiry-ms MS
  --socket-buffer-size BYTES`

// producerSettings are those of files and flags, over the tool's own.
func (c *call) producerSettings() map[string]string {
	s := c.settings("command-config", "command-property")
	for flag, key := range map[string]string{
		"request-required-acks": "acks", "timeout": "linger.ms", "batch-size": "batch.size", "max-partition-memory-bytes": "batch.size",
		"max-memory-bytes": "buffer.memory", "max-block-ms": "max.block.ms",
	} {
		if c.has(flag) {
			s[key] = c.text(flag)
		}
	}
	if c.has("compression-codec") {
		s["compression.type"] = cmp.Or(c.text("compression-codec"), "gzip")
	}
	s["client.id"] = cmp.Or(s["client.id"], "console-producer")
	for _, key := range []string{"transactional.id", "partitioner.class", "interceptor.classes"} {
		if s[key] != "" {
			c.refuse("%s has no counterpart here", key)
		}
	}
	return s
}

// builtIn refuses another Java class than one of these, and returns its name without the package.
func (c *call) builtIn(class string, known ...string) string {
	name := strings.TrimSpace(class[strings.LastIndexByte(class, '.')+1:])
	for _, k := range known {
		if name == k || name == "" {
			return k
		}
	}
	c.refuse("there is no Java here to run %s; built in: %s", class, strings.Join(known, ", "))
	return ""
}

// producer has a client for records that fit into batch.size, and one for larger ones. Java's gives each of those a batch of
// its own, while franz-go has a single limit, and would fill all batches up to it: beyond what a topic may take.
type producer struct {
	small, large *kgo.Client
	batchBytes   int
	sync         bool
}

func (c *call) produce(ctx context.Context) error {
	c.need("topic")
	c.builtIn(c.text("line-reader"), "LineMessageReader")
	s, reader := c.producerSettings(), c.lineReader()
	p := producer{batchBytes: max(c.size(s, "batch.size", "16384"), 1024), sync: c.has("sync")}
	delivery, patience := max(c.duration(s, "delivery.timeout.ms", "120000"), time.Second), c.duration(s, "max.block.ms", "60000")
	common := []kgo.Opt{kgo.DefaultProduceTopic(c.text("topic")), kgo.RecordDeliveryTimeout(delivery)}
	small, err := c.Producer(s, p.batchBytes)
	large, _ := c.Producer(s, c.size(s, "max.request.size", "1048576")) // the same settings
	if err == nil {
		err = c.dial(ctx, s, patience, append(small, common...)...)
	}
	if p.small = c.client; err == nil {
		p.large, err = c.Connect(ctx, c.text("bootstrap-server"), s, patience, append(large, common...)...)
	}
	if err != nil {
		return err
	}
	defer p.large.Close()
	if err := c.Hold(ctx); err != nil {
		return err
	}
	err = c.send(ctx, reader, p)
	flushing, cancel := context.WithTimeout(context.WithoutCancel(ctx), delivery)
	defer cancel()
	return cmp.Or(err, p.small.Flush(flushing))
}

func (c *call) size(s map[string]string, key, otherwise string) int {
	return int(c.integer(key, cmp.Or(s[key], otherwise), 32))
}

// send returns at the end of the input or of ctx. As with Kafka's tool, a record that is refused fails it only with --sync.
func (c *call) send(ctx context.Context, reader lineReader, p producer) error {
	next, lasting := linesOf(ctx, c.Stdin), context.WithoutCancel(ctx)
	for number := 1; ; number++ {
		line, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		r, err := reader.record(line)
		if err == nil {
			err = p.write(lasting, r, len(line), func(_ *kgo.Record, err error) {
				if err != nil {
					fmt.Fprintf(c.Stderr, "ERROR line %d was not written: %s\n", number, err)
				}
			})
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", number, err)
		}
	}
}

// write returns the outcome with --sync, and else tells done.
func (p producer) write(ctx context.Context, r *kgo.Record, lineBytes int, done func(*kgo.Record, error)) error {
	const perHeader = 10
	cl := p.small
	if lineBytes+perHeader*len(r.Headers) > p.batchBytes {
		if cl = p.large; p.small.Flush(ctx) != nil { // it must not overtake
			return ctx.Err()
		}
	}
	switch {
	case p.sync:
		return cl.ProduceSync(ctx, r).FirstErr()
	case cl == p.large:
		done(r, cl.ProduceSync(ctx, r).FirstErr())
	default:
		cl.Produce(ctx, r, done)
	}
	return nil
}

// linesOf returns a reader of lines that gives io.EOF as soon as ctx ends, though a read cannot be broken off.
func linesOf(ctx context.Context, in io.Reader) func() ([]byte, error) {
	const longest = 100 << 20 // the largest request that brokers take unless told otherwise
	type read struct {
		line []byte
		err  error
	}
	reads := make(chan read)
	go func() {
		for lines, r := textfile.NewRawLines(in, longest), (read{}); r.err == nil; {
			r.line, r.err = lines.Next()
			select {
			case reads <- r:
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() ([]byte, error) {
		select {
		case r := <-reads:
			return r.line, r.err
		case <-ctx.Done():
			return nil, io.EOF
		}
	}
}

// lineReader takes a line apart: headers, key, value.
type lineReader struct {
	keys, headers, lenient           bool
	afterKey, afterHeaders, inHeader []byte
	betweenHeaders                   *regexp.Regexp
	// null stands for a missing part; nil if nothing does.
	null []byte
}

func isTrue(text string) bool { return strings.EqualFold(strings.TrimSpace(text), "true") }

// bytesOr is a setting that may be empty.
func bytesOr(s map[string]string, key, otherwise string) []byte {
	if value, ok := s[key]; ok {
		return []byte(value)
	}
	return []byte(otherwise)
}

func (c *call) lineReader() lineReader {
	s := c.settings("reader-config", "reader-property")
	r := lineReader{
		keys: isTrue(s["parse.key"]), headers: isTrue(s["parse.headers"]), lenient: isTrue(s["ignore.error"]),
		afterKey: bytesOr(s, "key.separator", "\t"), afterHeaders: bytesOr(s, "headers.delimiter", "\t"), inHeader: bytesOr(s, "headers.key.separator", ":"),
	}
	if null, ok := s["null.marker"]; ok {
		r.null = []byte(null)
	}
	var err error
	if r.betweenHeaders, err = regexp.Compile(cmp.Or(s["headers.separator"], ",")); err != nil {
		c.refuse("headers.separator is a regular expression: %w", err)
	}
	return r
}

func (l lineReader) record(line []byte) (r *kgo.Record, err error) {
	var headers []byte
	r = &kgo.Record{}
	if l.headers {
		headers, line, err = l.cut(line, l.afterHeaders, "headers delimiter")
	}
	if l.keys && err == nil {
		r.Key, line, err = l.cut(line, l.afterKey, "key separator")
	}
	r.Value = l.unlessNull(line)
	if headers == nil || err != nil {
		return r, err
	}
	for _, header := range l.betweenHeaders.Split(string(headers), -1) {
		key, value, found := bytes.Cut([]byte(header), l.inHeader)
		if !found && !l.lenient {
			return nil, fmt.Errorf("no header key separator in %.100q", header)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(key), Value: l.unlessNull(value)})
	}
	return r, nil
}

func (l lineReader) cut(line, separator []byte, what string) (part, rest []byte, err error) {
	part, rest, found := bytes.Cut(line, separator)
	switch {
	case found:
		return l.unlessNull(part), rest, nil
	case l.lenient:
		return nil, line, nil
	}
	return nil, nil, fmt.Errorf("no %s in %.100q", what, line)
}

func (l lineReader) unlessNull(b []byte) []byte {
	if l.null != nil && bytes.Equal(b, l.null) {
		return nil
	}
	return b
}
