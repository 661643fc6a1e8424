package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// batch is a record batch as it lies in a segment.
type batch []byte

// Positions in its header.
const (
	lengthAt      = 8
	leaderEpochAt = 12
	checksumAt    = 17
	attributesAt  = 21
	lastDeltaAt   = 23
	producerAt    = 43 // id, epoch, base sequence
	countAt       = 57
	headerSize    = 61
)

func (b batch) number(at int) int64 { return int64(binary.BigEndian.Uint32(b[at:])) }
func (b batch) base() int64         { return int64(binary.BigEndian.Uint64(b)) }
func (b batch) offsets() int64      { return b.number(lastDeltaAt) + 1 }

// cleaned tells whether a cleaner has written the batch anew: without some records, or with a delete horizon by its own clock.
func (b batch) cleaned() bool { return b.number(countAt) < b.offsets() || b[attributesAt+1]&0x40 != 0 }

// lasting is what no cleaner changes.
func (b batch) lasting() []byte {
	return slices.Concat(b[leaderEpochAt:checksumAt], b[lastDeltaAt:lastDeltaAt+4], b[producerAt:countAt])
}

// sameFiles compares the batches of all replicas byte by byte, and counts the equal pairs. Replicas may differ in where their
// segments begin, and so in their indexes and snapshots, and in what their cleaners have taken out.
func (p partition) sameFiles() (equal int, err error) {
	var copies []map[int64]batch
	for _, n := range p.replicas {
		got, err := p.batches(n.Data)
		if err != nil {
			return equal, fmt.Errorf("node %d: %w", n.ID, err)
		}
		for i, other := range copies {
			for _, base := range slices.Sorted(maps.Keys(got)) {
				if bytes.Equal(got[base], other[base]) {
					equal++
				} else if !p.compact || !differByCleaning(got[base], other[base]) {
					return equal, fmt.Errorf("nodes %d and %d differ in the batch at offset %d", p.replicas[i].ID, n.ID, base)
				}
			}
		}
		copies = append(copies, got)
	}
	return equal, nil
}

func differByCleaning(b, other batch) bool {
	return other == nil || (b.cleaned() || other.cleaned()) && bytes.Equal(b.lasting(), other.lasting())
}

// batches reads the replica in a log directory up to the end, by base offset.
func (p partition) batches(data string) (map[int64]batch, error) {
	dir := filepath.Join(data, p.String())
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	all, next := map[int64]batch{}, int64(0)
	for _, file := range files {
		// The kill may have met a cleaner between two renames.
		if !strings.HasSuffix(strings.TrimSuffix(file.Name(), ".swap"), ".log") {
			continue
		}
		rest, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, err
		}
		for len(rest) >= headerSize && next < p.end {
			size := leaderEpochAt + batch(rest).number(lengthAt)
			if size < headerSize || size > int64(len(rest)) || !p.compact && batch(rest).base() != next {
				return nil, fmt.Errorf("%s: no batch at offset %d", file.Name(), next)
			}
			b := batch(rest[:size])
			all[b.base()], next, rest = b, max(next, b.base()+b.offsets()), rest[size:]
		}
	}
	if next < p.end {
		return nil, fmt.Errorf("the log ends at offset %d, below the high watermark %d", next, p.end)
	}
	return all, nil
}
