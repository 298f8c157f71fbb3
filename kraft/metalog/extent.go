package metalog

// This file finds the offsets and times that a log covers.

import (
	"errors"
	"io/fs"
)

// A Position is the offset and the timestamp of a record.
type Position struct {
	Offset int64
	Time   int64 // in Unix milliseconds, or -1 if unknown
}

// An Extent is the first and the last record of a log or a segment.
type Extent struct {
	First, Last Position
}

// firstReporter is like [endReporter], for the first record.
type firstReporter interface {
	First() (first Position, known bool, err error)
}

// Extent returns the extent of the log's segments or, if they are empty, the last record of its
// newest snapshot. It reports whether the log has any record. It skips damage and returns only
// I/O errors.
func (l *Log) Extent() (extent Extent, found bool, err error) {
	end, err := l.End()
	if err != nil || end.Offset == 0 {
		return Extent{}, false, err
	}
	extent.Last = Position{Offset: end.Offset - 1, Time: end.Time}

	// A node that has just fetched a snapshot has no batch with that offset.
	if newest, ok := l.SnapshotBefore(end.Offset); ok && newest.Offset == end.Offset {
		snapshotTime, err := l.SnapshotTime(newest)
		if err != nil {
			return Extent{}, false, err
		}
		extent.Last.Time = max(extent.Last.Time, snapshotTime)
	}

	first, hasBatch, err := l.firstOfSegments()
	if !hasBatch {
		first = extent.Last
	}
	extent.First = first
	return extent, true, err
}

// firstOfSegments returns the first record of the segments, and reports whether there is one.
func (l *Log) firstOfSegments() (first Position, found bool, err error) {
	if reporter, ok := l.fsys.(firstReporter); ok {
		return reporter.First()
	}

	for _, segment := range l.Segments {
		f, err := l.Open(segment)
		if errors.Is(err, fs.ErrNotExist) {
			continue // A running node has deleted the segment.
		}
		if err != nil {
			return Position{}, false, err
		}

		first, found, err := f.First()
		if err := errors.Join(err, f.Close()); err != nil || found {
			return first, found, err
		}
	}
	return Position{}, false, nil
}

// OldestSnapshotEnd returns the last record in the snapshot with which the oldest known state
// begins. ok is false if no snapshot is needed or none can be used. It does not check the
// snapshot for damage.
func (l *Log) OldestSnapshotEnd() (last Position, ok bool, err error) {
	base, err := l.Start(Span{Unchecked: true})
	if err != nil || !base.HasSnapshot || base.Offset == 0 {
		return Position{}, false, err
	}
	snapshotTime, err := l.SnapshotTime(base.Snapshot)
	return Position{Offset: base.Offset - 1, Time: snapshotTime}, err == nil, err
}

// Extent returns the extent of a segment, and reports whether the segment contains a batch.
func (f *File) Extent() (extent Extent, found bool, err error) {
	first, found, err := f.First()
	if err != nil || !found {
		return Extent{}, false, err
	}
	end, found, err := f.End()
	return Extent{First: first, Last: Position{Offset: end.Offset - 1, Time: end.Time}}, found, err
}

// First returns the first record of a segment, and reports whether the segment contains a batch.
func (f *File) First() (first Position, found bool, err error) {
	s := f.newScanner(0, seekReadSize)
	for b := range s.batches { //nolint:errcheck // damage is skipped, and s.err keeps I/O errors
		if b.Data != nil {
			return Position{Offset: b.BaseOffset, Time: min(b.BaseTimestamp, b.MaxTimestamp)}, true, nil
		}
	}
	return Position{}, false, s.err
}
