package source

// This file finds the offsets and times that a log covers.

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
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

// Searched is the scope of an answer from one log or segment. "Nothing matches" is true only of the
// records that are both Present and Selected.
type Searched struct {
	Path     string `json:"path"`
	Present  Bounds `json:"present,omitzero"`  // zero if there are no records
	Selected Bounds `json:"selected,omitzero"` // zero if the user has not limited the period

	// MayHaveMoreOnDisk is the result of [metalog.Log.MayHaveMoreOnDisk].
	MayHaveMoreOnDisk bool `json:"mayHaveMoreOnDisk,omitempty"`
}

// Bounds are the inclusive limits of a set of records. A limit that is nil or zero does not apply.
type Bounds struct {
	FirstOffset *int64          `json:"firstOffset,omitempty"`
	LastOffset  *int64          `json:"lastOffset,omitempty"`
	FirstTime   image.Timestamp `json:"firstTime,omitzero"`
	LastTime    image.Timestamp `json:"lastTime,omitzero"`
}

// searchedLog returns the scope of a search of log for the records in within.
func searchedLog(log *metalog.Log, within metalog.Range) (Searched, error) {
	extent, found, err := extentOfLog(log)
	if err != nil {
		return Searched{}, err
	}

	searched := Searched{Path: log.LogDir().Path, Selected: boundsOf(within)}
	if found {
		searched.Present = extent.bounds()
		searched.MayHaveMoreOnDisk = log.MayHaveMoreOnDisk()
	}
	return searched, nil
}

// DescribeSearch returns the scope of a search for the records in within, for each log and each
// single segment of targets. It omits single snapshots, which do not cover a period. It returns only
// I/O errors.
func DescribeSearch(within metalog.Range, targets ...Target) ([]Searched, error) {
	all := []Searched{}
	for _, target := range targets {
		for _, log := range target.Logs {
			searched, err := searchedLog(log, within)
			if err != nil {
				return nil, err
			}
			all = append(all, searched)
		}

		extent, isSegment, err := target.extentOfFile()
		if err != nil {
			return nil, err
		}
		if isSegment {
			path := target.Src.Path(target.File)
			all = append(all, Searched{Path: path, Present: extent.bounds(), Selected: boundsOf(within)})
		}
	}
	return all, nil
}

// String returns a clause such as "searched from offset 500; the log has offsets 102 to 1225, from
// TIME to TIME".
func (s Searched) String() string {
	if s.Present.FirstOffset == nil {
		return "the log has no records"
	}

	clause := fmt.Sprintf("the log has offsets %d to %d, from %s to %s",
		*s.Present.FirstOffset, *s.Present.LastOffset, s.Present.FirstTime, s.Present.LastTime)
	if selected := s.Selected.describe(); selected != "" {
		clause = "searched only " + selected + "; " + clause
	}
	if s.MayHaveMoreOnDisk {
		clause += "; a running controller does not serve older records, but its disk may have them"
	}
	return clause
}

// describe returns a phrase such as "from offset 500 up to TIME", or "" if no limit applies.
func (b Bounds) describe() string {
	var limits []string
	if b.FirstOffset != nil {
		limits = append(limits, fmt.Sprintf("from offset %d", *b.FirstOffset))
	}
	if !b.FirstTime.IsZero() {
		limits = append(limits, fmt.Sprintf("from %s", b.FirstTime))
	}
	if b.LastOffset != nil {
		limits = append(limits, fmt.Sprintf("up to offset %d", *b.LastOffset))
	}
	if !b.LastTime.IsZero() {
		limits = append(limits, fmt.Sprintf("up to %s", b.LastTime))
	}
	return strings.Join(limits, " ")
}

// boundsOf returns the limits in which within differs from [metalog.Whole].
func boundsOf(within metalog.Range) Bounds {
	whole := metalog.Whole()
	var bounds Bounds
	if within.From != whole.From {
		bounds.FirstOffset = &within.From
	}
	if within.To != whole.To {
		bounds.LastOffset = &within.To
	}
	if within.FromTime != whole.FromTime {
		bounds.FirstTime = image.Timestamp(within.FromTime)
	}
	if within.ToTime != whole.ToTime {
		bounds.LastTime = image.Timestamp(within.ToTime)
	}
	return bounds
}

// bounds returns the offsets and times of the first and the last record.
func (e logExtent) bounds() Bounds {
	return Bounds{
		FirstOffset: &e.First.Offset,
		LastOffset:  &e.Last.Offset,
		FirstTime:   image.Timestamp(e.First.Time),
		LastTime:    image.Timestamp(e.Last.Time),
	}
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
