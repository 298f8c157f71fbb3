package source

// This file finds the offsets and times that a log covers.

import (
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A logExtent is the first and the last record of a log or a segment.
type logExtent struct {
	First, Last metalog.Position
}

// firstReporter is implemented by the file system of a running cluster, which can report the
// first record without transferring a whole segment.
type firstReporter interface {
	First() (first metalog.Position, known bool, err error)
}

// extentOfLog returns the extent of the log's segments or, if they are empty, the last record of its
// newest snapshot. It reports whether the log has any record. It skips damage and returns only
// I/O errors.
func extentOfLog(log *metalog.Log) (extent logExtent, found bool, err error) {
	end, err := log.End()
	if err != nil || end.Offset == 0 {
		return logExtent{}, false, err
	}
	extent.Last = metalog.Position{Offset: end.Offset - 1, Time: end.Time}

	// A node that has just fetched a snapshot has no batch with that offset.
	if newest, ok := log.SnapshotBefore(end.Offset); ok && newest.Offset == end.Offset {
		snapshotTime, err := log.SnapshotTime(newest)
		if err != nil {
			return logExtent{}, false, err
		}
		extent.Last.Time = max(extent.Last.Time, snapshotTime)
	}

	first, hasBatch, err := firstOfSegments(log)
	if !hasBatch {
		first = extent.Last
	}
	extent.First = first
	return extent, true, err
}

// firstOfSegments returns the first record of the segments, and reports whether there is one.
func firstOfSegments(log *metalog.Log) (first metalog.Position, found bool, err error) {
	if reporter, ok := log.FS().(firstReporter); ok {
		return reporter.First()
	}

	for _, segment := range log.Segments {
		f, err := log.Open(segment)
		if errors.Is(err, fs.ErrNotExist) {
			continue // A running node has deleted the segment.
		}
		if err != nil {
			return metalog.Position{}, false, err
		}

		first, found, err := f.First()
		if err := errors.Join(err, f.Close()); err != nil || found {
			return first, found, err
		}
	}
	return metalog.Position{}, false, nil
}

// oldestSnapshotEnd returns the last record in the snapshot with which the oldest known state
// begins. ok is false if no snapshot is needed or none can be used. It does not check the
// snapshot for damage.
func oldestSnapshotEnd(log *metalog.Log) (last metalog.Position, ok bool, err error) {
	base, err := log.Start(metalog.Span{Unchecked: true})
	if err != nil || !base.HasSnapshot || base.Offset == 0 {
		return metalog.Position{}, false, err
	}
	snapshotTime, err := log.SnapshotTime(base.Snapshot)
	return metalog.Position{Offset: base.Offset - 1, Time: snapshotTime}, err == nil, err
}

// extentOfFile returns the extent of t's single file, and reports whether that is a segment with a batch.
func (t Target) extentOfFile() (extent logExtent, found bool, err error) {
	if t.File == "" || metalog.ParseName(t.File).Kind != metalog.Segment {
		return logExtent{}, false, nil
	}
	f, err := t.OpenFile()
	if err != nil {
		return logExtent{}, false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	first, found, err := f.First()
	if err != nil || !found {
		return logExtent{}, false, err
	}
	end, found, err := f.End()
	return logExtent{First: first, Last: metalog.Position{Offset: end.Offset - 1, Time: end.Time}}, found, err
}
