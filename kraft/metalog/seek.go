package metalog

// This file finds the byte position of a batch in a segment by offset, epoch or time.

const (
	// seekReadSize is the number of bytes that a search reads at a time.
	seekReadSize = 16 << 10

	// seekPrecision is the size in bytes of the range at which a binary search stops.
	seekPrecision = 4 << 10
)

// SeekOffset returns the position of a batch at or shortly before the batch that contains
// the offset.
func (f *File) SeekOffset(offset int64) (int64, error) {
	return f.seek(func(e extent) bool { return e.baseOffset < offset })
}

// SeekEpoch returns the position of a batch at or shortly before the first batch whose
// leader epoch is at least epoch.
func (f *File) SeekEpoch(epoch int32) (int64, error) {
	return f.seek(func(e extent) bool { return e.epoch < epoch })
}

// seek returns the position of one of the last batches that satisfy isBefore, or 0.
//
// It does a binary search on the segment itself. That is as fast as an index lookup, and
// works if the index is missing or corrupt.
func (f *File) seek(isBefore func(extent) bool) (int64, error) {
	s := f.newScanner(0, seekReadSize)
	if s.end <= seekPrecision {
		return 0, s.err // Every batch is near the start, so nothing has to be read.
	}
	if first := s.validBatchAt(0); first == nil || !isBefore(*first) {
		return 0, s.err
	}

	// The batch at the position low satisfies isBefore and has the base offset lowOffset.
	var low, lowOffset int64
	high := s.end
	for high-low > seekPrecision {
		middle := low + (high-low)/2
		pos := s.resync(middle, high)
		batch := s.validBatchAt(pos)

		// Offsets increase within a segment, so an offset below lowOffset is corrupt.
		isPlausible := pos < high && batch != nil && batch.baseOffset >= lowOffset
		if isPlausible && isBefore(*batch) && s.nextBatchConfirms(pos, batch, isBefore) {
			low = pos
			lowOffset = batch.baseOffset
		} else {
			high = middle
		}
	}
	return low, s.err
}

// nextBatchConfirms reports whether the successor of the batch at pos continues its offsets
// and also satisfies isBefore. The CRC does not cover the base offset and the epoch, so a
// single header cannot be trusted.
func (s *scanner) nextBatchConfirms(pos int64, batch *extent, isBefore func(extent) bool) bool {
	nextPos := pos + s.plausibleSize(s.peekHeader(pos))
	header := s.peekHeader(nextPos)
	if s.plausibleSize(header) == 0 {
		return false
	}
	next := parseExtent(header)

	// A topic may be compacted, so its offsets need not be contiguous.
	continues := next.baseOffset == batch.lastOffset+1 || s.file.IsTopic
	return continues && isBefore(next)
}

// SeekBack returns the position of a batch about distance bytes before the position end, or
// 0 if there is none.
func (f *File) SeekBack(end, distance int64) (int64, error) {
	s := f.newScanner(0, seekReadSize)
	s.end = end

	// The last batch or a damaged region may be longer than the distance, so the search
	// widens until it finds a batch.
	for back := distance; back < end; back *= 2 {
		if pos := s.resync(end-back, end); pos < end {
			return pos, s.err
		}
	}
	return 0, s.err
}

// SeekTime returns the position of a batch before which all records are older than
// timestamp, which is in Unix milliseconds.
//
// Timestamps can decrease, which rules out a binary search, so SeekTime uses the time
// index. It returns 0 if that index is missing or invalid.
func (f *File) SeekTime(timestamp int64) (int64, error) {
	if f.Name.Kind != Segment {
		return 0, nil // Only segments have indexes.
	}
	index, err := f.openTimeIndex()
	if err != nil {
		return 0, nil //nolint:nilerr // without an index, the file is read from its start
	}
	defer index.Close()

	// Find the last entry that is older than timestamp.
	last := IndexEntry{Timestamp: noTimestamp, Offset: f.Name.Offset}
	for entry, err := range ReadIndex(index, TimeIndex, f.Name.Offset) {
		isOutOfOrder := entry.Timestamp < last.Timestamp || entry.Offset < last.Offset
		if err != nil || isOutOfOrder {
			return 0, nil //nolint:nilerr // an invalid index is ignored
		}
		if entry.Timestamp >= timestamp {
			break
		}
		last = entry
	}

	if last.Timestamp == noTimestamp {
		return 0, nil
	}
	return f.SeekOffset(last.Offset)
}
