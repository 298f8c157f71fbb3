package metalog

// This file reads a snapshot and the segments after it as one stream of records.

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"slices"
)

const (
	// maxPreopenedFiles is the number of files that a [Reader] opens in advance.
	maxPreopenedFiles = 64

	// maxOpenAttempts limits how often [Log.Read] tries to open the files of a span.
	maxOpenAttempts = 10

	// longLogSize is the threshold of [Reader.IsLong] in bytes. Reading that much takes a few
	// hundredths of a second.
	longLogSize = 16 << 20
)

// Records iterates over the records of a span in the order in which they were written:
// first those of the base snapshot, and then those of the segments.
//
// The error is a [*Damage], after which the iteration continues, an [*UnknownError] or an
// I/O error. Skipped snapshots and missing offsets are reported as damage. A running node
// may delete files during the iteration.
func (l *Log) Records(span Span) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		r, err := l.Read(span)
		if err != nil {
			yield(&Record{}, err)
			return
		}
		defer r.Close()
		r.Records(span.Skip, span.LeaveEncoded)(yield)
	}
}

// Replay is like [Log.Records], but yields the records in the order in which they take
// effect; see [Transactions].
func (l *Log) Replay(span Span) iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		var transactions Transactions
		apply := func(step *Step) bool { return yield(step, nil) }
		for r, err := range l.Records(span) {
			var more bool
			if err != nil {
				more = yield(&Step{Record: r}, err)
			} else {
				more = transactions.Take(r, apply)
			}
			if !more {
				return
			}
		}
	}
}

// Reader reads a span of a log from open files.
type Reader struct {
	log   *Log
	span  Span
	base  Base    // where the replay starts
	names []Name  // snapshots and segments to read, in order
	files []*File // open files for a prefix of names; a running node deletes these first
}

// Read opens the files of a span. If a running node has deleted one of them, Read lists the
// directory again and retries. The caller must close the reader.
func (l *Log) Read(span Span) (*Reader, error) {
	log := l
	for attempt := 1; ; attempt++ {
		r := &Reader{log: log, span: span}
		err := r.open()
		if err == nil {
			return r, nil
		}

		r.Close()
		if !errors.Is(err, fs.ErrNotExist) || attempt == maxOpenAttempts {
			return nil, err
		}
		log, err = log.Reopen()
		if err != nil {
			return nil, err
		}
	}
}

// open selects the files of the span and opens the first of them.
func (r *Reader) open() error {
	base, err := r.log.Start(r.span)
	if err != nil {
		return err
	}
	if base.Offset > r.span.To && !base.Unknown {
		return &UnknownError{Log: r.log.LogDir().Path, Before: base.Offset}
	}
	r.base = base
	r.names = r.log.filesToReplay(base, r.span.To)

	preopenCount := min(len(r.names), maxPreopenedFiles)
	for _, name := range r.names[:preopenCount] {
		f, err := r.log.Open(name)
		if err != nil {
			return err
		}
		r.files = append(r.files, f)
	}
	return nil
}

// filesToReplay returns the snapshots and segments from base up to the offset end.
func (l *Log) filesToReplay(base Base, end int64) []Name {
	var names []Name
	if base.HasSnapshot {
		// A newly formatted node has its voters in a separate snapshot at offset 0.
		if base.Snapshot.Kind == Bootstrap {
			names = append(names, l.Snapshots...)
		}
		names = append(names, base.Snapshot)
	}

	for i, segment := range l.Segments {
		endsBeforeBase := i+1 < len(l.Segments) && l.Segments[i+1].Offset <= base.Offset
		if !endsBeforeBase && segment.Offset < end {
			names = append(names, segment)
		}
	}
	return names
}

// Until makes the reader stop before offset, unless its span ends earlier.
func (r *Reader) Until(offset int64) { r.span.To = min(r.span.To, offset) }

// Close closes the open files.
func (r *Reader) Close() {
	for _, f := range r.files {
		_ = f.Close() // The file was only read.
	}
	r.files = nil
}

// IsLong reports whether the span is large enough to benefit from concurrent iterations. It
// is always false for files that are not on a local disk.
func (r *Reader) IsLong() bool {
	var netSize int64
	for _, f := range r.files {
		size, err := f.Size()
		_, isLocal := f.file.(*os.File)
		if !isLocal || err != nil {
			return false
		}

		// Every iteration reads the snapshot, so its size counts against concurrency.
		if f.Name.Kind == Segment {
			netSize += size
		} else {
			netSize -= size
		}
	}
	return netSize >= longLogSize
}

