package metalog

import (
	"encoding/binary"
	"fmt"
	"io"
	"iter"
)

const (
	offsetIndexEntrySize = 8  // bytes
	timeIndexEntrySize   = 12 // bytes

	// indexEntriesPerRead is the number of entries that [ReadIndex] reads at a time.
	indexEntriesPerRead = 4096
)

// IndexEntry is an entry of an offset index or a time index (OffsetIndex and TimeIndex in
// org.apache.kafka.storage.internals.log). In the files, offsets are relative to the base
// offset of the segment:
//
//	offset index:  relative offset (int32), position (int32)
//	time index:    timestamp (int64), relative offset (int32)
type IndexEntry struct {
	Offset    int64 // an offset in the batch at Position, or of the record with Timestamp
	Position  int64 // byte position of the batch in the segment; 0 in a time index
	Timestamp int64 // largest timestamp so far in Unix milliseconds; 0 in an offset index
}

// EntrySize returns the size in bytes of an entry in an index of this kind.
func (k Kind) EntrySize() int {
	if k == TimeIndex {
		return timeIndexEntrySize
	}
	return offsetIndexEntrySize
}

// Entry parses the index entry at the start of b for the segment with the given base
// offset. The slice must have at least [Kind.EntrySize] bytes.
func (k Kind) Entry(b []byte, baseOffset int64) IndexEntry {
	if k == TimeIndex {
		timestamp := int64(binary.BigEndian.Uint64(b[0:8]))
		relativeOffset := int32(binary.BigEndian.Uint32(b[8:12]))
		return IndexEntry{Offset: baseOffset + int64(relativeOffset), Timestamp: timestamp}
	}

	relativeOffset := int32(binary.BigEndian.Uint32(b[0:4]))
	position := int64(binary.BigEndian.Uint32(b[4:8]))
	return IndexEntry{Offset: baseOffset + int64(relativeOffset), Position: position}
}

// ReadIndex iterates over an index of the segment with the given base offset. It stops at
// the first entry that consists of zeros, because Kafka preallocates the indexes of the
// active segment. The error reports a failed read or a truncated last entry.
func ReadIndex(r io.ReaderAt, kind Kind, baseOffset int64) iter.Seq2[IndexEntry, error] {
	return func(yield func(IndexEntry, error) bool) {
		size := kind.EntrySize()
		buf := make([]byte, indexEntriesPerRead*size)

		var pos int64
		for {
			n, err := r.ReadAt(buf, pos)
			pos += int64(n)

			// The entries that were read are valid even if there is an error.
			data := buf[:n]
			for ; len(data) >= size; data = data[size:] {
				entry := data[:size]
				if isAllZeros(entry) {
					return
				}
				if !yield(kind.Entry(entry, baseOffset), nil) {
					return
				}
			}

			if err == io.EOF { //nolint:errorlint // ReadAt does not wrap io.EOF
				if isAllZeros(data) {
					return // Nothing remains, or only preallocated space.
				}
				err = fmt.Errorf("the last entry is truncated (%d of %d bytes)", len(data), size)
			}
			if err != nil {
				yield(IndexEntry{}, err)
				return
			}
		}
	}
}

// isAllZeros reports whether b is empty or contains only zero bytes.
func isAllZeros(b []byte) bool { return leadingZeros(b) == len(b) }
