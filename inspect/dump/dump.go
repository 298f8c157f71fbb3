// Package dump prints the records of metadata logs and snapshots: as kafka-dump-log does, or as JSON.
package dump

import (
	"cmp"
	"errors"
	"io"
	"iter"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Options say what to print and how.
type Options struct {
	JSON        bool // prints a JSON object a line, and not what kafka-dump-log prints
	HeadersOnly bool // leaves out the records: only batches are printed
	NoData      bool // leaves out what the records hold
	// ShowSecrets prints secrets instead of masking them.
	ShowSecrets bool
	// Reverse prints the last record first.
	Reverse bool
	// Limit ends the output after so many records, or batches with HeadersOnly; 0 is no limit.
	Limit   int64
	Workers int // the number of goroutines that print; at least 1
	// Filter selects records.
	Filter Filter
	// Compact prints one short line for each record and folds runs of no-op records. It excludes JSON and HeadersOnly.
	Compact bool
	// TopicNames receives the names that [Learn] and a compact dump find. If it is nil, topics are printed by ID.
	TopicNames TopicNames
}

// chunkSize is how much of a file a printer works on at a time, in bytes: what it prints, about five times as much, still
// fits the cache.
const chunkSize = 256 << 10

type run struct {
	Sink
	opts Options

	printed int64 // how many records; only counted where there is a limit, and so one worker
	current *metalog.File
	topic   *coordinator.Topic // of the current file, nil for a metadata log
	workers []*printer         // for files of this topic, with the memory that they have taken
	began   bool               // something was printed of the current file, its heading at least
	// last is the segment that was printed last, and end the offset after its last record.
	last *metalog.File
	end  int64

	noOps noOpRun // used only by the compact format, which has one worker
}

// Run prints the files one after the other, and takes no more of them than it needs. Damage goes to damaged, if it is not nil, in order and
// not concurrently. The error is that of the files, one of reading, of writing, or of the query.
func Run(files iter.Seq2[*metalog.File, error], opts Options, out io.Writer, damaged func(*metalog.Damage)) error {
	r := &run{opts: opts, Sink: Sink{Out: out, Damaged: damaged}}
	for f, err := range files {
		if err == nil {
			err = r.file(f)
		}
		if err != nil || r.done() {
			return cmp.Or(err, r.flushNoOps())
		}
	}
	return r.flushNoOps()
}

// done reports whether the limit is reached.
func (r *run) done() bool { return r.opts.Limit > 0 && r.printed >= r.opts.Limit }

// otherTools is the hint for a file that has no records to print.
const otherTools = "check the file with 'kraftctl inspect verify', or use kafka-dump-log.sh to print topic records"

func (r *run) file(f *metalog.File) error {
	switch kind := f.Name.Kind; {
	case kind == metalog.OffsetIndex || kind == metalog.TimeIndex:
		return r.index(f)
	case kind != metalog.Other && !kind.Records():
		return fault.New(fault.Usage, otherTools, "cannot dump %s: %s files contain no records", f.Path, kind)
	case f.OfTopic && topicOf(f) == nil:
		return fault.New(fault.Usage, otherTools, "cannot dump %s: the file belongs to a regular topic, not the metadata log", f.Path)
	}
	pos, err := r.begin(f)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err != nil {
		return err
	}
	end, err := r.opts.Filter.end(f, size)
	if err != nil {
		return err
	}
	if end < size {
		r.last = nil // what is missing between this file and the next is of no interest
	}
	if r.opts.Reverse {
		return r.backward(f, pos, end, size)
	}
	if pos >= end {
		return r.unfinished(f)
	}
	chunks := f.ChunksBetween(pos, size, chunkSize)
	chunks.Until = end
	err = metalog.Work(r.printers(), chunks.Next)
	if end == size {
		r.ended(f, chunks)
		err = errors.Join(err, r.unfinished(f))
	}
	return err
}

// unfinished reports that a snapshot lacks its end, unless what is there was enough.
func (r *run) unfinished(f *metalog.File) error {
	if r.done() {
		return nil
	}
	d, err := f.Unfinished()
	if d == nil {
		return err
	}
	return r.missing(d)
}

func (r *run) ended(f *metalog.File, chunks *metalog.ChunkReader) {
	r.last = f
	r.end, _ = chunks.NextOffset()
}

// gap reports offsets that are missing; nil for none.
func (r *run) gap(d *metalog.Damage) error {
	if d == nil || !r.opts.Filter.Range.HasOffset(d.LastOffset) && !r.opts.Filter.Range.HasOffset(d.FirstOffset) {
		return nil
	}
	return r.missing(d)
}

func (r *run) missing(d *metalog.Damage) error {
	p := &printer{run: r}
	p.broken(d)
	_, err := p.Deliver()
	return err
}

// begin turns to a file and returns where its first batch is that can be selected, or one before it. What is missing between the segment before and
// this one is shown first, when both are of one log.
func (r *run) begin(f *metalog.File) (int64, error) {
	if err := r.flushNoOps(); err != nil {
		return 0, err
	}
	if !r.opts.Reverse && r.last != nil && f.SameLog(r.last) {
		if err := r.gap(f.GapBefore(r.end)); err != nil {
			return 0, err
		}
	}
	if topic := topicOf(f); topic != r.topic {
		r.topic, r.workers = topic, nil
	}
	r.current, r.began = f, false
	if !r.opts.Filter.records() && r.opts.Filter.Epoch == nil {
		if err := r.heading(); err != nil {
			return 0, err
		}
	}
	return r.opts.Filter.begin(f)
}

// printers returns the workers. A limit counts records in order, so that one alone must do it.
func (r *run) printers() []*printer {
	n := max(1, r.opts.Workers)
	if r.opts.Limit > 0 || r.opts.Compact { // folding and topic names also depend on the order
		n = 1
	}
	for len(r.workers) < n {
		p := &printer{run: r, row: newRow(r.topic)}
		if r.topic == nil && !r.opts.Filter.decoded() && !r.opts.Compact {
			p.row.alike = new(metadata.Alike[[]byte])
		}
		r.workers = append(r.workers, p)
	}
	return r.workers
}

// heading prints the lines that stand before the first line of a file.
func (r *run) heading() error {
	if r.began || r.opts.JSON {
		return nil
	}
	r.began = true
	line := "Dumping " + text.Escape(r.current.Path)
	if r.current.Uncommitted {
		line += " (not committed)"
	}
	_, err := r.Out.Write(AppendTitle([]byte(line+"\n"), r.current.Name))
	return err
}

// stretch is how much of a file is read at a time when it is printed from its end, in bytes.
const stretch = 16 * chunkSize

// backward prints a file of size bytes from the position end back to begin, a stretch at a time.
func (r *run) backward(f *metalog.File, begin, end, size int64) error {
	for last := true; begin < end && !r.done(); last = false {
		start, err := f.SeekBack(end, stretch)
		if err != nil {
			return err
		}
		start = max(start, begin)
		chunks := f.ChunksBetween(start, size, chunkSize)
		chunks.Until = end
		var ready []*metalog.Chunk
		for {
			c, err := chunks.Next()
			if err != nil {
				return err
			}
			if c == nil {
				break
			}
			ready = append(ready, c)
		}
		if next, ok := chunks.NextOffset(); ok && last && r.last != nil && f.SameLog(r.last) {
			if err := r.gap(r.last.GapBefore(next)); err != nil {
				return err
			}
		}
		err = metalog.Work(r.printers(), func() (*metalog.Chunk, error) {
			if len(ready) == 0 {
				return nil, nil
			}
			c := ready[len(ready)-1]
			ready = ready[:len(ready)-1]
			return c, nil
		})
		if err != nil {
			return err
		}
		end = start
	}
	r.last = f
	return nil
}
