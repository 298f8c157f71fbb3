package dump

import (
	"errors"
	"math"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file finds the files, and the parts of a file, that a Filter can select records
// from, so that the rest is never read.

// Files returns the files of log to print, in order: the bootstrap snapshot, the oldest
// snapshot and the segments. Later snapshots only repeat what those files contain.
//
// A filter on offsets, times or epochs excludes all snapshots, because those values refer to
// the log. Segments outside the offset range are also excluded.
func Files(log *metalog.Log, filter *Filter) []metalog.Name {
	var names []metalog.Name
	if filter.Range == nil && filter.Epoch == nil {
		if log.Bootstrap.Kind == metalog.Bootstrap {
			names = append(names, log.Bootstrap)
		}
		if len(log.Snapshots) > 0 {
			names = append(names, oldestContinuedSnapshot(log))
		}
		return append(names, log.Segments...)
	}

	for i, segment := range log.Segments {
		if filter.Range != nil {
			startsAfter := segment.Offset > filter.Range.To
			endsBefore := i+1 < len(log.Segments) && log.Segments[i+1].Offset <= filter.Range.From
			if startsAfter || endsBefore {
				continue
			}
		}
		names = append(names, segment)
	}
	return names
}

// oldestContinuedSnapshot returns the oldest snapshot after which the segments continue without a
// gap, or else the newest snapshot. log must have a snapshot.
func oldestContinuedSnapshot(log *metalog.Log) metalog.Name {
	for _, snapshot := range log.Snapshots {
		if len(log.Segments) > 0 && snapshot.Offset >= log.Segments[0].Offset {
			return snapshot
		}
	}
	return log.Snapshots[len(log.Snapshots)-1]
}

// startPosition returns a byte position at or before the first batch that f can select.
func (f *Filter) startPosition(file *metalog.File) (int64, error) {
	var start int64
	if f.Range != nil {
		pos, err := file.SeekOffset(f.Range.From)
		if err != nil {
			return 0, err
		}
		start = pos
	}

	if f.Range != nil && f.Range.FromTime > math.MinInt64 {
		pos, err := file.SeekTime(f.Range.FromTime)
		if err != nil {
			return 0, err
		}
		start = max(start, pos)
	}

	if f.Epoch != nil {
		pos, err := file.SeekEpoch(*f.Epoch)
		if err != nil {
			return 0, err
		}
		start = max(start, pos)
	}
	return start, nil
}

// endPosition returns the byte position after which f selects nothing. size is the size
// of the file. An end time does not limit that position, because timestamps go backward when
// a clock is set back or another controller takes over.
func (f *Filter) endPosition(file *metalog.File, size int64) (int64, error) {
	var nearEnd int64
	var err error
	switch {
	case f.Range != nil && f.Range.To < metalog.End:
		nearEnd, err = file.SeekOffset(f.Range.To)
	case f.Epoch != nil:
		nearEnd, err = file.SeekEpoch(*f.Epoch + 1)
	default:
		return size, nil // there is no upper bound
	}
	if err != nil {
		return 0, err
	}
	return f.scanForEnd(file, nearEnd, size)
}

// scanForEnd returns the byte position, at or after pos, at which the selection appears to
// end, or size if it does not end. A few batches beyond the upper bound do not prove the end,
// so it looks for a run of them that is longer than a chunk or reaches the end of the file.
func (f *Filter) scanForEnd(file *metalog.File, pos, size int64) (int64, error) {
	var runStart int64
	inRun := false
	for b, err := range file.Batches(pos) {
		if err != nil && !errors.As(err, new(*metalog.Damage)) {
			return 0, err
		}
		if b.Data == nil {
			continue // a damaged region that contains no batch
		}

		switch {
		case !f.isAfterSelection(&b):
			inRun = false
		case !inRun:
			inRun = true
			runStart = b.Position
		case b.Position-runStart > chunkSize:
			return runStart, nil
		}
	}

	if inRun {
		return runStart, nil
	}
	return size, nil
}

// isAfterSelection reports whether b follows the selected epoch or offsets.
func (f *Filter) isAfterSelection(b *metalog.Batch) bool {
	if f.Epoch != nil && b.LeaderEpoch > *f.Epoch {
		return true
	}
	return f.Range != nil && b.BaseOffset > f.Range.To
}
