package kafka

import (
	"iter"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Part selects the records that [View.Pieces] fetches, and their order.
type Part struct {
	metalog.Range
	Backward    bool // start with the newest records
	Uncommitted bool // include the records after the high watermark
}

const (
	// The first piece is small, because the caller may need only a few records. Each
	// following piece is growthFactor times as large, up to maxPieceRecords.
	minPieceRecords = 1000
	maxPieceRecords = largeFetchBytes / typicalRecordBytes
	growthFactor    = 8

	// typicalRecordBytes converts a number of records into the size of a request.
	typicalRecordBytes = 64
)

// Pieces fetches a part of the log on demand, as a sequence of small segment files
// called pieces, which the view does not retain. A piece consists of complete batches and
// may include records outside the range. If a clock was set back, the pieces can lack old records that
// have a selected time.
func (v *View) Pieces(want Part) iter.Seq2[*metalog.File, error] {
	return func(yield func(*metalog.File, error) bool) {
		ranges, err := v.locate(want)
		if err != nil {
			yield(nil, err)
			return
		}
		take := (*logRange).fetchFirst
		if want.Backward {
			take = (*logRange).fetchLast
			slices.Reverse(ranges)
		}

		for _, r := range ranges {
			count := int64(minPieceRecords)
			for !r.isEmpty() {
				data, err := take(r, v, count)
				if err != nil {
					yield(nil, err)
					return
				}
				piece, err := v.openPiece(data, r.uncommitted)
				if !yield(piece, err) {
					return
				}
				count = min(growthFactor*count, maxPieceRecords)
			}
		}
	}
}

// End returns the end of the committed log. It reports false if all records are in a snapshot.
func (v *View) End() (end metalog.OffsetAndEpoch, ok bool, err error) {
	// Going backward, the first piece has the last record.
	for file, err := range v.Pieces(Part{Range: metalog.Whole(), Backward: true}) {
		if err != nil {
			return metalog.OffsetAndEpoch{}, false, err
		}
		return file.End()
	}
	return metalog.OffsetAndEpoch{}, false, nil
}

// First returns the first record that the leader serves. It reports false if all records are in a
// snapshot.
func (v *View) First() (first metalog.Position, ok bool, err error) {
	for file, err := range v.Pieces(Part{Range: metalog.Whole()}) {
		if err != nil {
			return metalog.Position{}, false, err
		}
		return file.First()
	}
	return metalog.Position{}, false, nil
}

// openPiece presents fetched batches as a segment file.
func (v *View) openPiece(data []byte, uncommitted bool) (*metalog.File, error) {
	first, err := record.ParseHeader(data)
	if err != nil {
		return nil, err
	}
	name := metalog.SegmentName(first.BaseOffset)
	files := inputfs.Files(map[string]inputfs.Content{name: inputfs.Bytes(data, time.Time{})})
	file, err := metalog.OpenFile(files, name, path.Join(v.Name, metalog.PartitionDir, name))
	if err != nil {
		return nil, err
	}
	file.Uncommitted = uncommitted
	return file, nil
}

// locate returns the committed range that covers want, followed by the uncommitted tail of
// the log if want includes it.
func (v *View) locate(want Part) ([]*logRange, error) {
	// The response to a fetch past the end has the log end offset in DivergingEpoch.
	resp, err := v.leader.fetch(atOffset(offsetPastEnd), smallFetchBytes)
	if err != nil {
		return nil, err
	}
	committed := &logRange{next: v.logStart, end: resp.HighWatermark}
	ranges := []*logRange{committed}
	if want.Uncommitted {
		tail := &logRange{next: atOffset(committed.end), end: resp.DivergingEpoch.EndOffset, uncommitted: true}
		ranges = append(ranges, tail)
	}

	committed.skipTo(want.From)
	if want.To < committed.end {
		committed.end = want.To + 1 // want.To is inclusive
	}

	if want.FromTime > 0 {
		_, start, err := v.leader.fetchOlderThan(want.FromTime, committed.next.offset, committed.end)
		if err != nil {
			return nil, err
		}
		committed.skipTo(start)
	}
	return ranges, nil
}
