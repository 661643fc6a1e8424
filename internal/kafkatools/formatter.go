package kafkatools

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kgo"
)

// formatter prints the parts of a record, as Kafka's DefaultMessageFormatter.
type formatter struct {
	parts                 []func(*kgo.Record) ([]byte, error)
	between, end          []byte
	betweenHeaders, null  []byte
	key, value, headerFor deserializer
}

// deserializer is the name of one of Kafka's.
type deserializer string

func (c *call) deserializer(class string) deserializer {
	return deserializer(c.builtIn(class, "ByteArrayDeserializer", "StringDeserializer", "UUIDDeserializer",
		"LongDeserializer", "IntegerDeserializer", "ShortDeserializer", "DoubleDeserializer"))
}

func (c *call) formatter() formatter {
	s := c.settings("formatter-config", "formatter-property")
	f := formatter{
		between: bytesOr(s, "key.separator", "\t"), end: bytesOr(s, "line.separator", "\n"),
		betweenHeaders: bytesOr(s, "headers.separator", ","), null: bytesOr(s, "null.literal", "null"),
		key:       c.deserializer(cmp.Or(c.text("key-deserializer"), s["key.deserializer"])),
		value:     c.deserializer(cmp.Or(c.text("value-deserializer"), s["value.deserializer"])),
		headerFor: c.deserializer(s["headers.deserializer"]),
	}
	if c.builtIn(c.text("formatter"), "DefaultMessageFormatter", "NoOpMessageFormatter") == "NoOpMessageFormatter" {
		return f
	}
	s["print.value"] = cmp.Or(s["print.value"], "true")
	part := func(name string, text func(*kgo.Record) ([]byte, error)) {
		if isTrue(s["print."+name]) {
			f.parts = append(f.parts, text)
		}
	}
	part("timestamp", timestampOf)
	part("partition", func(r *kgo.Record) ([]byte, error) { return fmt.Append(nil, "Partition:", r.Partition), nil })
	part("offset", func(r *kgo.Record) ([]byte, error) { return fmt.Append(nil, "Offset:", r.Offset), nil })
	part("delivery", func(*kgo.Record) ([]byte, error) { return []byte("Delivery:NOT_PRESENT"), nil })
	part("epoch", func(r *kgo.Record) ([]byte, error) {
		return fmt.Append(nil, "Epoch:", or(r.LeaderEpoch, "NOT_PRESENT")), nil
	})
	part("headers", f.headers)
	part("key", func(r *kgo.Record) ([]byte, error) { return f.text(f.key, r.Key) })
	part("value", func(r *kgo.Record) ([]byte, error) { return f.text(f.value, r.Value) })
	return f
}

// write leaves the errors of w for its Flush.
func (f formatter) write(w *bufio.Writer, r *kgo.Record) error {
	line := w.AvailableBuffer()
	for i, part := range f.parts {
		text, err := part(r)
		if err != nil {
			return fmt.Errorf("offset %d of %s-%d: %w", r.Offset, r.Topic, r.Partition, err)
		}
		after := f.between
		if i == len(f.parts)-1 {
			after = f.end
		}
		line = append(append(line, text...), after...)
	}
	_, _ = w.Write(line)
	return nil
}

func timestampOf(r *kgo.Record) ([]byte, error) {
	switch r.Attrs.TimestampType() {
	case 0:
		return fmt.Append(nil, "CreateTime:", r.Timestamp.UnixMilli()), nil
	case 1:
		return fmt.Append(nil, "LogAppendTime:", r.Timestamp.UnixMilli()), nil
	}
	return []byte("NO_TIMESTAMP"), nil
}

func (f formatter) headers(r *kgo.Record) ([]byte, error) {
	if len(r.Headers) == 0 {
		return []byte("NO_HEADERS"), nil
	}
	all := make([][]byte, len(r.Headers))
	for i, h := range r.Headers {
		value, err := f.text(f.headerFor, h.Value)
		if err != nil {
			return nil, err
		}
		all[i] = append([]byte(h.Key+":"), value...)
	}
	return bytes.Join(all, f.betweenHeaders), nil
}

func (f formatter) text(d deserializer, b []byte) ([]byte, error) {
	switch {
	case b == nil:
		return f.null, nil
	case d == "ByteArrayDeserializer":
		return b, nil
	case d == "StringDeserializer" || d == "UUIDDeserializer":
		return bytes.ToValidUTF8(b, []byte("\uFFFD")), nil
	case d == "LongDeserializer" && len(b) == 8:
		return fmt.Append(nil, int64(binary.BigEndian.Uint64(b))), nil
	case d == "IntegerDeserializer" && len(b) == 4:
		return fmt.Append(nil, int32(binary.BigEndian.Uint32(b))), nil
	case d == "ShortDeserializer" && len(b) == 2:
		return fmt.Append(nil, int16(binary.BigEndian.Uint16(b))), nil
	case d == "DoubleDeserializer" && len(b) == 8:
		return []byte(javaDouble(math.Float64frombits(binary.BigEndian.Uint64(b)))), nil
	}
	return nil, fmt.Errorf("%s cannot read %d bytes", d, len(b))
}
