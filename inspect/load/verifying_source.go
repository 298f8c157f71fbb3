// This file lets a replay share the single pass in which package verify reads a log.

package load

import (
	"iter"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A verifyingSource verifies a log, and meanwhile yields the records that a replay needs. It handles
// only an intact log. At anything unusual it stops, and yields damage without any details.
type verifyingSource struct {
	log    *metalog.Log // has all snapshots, unlike replay.log
	replay *replay
	end    int64 // the offset after the last record of log

	consume metalog.Consumer
	yield   func(*metalog.Record, error) bool

	batchRecords record.Iterator
	decoder      metadata.Decoder
	current      metalog.Record // reused for every record

	report     *verify.Report
	nextOffset int64 // the first offset that has not been yielded
	isStopped  bool
}

// records is a [recordSource] for [replay.span]. It can be used once, and must be read to its end.
func (s *verifyingSource) records(span metalog.Span) iter.Seq2[*metalog.Record, error] {
	return func(yield func(*metalog.Record, error) bool) {
		s.consume = span.Consume
		s.yield = yield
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

// yieldItem yields the records of a batch, or the first and the last record of a run of no-op batches.
// It omits the records that the snapshot covers, and returns false if the source must stop.
func (s *verifyingSource) yieldItem(item *metalog.Item) bool {
	first, last := item.First(), item.Last()
	var covered int64 // number of offsets at the start of item that the snapshot covers
	if first.File.Name.Kind == metalog.Segment {
		if last.LastOffset() < s.nextOffset {
			return true
		}
		if first.BaseOffset > s.nextOffset {
			return false
		}
		covered = s.nextOffset - first.BaseOffset
		s.nextOffset = last.NextOffset()
	}
	if !item.IsRun() {
		return s.yieldBatch(first, first.BaseOffset+covered, 0)
	}

	beforeLast := item.Len() - covered - 1
	if beforeLast == 0 {
		return s.yieldBatch(last, last.BaseOffset, 0)
	}
	start := item.At(covered)
	return s.yieldBatch(&start, start.BaseOffset, 0) && s.yieldBatch(last, last.BaseOffset, beforeLast-1)
}

// yieldBatch yields the records of b that have at least the offset from. It returns false if the
// source must stop.
func (s *verifyingSource) yieldBatch(b *metalog.Batch, from, skippedNoOps int64) bool {
	r := &s.current
	*r = metalog.Record{File: b.File, Position: b.Position, Epoch: b.LeaderEpoch, SkippedNoOps: skippedNoOps}

	// A snapshot numbers its records independently of the log; see [metalog.Record].
	inSnapshot := r.InSnapshot()
	if inSnapshot {
		r.Offset = b.File.Name.Offset - 1
		r.Epoch = b.File.Name.Epoch
	}

	s.batchRecords.Start(&b.Batch, b.Data)
	for s.batchRecords.Next() {
		rec := s.batchRecords.Record()
		if !inSnapshot {
			r.Offset = b.Offset(rec)
			if r.Offset < from {
				continue
			}
		}

		r.Timestamp = b.Timestamp(rec)
		r.Record = nil
		r.UnknownTags = nil
		if !b.Control() && s.consume(r, rec.Value) {
			continue
		}
		if r.Decode(&s.decoder, b, rec) != nil || !s.yield(r, nil) {
			return false
		}
	}
	return s.batchRecords.Err() == nil
}
