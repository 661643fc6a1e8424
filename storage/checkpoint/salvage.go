package checkpoint

import (
	"errors"
	"fmt"
	"strings"

	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/vfs"
)

// SalvageFrame is ReadFrame for a file that may have lost its end. Beside ErrFormat it returns the whole lines in front of
// the damage. It is stricter, too: every writer ends the last line, so a number without that may have lost digits.
func SalvageFrame(fsys vfs.FS, path string, width int) ([][]string, error) {
	data, err := readAll(fsys, path)
	if err != nil || len(data) == 0 {
		return nil, err
	}
	text, _, _ := strings.Cut(string(data), "\x00")
	text = text[:strings.LastIndexAny(text, "\r\n")+1]
	entries, err := parseFrame(text, width)
	if err == nil && (len(text) < len(data) || len(text) < len("0\n0\n")) {
		err = fmt.Errorf("%w: it breaks off after byte %d", ErrFormat, len(text))
	}
	if err != nil {
		return entries, fmt.Errorf("%s: %w", path, err)
	}
	return entries, nil
}

// SalvageOffsets is ReadOffsets that returns, beside ErrFormat, what is left of a damaged file. No offset in that is larger
// than the one that was written.
func SalvageOffsets(fsys vfs.FS, path string) (map[record.TopicPartition]record.Offset, error) {
	entries, damage := SalvageFrame(fsys, path, 3)
	if errors.Is(damage, ErrFormat) {
		if offsets, err := ReadOffsets(fsys, path); err == nil { // perhaps an editor has left out the last newline
			return offsets, damage
		}
	}
	offsets, err := parseOffsets(path, entries)
	if err != nil {
		return nil, err
	}
	return offsets, damage
}

// CouldName reports whether the partition.metadata at path, which is missing or malformed, may have named that topic: what
// is left of an id in it does not begin otherwise.
func CouldName(fsys vfs.FS, path string, topicID record.UUID) bool {
	data, err := readAll(fsys, path)
	if topicID.IsZero() || err != nil && !isMissing(err) {
		return false
	}
	_, left, _ := strings.Cut(string(data), "topic_id:")
	return strings.HasPrefix(topicID.String(), strings.Trim(left, " \t\r\n\x00"))
}
