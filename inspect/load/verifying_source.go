// This file lets a replay share the single pass in which package verify reads a log.

package load

import (
	"iter"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A verifyingSource verifies a log, and meanwhile yields the records that a replay needs. It handles
// only an intact log. At anything unusual it stops, and yields damage without any details.
type verifyingSource struct {
	log    *metalog.Log // has all snapshots, unlike replay.log
	replay *replay
	end    int64 // the offset after the last record of log

	decoder    *metalog.ItemDecoder
	report     *verify.Report
	nextOffset int64 // the first offset that has not been yielded
	isStopped  bool
}

// records is a [recordSource] for [replay.span]. It can be used once, and must be read to its end.
func (s *verifyingSource) records(span metalog.Span) iter.Seq2[*metalog.Record, error] {
	return func(yield func(*metalog.Record, error) bool) {
		s.decoder = metalog.NewItemDecoder(span.Consume, func(r *metalog.Record, err error) bool {
			return err == nil && yield(r, nil)
		})
		s.nextOffset = s.replay.snapshot.Offset

		// Which of the few records in the snapshot at offset 0 count depends on the segments; see
		// [metalog.Log.Start].
		if s.replay.snapshot.Kind == metalog.Snapshot && s.replay.snapshot.Offset == 0 {
			span.To = 0
			for r, err := range s.replay.readRecords(span) {
				if !yield(r, err) {
					return
				}
			}
		}
		s.report = verify.ObserveLog(s.log, s)

		// Even a valid log can end too early, if a running node has deleted a file in the meantime.
		if !s.report.Valid || s.isStopped || s.nextOffset < s.end {
			yield(&metalog.Record{}, &metalog.Damage{})
		}
	}
}

// NeedsFile reports whether name is the replay's snapshot, or a segment that may have later records.
func (s *verifyingSource) NeedsFile(name metalog.Name) bool {
	if name.Kind != metalog.Segment {
		return name == s.replay.snapshot && name.Offset > 0
	}
	for _, next := range s.log.Segments {
		if next.Offset > name.Offset {
			return next.Offset > s.replay.snapshot.Offset
		}
	}
	return true
}

// Observe yields the records of chunk.
func (s *verifyingSource) Observe(chunk *metalog.Chunk) {
	err := chunk.Items(func(item *metalog.Item) bool {
		s.isStopped = s.isStopped || item.Damage() != nil || !s.yieldItem(item)
		return !s.isStopped
	})
	if err != nil {
		s.isStopped = true
	}
}

// yieldItem yields the records of item that the snapshot does not cover. It returns false if the
// source must stop.
func (s *verifyingSource) yieldItem(item *metalog.Item) bool {
	first, last := item.First(), item.Last()
	if first.File.Name.Kind != metalog.Segment {
		return s.decoder.Yield(item, 0)
	}

	from := s.nextOffset
	if last.LastOffset() < from {
		return true
	}
	if first.BaseOffset > from {
		return false
	}
	s.nextOffset = last.NextOffset()
	return s.decoder.Yield(item, from)
}
