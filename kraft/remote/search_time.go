package remote

import (
	"math"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxClockSkewMillis widens a time range, because the controllers' clocks may differ.
const maxClockSkewMillis = int64(time.Hour / time.Millisecond)

// narrowToTimes shrinks r to approximately the records between the times in want.
func (v *View) narrowToTimes(r *logRange, want metalog.Range) error {
	hasStartTime := want.FromTime > math.MinInt64
	if hasStartTime {
		low, _, err := v.searchTime(want.FromTime-maxClockSkewMillis, *r)
		if err != nil {
			return err
		}
		r.skipTo(low)
	}

	hasEndTime := want.ToTime < math.MaxInt64
	if hasEndTime {
		_, high, err := v.searchTime(want.ToTime+maxClockSkewMillis, *r)
		if err != nil {
			return err
		}
		r.end = high
	}
	return nil
}

// searchTime finds the place in r where the records become newer than timestamp, which is in
// milliseconds since 1970. It returns two offsets that are about one response apart: the
// records before low are not newer than timestamp, and the records from high onward are.
func (v *View) searchTime(timestamp int64, r logRange) (low, high int64, err error) {
	low = r.next.offset
	high = r.end

	// Narrowing the range to less than one response would not save any requests.
	recordsPerResponse := int64(minPieceRecords)
	for step := int64(minPieceRecords); high-low > recordsPerResponse; step *= growthFactor {
		// The time is often recent, so step back from the end in growing steps. Once a step
		// would pass the middle, this becomes a binary search.
		middle := low + (high-low)/2
		offset := max(middle, high-step)
		sample, err := v.sampleTimes(offset, timestamp)
		if err != nil {
			return 0, 0, err
		}
		recordsPerResponse = max(recordsPerResponse, sample.end-offset)

		if sample.hasNewer {
			newerStart := max(low, sample.newerStart) // the batch may start before low
			high = min(high, newerStart)
		}
		// The lower bound can rise only if the record at offset is not newer.
		if offset < high {
			low = min(sample.olderEnd, high)
		}
	}
	return low, high, nil
}

// timeSample describes how the batches of one response compare with a timestamp.
type timeSample struct {
	end      int64 // the offset that follows the last batch
	olderEnd int64 // the offset that follows the last batch that is not newer

	hasNewer   bool  // whether any batch is newer
	newerStart int64 // the first offset of the first such batch
}

// sampleTimes fetches a few batches from offset and compares them with timestamp. If there is
// no batch to take end or olderEnd from, that field is offset.
func (v *View) sampleTimes(offset, timestamp int64) (timeSample, error) {
	resp, err := v.leader.fetch(atOffset(offset), smallFetchBytes)
	if err != nil {
		return timeSample{}, err
	}

	sample := timeSample{end: offset, olderEnd: offset}
	for batch := range batches(resp.RecordBatches) {
		sample.end = batch.NextOffset()
		if batch.MaxTimestamp <= timestamp {
			sample.olderEnd = batch.NextOffset()
		} else if !sample.hasNewer {
			sample.hasNewer = true
			sample.newerStart = batch.BaseOffset
		}
	}
	return sample, nil
}
