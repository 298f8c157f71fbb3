package metalog

// This file verifies runs of no-op batches in one loop. An idle controller writes a NoOpRecord
// twice a second (KIP-835), so such batches are nearly all of a log that is weeks old.

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// The layout of a batch whose only record is a NoOpRecord. Only its offset, epoch, CRC and
// timestamps vary.
const (
	noOpBatchSize = 72

	crcPos           = 17
	attributesPos    = 21
	baseTimestampPos = 27
	maxTimestampPos  = 35
	producerIDPos    = 43

	noOpAttributes = "\x00\x00" + "\x00\x00\x00\x00" // no attributes, and last offset delta 0

	noOpEnding = "\xff\xff\xff\xff\xff\xff\xff\xff" + "\xff\xff" + "\xff\xff\xff\xff" + // no producer
		"\x00\x00\x00\x01" + // one record
		"\x14\x00\x00\x00\x01" + // its length, attributes, deltas and null key
		"\x08\x01\x14\x00\x00" + // its value, a NoOpRecord of version 0 without tagged fields
		"\x00" // no headers
)

// SkipNoOps returns a view of l whose [Log.Records], [Log.Replay] and [Log.Read] may omit the inner
// records of a run of no-op records. The omitted batches are still verified, so the same damage is
// reported. [Record.SkippedNoOps] counts them.
//
// The first and the last record of a run are always yielded. A run has one epoch and timestamps that
// do not decrease, and it crosses no bound of the span or of selected. [Log.Reopen] ends the skipping.
// At least one range is required.
func (l *Log) SkipNoOps(selected ...Range) *Log {
	view := *l
	view.noOpBounds = selected
	return &view
}

// BatchesSkippingNoOps is like [Log.Batches] from the offset selected.From, but may omit no-op batches
// as described for [Log.SkipNoOps]. It continues after the end of selected.
func (l *Log) BatchesSkippingNoOps(selected Range) iter.Seq2[Batch, error] {
	return l.batches(selected.From, []Range{selected})
}

// SkipNoOps lets the reader omit no-op batches as described for [Log.SkipNoOps]. It must be called
// after [ChunkReader.Until] is set.
func (r *ChunkReader) SkipNoOps(selected Range) {
	r.scanner.noOps = noOpSkipping{bounds: []Range{selected}, until: r.Until}
}

// SkipNoOpsOutside is like [ChunkReader.SkipNoOps], but omits no batch that is in selected.
func (r *ChunkReader) SkipNoOpsOutside(selected Range) {
	r.SkipNoOps(selected)
	r.scanner.noOps.kept = &selected
}

// offsetRange returns the range of the offsets from start to end, exclusive.
func offsetRange(start, end int64) Range {
	r := Whole()
	r.From = start
	r.To = end - 1
	return r
}

// noOpSkipping tells a scanner which no-op batches it may skip. The zero value allows none.
type noOpSkipping struct {
	bounds []Range // no run crosses a bound of these ranges
	until  int64   // byte position before which the last batch of a run must start
	kept   *Range  // if not nil, the runs in this range are not skipped; must be one of bounds
}

// limits returns the highest offset and timestamp in a run that starts with the given ones.
func (n *noOpSkipping) limits(offset, timestamp int64) (maxOffset, maxTimestamp int64) {
	maxOffset = math.MaxInt64
	maxTimestamp = math.MaxInt64
	for _, r := range n.bounds {
		maxOffset = min(maxOffset, lastBeforeBound(offset, r.From, r.To))
		maxTimestamp = min(maxTimestamp, lastBeforeBound(timestamp, r.FromTime, r.ToTime))
	}
	return maxOffset, maxTimestamp
}

// lastBeforeBound returns how far value can increase without entering or leaving [from, to].
func lastBeforeBound(value, from, to int64) int64 {
	switch {
	case value < from:
		return from - 1
	case value <= to:
		return to
	}
	return math.MaxInt64
}

// skipNoOps moves s to the last buffered batch of a run of no-op batches, if the previous frame
// began that run. It returns the number of batches that it has skipped.
//
// A batch is skipped only if it and both of its neighbors are valid and in sequence. Anything
// unusual therefore ends the run, and is diagnosed by the code that examines one frame at a time.
func (s *scanner) skipNoOps() int64 {
	const shortestRun = 3 * noOpBatchSize
	start := s.pos - noOpBatchSize
	if !s.isBuffered(start, shortestRun) {
		return 0
	}
	data := s.buf[start-s.bufPos:]

	offset := s.seq.nextOffset - 1
	previousTime := int64(binary.BigEndian.Uint64(data[baseTimestampPos:]))
	if kept := s.noOps.kept; kept != nil && kept.Contains(offset, previousTime) {
		return 0
	}
	maxOffset, maxTime := s.noOps.limits(offset, previousTime)

	pos := start
	for len(data) >= noOpBatchSize && pos+noOpBatchSize <= s.end && pos < s.noOps.until && offset <= maxOffset {
		timestamp, ok := parseNoOpBatch((*[noOpBatchSize]byte)(data), offset, s.seq.epoch)
		if !ok || timestamp < previousTime || timestamp > maxTime {
			break
		}
		previousTime = timestamp
		data = data[noOpBatchSize:]
		pos += noOpBatchSize
		offset++
	}

	const firstAndLast = 2
	skipped := max(0, (pos-start)/noOpBatchSize-firstAndLast)
	s.pos += skipped * noOpBatchSize
	s.seq.nextOffset += skipped
	s.refillBudget(skipped * noOpBatchSize)
	return skipped
}

// parseNoOpBatch returns the timestamp of b. It reports whether b is a valid no-op batch with the
// given offset and epoch.
func parseNoOpBatch(b *[noOpBatchSize]byte, offset int64, epoch int32) (timestamp int64, ok bool) {
	timestamp = int64(binary.BigEndian.Uint64(b[baseTimestampPos:]))
	ok = claimedSize(b[:]) == noOpBatchSize &&
		int64(binary.BigEndian.Uint64(b[:])) == offset &&
		int32(binary.BigEndian.Uint32(b[epochPos:])) == epoch &&
		b[magicPos] == record.Magic &&
		string(b[attributesPos:baseTimestampPos]) == noOpAttributes &&
		int64(binary.BigEndian.Uint64(b[maxTimestampPos:])) == timestamp &&
		string(b[producerIDPos:]) == noOpEnding &&
		record.Checksum(b[:]) == binary.BigEndian.Uint32(b[crcPos:])
	return timestamp, ok
}
