package remote

import (
	"iter"
	"math"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Part selects the records that [View.Pieces] fetches.
type Part struct {
	metalog.Range
	Backward    bool // start with the newest records
	Uncommitted bool // include the records after the high watermark
}

const (
	// maxClockSkewMillis widens a time range, because the controllers' clocks may differ.
	maxClockSkewMillis = int64(time.Hour / time.Millisecond)

	// The first piece is small, because the caller may need only a few records. Each
	// following piece is growthFactor times as large, up to maxPieceRecords.
	minPieceRecords    = 1000
	maxPieceRecords    = largeFetchBytes / typicalRecordBytes
	growthFactor       = 8
	typicalRecordBytes = 64
)

// Pieces fetches a part of the log on demand, as a sequence of small segment files
// called pieces, which the view does not retain. A piece consists of complete batches and
// may include records outside the range.
func (v *View) Pieces(want Part) iter.Seq2[*metalog.File, error] {
	return func(yield func(*metalog.File, error) bool) {
		ranges, err := v.locate(want)
		if err != nil {
			yield(nil, err)
			return
		}
		fetch := (*logRange).fetchFirst
		if want.Backward {
			fetch = (*logRange).fetchLast
			slices.Reverse(ranges)
		}

		for _, r := range ranges {
			count := int64(minPieceRecords)
			// Each fetch shrinks the range.
			for r.next.offset < r.end {
				data, err := fetch(r, v, count)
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
func (v *View) End() (metalog.OffsetAndEpoch, bool, error) {
	// Going backward, the first piece has the last record.
	for file, err := range v.Pieces(Part{Range: metalog.Whole(), Backward: true}) {
		if err != nil {
			return metalog.OffsetAndEpoch{}, false, err
		}
		return file.End()
	}
	return metalog.OffsetAndEpoch{}, false, nil
}

// openPiece presents fetched batches as a segment file.
func (v *View) openPiece(data []byte, uncommitted bool) (*metalog.File, error) {
	first, err := record.ParseHeader(data)
	if err != nil {
		return nil, err
	}
	name := metalog.SegmentName(first.BaseOffset)
	files := source.Files(map[string]source.Content{name: source.Bytes(data, time.Time{})})
	file, err := metalog.OpenFile(files, name, path.Join(v.Name, metalog.PartitionDir, name))
	if err != nil {
		return nil, err
	}
	file.Uncommitted = uncommitted
	return file, nil
}

// fetchFirst fetches approximately the first count records and removes them from the range.
func (r *logRange) fetchFirst(v *View, count int64) ([]byte, error) {
	remaining := r.end - r.next.offset
	size := max(smallFetchBytes, typicalRecordBytes*min(count, remaining))
	resp, err := r.fetch(v, int32(size)) //nolint:gosec // size is at most largeFetchBytes
	if err != nil {
		return nil, err
	}
	data := r.consume(resp)
	if len(data) == 0 {
		return nil, noRecordsError(v.Name, r.next.offset)
	}
	return data, nil
}

// fetchLast fetches approximately the last count records and removes them from the range.
func (r *logRange) fetchLast(v *View, count int64) ([]byte, error) {
	tail := *r
	tail.skipTo(r.end - count)

	var data []byte
	for tail.next.offset < tail.end {
		more, err := tail.fetchFirst(v, count)
		if err != nil {
			return nil, err
		}
		data = append(data, more...)
	}

	first, err := record.ParseHeader(data)
	if err != nil {
		return nil, err
	}
	r.end = first.BaseOffset
	return data, nil
}

// skipTo advances the start of the range to offset, unless it is already past it.
func (r *logRange) skipTo(offset int64) {
	if offset > r.next.offset {
		r.next = atOffset(offset)
	}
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
		committed.end = want.To + 1
	}

	// The extreme values mean that there is no time limit.
	if want.FromTime > math.MinInt64 {
		from, _, err := v.searchTime(want.FromTime-maxClockSkewMillis, *committed)
		if err != nil {
			return nil, err
		}
		committed.skipTo(from)
	}
	if want.ToTime < math.MaxInt64 {
		_, to, err := v.searchTime(want.ToTime+maxClockSkewMillis, *committed)
		if err != nil {
			return nil, err
		}
		committed.end = to
	}
	return ranges, nil
}

// searchTime narrows r down to the place where the records become newer than timestamp (in
// milliseconds since 1970). The records before from are not newer, and those from to onward
// are. The two offsets are about one response apart.
func (v *View) searchTime(timestamp int64, r logRange) (from, to int64, err error) {
	from = r.next.offset
	to = r.end

	// Narrowing the range to less than one response would not save any requests.
	recordsPerResponse := int64(minPieceRecords)
	for step := int64(minPieceRecords); to-from > recordsPerResponse; step *= growthFactor {
		// The time is often recent, so step back from the end in growing steps. Once a step
		// would pass the middle, this becomes a binary search.
		middle := from + (to-from)/2
		probe := max(middle, to-step)
		resp, err := v.leader.fetch(atOffset(probe), smallFetchBytes)
		if err != nil {
			return 0, 0, err
		}

		// A newer batch lowers the upper bound.
		olderEnd := probe // the end of the last fetched batch that is not newer
		for batch := range batches(resp.RecordBatches) {
			recordsPerResponse = max(recordsPerResponse, batch.NextOffset()-probe)
			if batch.MaxTimestamp > timestamp {
				to = min(to, max(from, batch.BaseOffset))
			} else {
				olderEnd = batch.NextOffset()
			}
		}

		// The lower bound can rise only if the record at probe is not newer.
		if to > probe {
			from = min(olderEnd, to)
		}
	}
	return from, to, nil
}
