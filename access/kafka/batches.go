package kafka

import (
	"errors"
	"fmt"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// DamageError reports that the leader sent invalid batches. A leader sends its files as they
// are on disk, without validating them.
type DamageError struct {
	Server  string // the leader's HOST:PORT
	Problem string // what is corrupt, and where
}

// Error returns the server and the problem.
func (e *DamageError) Error() string { return e.Server + ": " + e.Problem }

// batches iterates over the batch headers in data. It does not report errors, so data must
// consist of complete batches that validateBatches has accepted.
func batches(data []byte) iter.Seq[record.Batch] {
	return func(yield func(record.Batch) bool) {
		for len(data) > 0 {
			b, err := record.ParseHeader(data)
			if err != nil || !yield(b) {
				return
			}
			data = data[b.Size():]
		}
	}
}

// validateBatches checks the checksums and offsets of the record batches in data. The first
// batch must contain startOffset. It returns the size of the valid prefix, the offset that
// follows this prefix, and what is wrong with the remaining bytes, if there are any.
func validateBatches(data []byte, startOffset int64) (size int, nextOffset int64, err error) {
	nextOffset = startOffset
	for size < len(data) {
		header, batch, err := record.Parse(data[size:])
		if err != nil {
			return size, nextOffset, err
		}
		if err := record.CheckCRC(batch); err != nil {
			return size, nextOffset, err
		}

		// Only the first batch may start early, because a fetch can begin inside a batch.
		containsNext := header.BaseOffset <= nextOffset && nextOffset < header.NextOffset()
		overlapsPrevious := size > 0 && header.BaseOffset < nextOffset
		if !containsNext || overlapsPrevious {
			return size, nextOffset, fmt.Errorf("unexpected batch with offsets %d to %d",
				header.BaseOffset, header.LastOffset())
		}
		size += len(batch)
		nextOffset = header.NextOffset()
	}
	return size, nextOffset, nil
}

// isTruncatedBatch reports whether err is about a batch that more data could complete. A
// batch that claims to be larger than any response is corrupt instead.
func isTruncatedBatch(err error) bool {
	truncated, ok := errors.AsType[*record.TruncatedError](err)
	return ok && truncated.Want <= maxLogResponseBytes
}

// chunkValidator validates a file of batches that arrives in chunks, which may split a
// batch. The zero value expects the first batch to contain offset 0.
type chunkValidator struct {
	validBytes int64  // the size of the batches that were accepted so far
	nextOffset int64  // the offset that follows those batches
	pending    []byte // the start of a batch that the next chunk continues
}

// add validates the batches that chunk completes. isLast is true for the last chunk of the
// file. After an error, v.validBytes is the position of the invalid batch.
func (v *chunkValidator) add(chunk []byte, isLast bool) error {
	v.pending = append(v.pending, chunk...)
	size, nextOffset, err := validateBatches(v.pending, v.nextOffset)
	v.validBytes += int64(size)
	v.nextOffset = nextOffset
	v.pending = v.pending[size:]

	if !isLast && isTruncatedBatch(err) {
		return nil
	}
	return err
}
