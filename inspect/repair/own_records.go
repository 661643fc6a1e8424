package repair

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/samsalog/samsa/inspect/internal/own"
	"github.com/samsalog/samsa/inspect/verify"
	"github.com/samsalog/samsa/internal/logscan"
	"github.com/samsalog/samsa/vfs"
)

// ownRecords plans to take unreadable records out of a file of Kafka's own topics, and reports whether there are any.
func (p *planner) ownRecords(s *verify.State, path string) bool {
	if !slices.Contains(s.BadRecords, path) {
		return false
	}
	p.plan.Findings = slices.DeleteFunc(p.plan.Findings, func(f verify.Finding) bool { return f.Rule == verify.OwnRecord && f.File == path })
	p.add("replace", path, -1, -1, "records that no Apache Kafka can read are taken out, as if their requests had been refused; the file is saved", func(j *journal) error {
		return j.replaceBy(path, "unreadable records", func(to vfs.File) error { return copyReadable(j.fs, path, to) })
	})
	return true
}

// copyReadable copies a file of batches without its unreadable records.
func copyReadable(fsys vfs.FS, path string, to vfs.File) error {
	f, err := logscan.Open(fsys, path)
	if err != nil {
		return err
	}
	defer f.Close()
	r := logscan.NewReader(f, 0, f.SizeInBytes)
	defer r.Close()
	log, out := own.At(filepath.Dir(path)), bufio.NewWriterSize(io.NewOffsetWriter(to, 0), copyStep)
	end := int64(0)
	for ; r.Next() && r.Valid(); end = r.Position() {
		if _, err := out.Write(log.Without(r.Batch())); err != nil {
			return err
		}
	}
	if end < f.SizeInBytes { // damage was taken out before, so only preallocated zeros may be left
		r.Rewind(end)
		if zeros, err := r.Zeros(); err != nil || !zeros {
			return errors.Join(err, fmt.Errorf("%s cannot be read from byte %d on", path, end))
		}
	}
	return out.Flush()
}