// Records iterates over the records as [Log.Records] does. The arguments replace
// [Span.Skip] and [Span.LeaveEncoded], so that concurrent iterations can each have their own.
func (r *Reader) Records(skip, leaveEncoded func(value []byte) bool) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		// Each damaged snapshot is reported together with the base that replaces it.
		for _, d := range r.base.Skipped {
			skipped := *d
			skipped.Err = fmt.Errorf("%w; loading the metadata from %v instead", d.Err, r.base)
			if !yield(&Record{}, &skipped) {
				return
			}
		}

		it := &iteration{
			Reader:        r,
			recordDecoder: recordDecoder{skip: skip, leaveEncoded: leaveEncoded, yield: yield},
			expectedStart: r.base.Offset,
		}
		if r.base.Unknown {
			it.expectedStart = 0 // No snapshot covers the offsets before the log.
		}
		for i := range r.names {
			if !it.readFile(i) {
				return
			}
		}

		readEnd := max(r.base.Offset, it.seq.nextOffset)
		if gap := r.trailingGap(readEnd); gap != nil {
			yield(&Record{}, gap)
		}
	}
}

// trailingGap returns a [Gap] if reading ended at the offset end, before the end of the
// span, although a later segment or snapshot proves that more records existed.
func (r *Reader) trailingGap(end int64) *Damage {
	if end >= r.span.To || r.log.IsTopic {
		return nil
	}
	for _, name := range slices.Concat(r.log.Segments, r.log.Snapshots) {
		if name.Offset > end {
			return newGap(r.log.Path(name.Base), 0, end, min(name.Offset, r.span.To)-1)
		}
	}
	return nil
}

// iteration is the state of one call to [Reader.Records]. Its methods return false if the
// iteration must stop.
type iteration struct {
	*Reader
	recordDecoder
	seq sequence // where the previous segment ended

	// expectedStart is the highest valid base offset of the first batch from a segment. It
	// is End once that batch has been seen.
	expectedStart int64
}

// awaitsFirstBatch reports whether no batch from a segment has been seen yet.
func (it *iteration) awaitsFirstBatch() bool { return it.expectedStart != End }

// readFile yields the records of the reader's i-th file, opening it if necessary.
func (it *iteration) readFile(i int) bool {
	if i < len(it.files) {
		return it.readOpenFile(it.files[i])
	}

	f, err := it.log.Open(it.names[i])
	if errors.Is(err, fs.ErrNotExist) {
		return true // The gap is reported with the next file.
	}
	if err != nil {
		return it.yieldBatch(&Batch{}, err)
	}
	defer f.Close()
	return it.readOpenFile(f)
}

// readOpenFile yields the records of f that belong to the span.
func (it *iteration) readOpenFile(f *File) bool {
	if f.Name.Kind != Segment {
		return it.yieldFile(f, 0)
	}

	it.fromOffset = it.base.Offset
	it.endOffset = it.span.To
	return f.yieldBatchesFrom(it.fromOffset, &it.seq, func(b Batch, err error) bool {
		if b.Data == nil {
			if it.awaitsFirstBatch() && isIgnorableAtStart(err, it.fromOffset) {
				return true
			}
			return it.yieldBatch(&b, err)
		}

		if b.BaseOffset >= it.endOffset {
			return false
		}
		if it.awaitsFirstBatch() {
			gap := it.leadingGap(&b)
			it.expectedStart = End
			if gap != nil && !it.yield(&Record{File: b.File}, gap) {
				return false
			}
		}
		return it.yieldBatch(&b, err)
	})
}

// leadingGap returns a [Gap] if b, the first batch from a segment, starts later than expected.
func (it *iteration) leadingGap(b *Batch) *Damage {
	if b.BaseOffset <= it.expectedStart {
		return nil
	}

	gap := newGap(b.File.Path, b.Position, it.expectedStart, b.BaseOffset-1)
	if it.log.Segments[0].Offset == b.BaseOffset {
		gap.Err = fmt.Errorf("the log starts at offset %d, but no snapshot covers the earlier offsets", b.BaseOffset)
	}
	return gap
}

// isIgnorableAtStart reports whether an error before the first batch need not be reported:
// it is damage that ends before the offset from, or a gap, which leadingGap detects.
func isIgnorableAtStart(err error, from int64) bool {
	d, ok := err.(*Damage) //nolint:errorlint // the iterators do not wrap damage
	if !ok {
		return false
	}
	endsBeforeFrom := d.LastOffset >= 0 && d.LastOffset < from
	return d.Kind == Gap || endsBeforeFrom
}
