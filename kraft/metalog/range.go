package metalog

import (
	"errors"
	"math"
	"slices"
)

// ErrTooEarly reports that neither the log nor a snapshot reaches back to a point in time.
var ErrTooEarly = errors.New("the requested time is before the oldest available record or snapshot")

// Range selects records by offset and timestamp. All bounds are inclusive.
type Range struct {
	From, To         int64 // offsets
	FromTime, ToTime int64 // Unix milliseconds
}

// Whole returns the range that contains all records.
func Whole() Range { return Range{To: End, FromTime: math.MinInt64, ToTime: math.MaxInt64} }

// HasOffset reports whether an offset is in the range. A nil range contains every offset.
func (r *Range) HasOffset(offset int64) bool {
	if r == nil {
		return true
	}
	return offset >= r.From && offset <= r.To
}

// Contains reports whether a record with the given offset and timestamp is in the range. A
// nil range contains every record.
func (r *Range) Contains(offset, timestamp int64) bool {
	if r == nil {
		return true
	}
	return r.HasOffset(offset) && timestamp >= r.FromTime && timestamp <= r.ToTime
}

// Span returns the part of log that must be replayed to obtain the records in the range.
func (r *Range) Span(log *Log) (Span, error) {
	span := Since(r.From)

	// A time before the start of the log is not an error here. EndAt then returns offset 0.
	if r.FromTime > math.MinInt64 {
		offset, err := log.EndAt(r.FromTime - 1)
		if err != nil && !errors.Is(err, ErrTooEarly) {
			return span, err
		}
		span.From = max(span.From, offset)
	}
	if r.ToTime < math.MaxInt64 {
		offset, err := log.EndAt(r.ToTime)
		if err != nil && !errors.Is(err, ErrTooEarly) {
			return span, err
		}
		span.To = max(span.From, offset)
	}

	// Range.To is inclusive, whereas Span.To is exclusive.
	if r.To < span.To {
		span.To = max(span.From, r.To+1)
	}
	return span, nil
}

// EndAt returns the offset up to which the log must be loaded for the state at timestamp,
// which is in Unix milliseconds. That is the offset of the first newer record, or [End].
// If the time precedes all segments, EndAt returns the end offset of the newest snapshot
// that is old enough, or [ErrTooEarly].
//
// EndAt assumes that timestamps increase, which holds unless a clock was set back.
func (l *Log) EndAt(timestamp int64) (int64, error) {
	for i, segment := range slices.Backward(l.Segments) {
		offset, allNewer, err := l.firstOffsetAfter(segment, timestamp)
		switch {
		case err != nil:
			return 0, err
		case allNewer:
			continue // An earlier segment may also have newer records.
		case offset == End && i+1 < len(l.Segments):
			// This segment has no newer record, and the next segment starts with one.
			return l.Segments[i+1].Offset, nil
		}
		return offset, nil
	}

	// The time precedes all segments.
	for _, snapshot := range slices.Backward(l.Snapshots) {
		snapshotTime, err := l.SnapshotTime(snapshot)
		if err != nil {
			return 0, err
		}
		hasTime := snapshotTime >= 0
		if hasTime && snapshotTime <= timestamp {
			return snapshot.Offset, nil
		}
	}
	return 0, ErrTooEarly
}

// firstOffsetAfter returns the offset of the first record in a segment that is newer than
// timestamp, or [End] if there is none. If that record is the first of the segment, allNewer
// is true.
func (l *Log) firstOffsetAfter(segment Name, timestamp int64) (offset int64, allNewer bool, err error) {
	f, err := l.Open(segment)
	if err != nil {
		return 0, false, err
	}
	defer f.Close()

	pos, err := f.SeekTime(timestamp)
	if err != nil {
		return 0, false, err
	}
	for r, err := range f.Records(pos) {
		if err != nil && !isDamage(err) {
			return 0, false, err
		}
		if err == nil && r.Timestamp > timestamp {
			isFirstRecord := pos == 0 && r.Offset == segment.Offset
			return r.Offset, isFirstRecord, nil
		}
	}
	return End, false, nil
}
