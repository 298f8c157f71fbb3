package remote

import (
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file downloads the snapshots and log segments of a View.

// maxAttempts limits how often a download starts over.
const maxAttempts = 3

// fillFunc appends the data that is available to f, and reports whether f is complete.
type fillFunc func(f *remoteFile) (complete bool, err error)

// unknown is the value of a size or an offset that only the first response reveals.
const unknown = -1

// remoteFile holds the part of a snapshot or segment that has been fetched so far.
type remoteFile struct {
	*source.Spool

	view       *View
	fill       fillFunc
	complete   bool // whether there is nothing left to fetch
	generation int  // View.generation at the last successful fill
}

// grow fetches new data, at most once per directory listing, and returns the file's size.
func (f *remoteFile) grow() (size int64, err error) {
	if f.complete || f.generation == f.view.generation {
		return f.Size(), nil
	}
	f.complete, err = f.fill(f)
	if err == nil {
		f.generation = f.view.generation
	}
	return f.Size(), err
}

// append adds data to the end of the file.
func (f *remoteFile) append(data []byte) error {
	_, err := f.Write(data)
	if storage, ok := errors.AsType[*source.SpoolError](err); ok {
		return fault.New(fault.Failure, storage.Hint(), "cannot fetch the metadata log from %s: %w", f.view.Name, err)
	}
	return err
}

// fetchSnapshot fills f with the snapshot that ends at id.
func (f *remoteFile) fetchSnapshot(id logPosition) (complete bool, err error) {
	name := metalog.SnapshotName(id.offset, id.epoch)
	for range maxAttempts {
		err := f.copySnapshot(id)
		if err == nil {
			return true, nil
		}
		if !errors.Is(err, errNotServed) {
			return false, err
		}

		// If the snapshot still exists, the leader may have changed. The new leader's file
		// can have different content under the same name, so the download starts over.
		// A fetch from offset 0 returns the ID of the newest snapshot.
		resp, err := f.view.leader.fetch(logPosition{}, smallFetchBytes)
		if err != nil {
			return false, err
		}
		if resp.SnapshotID.EndOffset != id.offset || resp.SnapshotID.Epoch != id.epoch {
			return false, f.view.noteDeleted(name)
		}
	}
	return false, fault.New(fault.Failure,
		"check the leader's server log, or pass the log directory of any controller instead of an address",
		"%s did not send snapshot %s", f.view.Name, name)
}

// copySnapshot downloads a snapshot in chunks, and validates the batches as they arrive. It
// returns errNotServed if the leader changes meanwhile.
func (f *remoteFile) copySnapshot(id logPosition) error {
	if err := f.Reset(); err != nil {
		return err
	}

	leader := &f.view.leader
	var (
		totalSize  int64  = unknown
		epoch      int32  // of the leader that sent the first chunk
		nextOffset int64  // of the next batch to validate
		pending    []byte // the start of an incomplete batch
	)
	for f.Size() != totalSize {
		start := f.Size()
		chunk, err := leader.fetchSnapshotChunk(id, start)
		if err != nil {
			return err
		}
		if totalSize == unknown {
			totalSize = chunk.Size
			epoch = leader.epoch
		}
		if leader.epoch != epoch {
			return errNotServed
		}

		end := start + int64(len(chunk.Bytes))
		hasValidSize := chunk.Size == totalSize && totalSize <= math.MaxInt32
		hasValidRange := chunk.Position == start && start < end && end <= totalSize
		if !hasValidSize || !hasValidRange {
			return fault.New(fault.Failure, "",
				"the quorum leader %s sent an invalid snapshot chunk (bytes %d to %d of %d)",
				leader.server, chunk.Position, end, chunk.Size)
		}

		pending = append(pending, chunk.Bytes...)
		validSize, validEnd, err := validateBatches(pending, nextOffset)
		pending = pending[validSize:]
		nextOffset = validEnd
		continuesInNextChunk := end < totalSize && isTruncatedBatch(err)
		if err != nil && !continuesInNextChunk {
			where := metalog.SnapshotName(id.offset, id.epoch) + " at position"
			return leader.corruptionError(where, end-int64(len(pending)), err)
		}
		if err := f.append(chunk.Bytes); err != nil {
			return err
		}
	}
	return nil
}

// logRange is a range of the log that remains to be fetched.
type logRange struct {
	next        logPosition
	end         int64 // exclusive
	uncommitted bool  // whether to include records after the high watermark
}

// fill is the fillFunc of a segment. It fetches the committed records of the range.
func (r *logRange) fill(f *remoteFile) (complete bool, err error) {
	// The first response fixes the target, so that a busy leader cannot prolong the loop.
	target := int64(unknown)
	for target == unknown || r.next.offset < target {
		resp, err := r.fetch(f.view, largeFetchBytes)
		if err != nil {
			return false, err
		}
		if target == unknown {
			target = min(resp.HighWatermark, r.end)
		}

		data := r.consume(resp)
		if len(data) == 0 && r.next.offset < target {
			return false, noRecordsError(f.view.Name, r.next.offset)
		}
		if err := f.append(data); err != nil {
			return false, err
		}
	}

	f.view.deletions = 0 // A successful download ends the series of failures.
	return r.next.offset >= r.end, nil
}

// fetch requests approximately maxBytes from the start of the range.
func (r *logRange) fetch(v *View, maxBytes int32) (*kmsg.FetchResponseTopicPartition, error) {
	resp, err := v.leader.fetch(r.next, maxBytes)
	switch {
	case err != nil:
		return nil, err
	case resp.SnapshotID.EndOffset >= 0:
		// The leader refers to a snapshot if it no longer has the records.
		return nil, v.noteDeleted(fmt.Sprintf("the metadata records from offset %d", r.next.offset))
	case resp.DivergingEpoch.EndOffset >= 0 && !r.uncommitted:
		// The leader's log differs from the records that were already fetched.
		return nil, fault.New(fault.Failure,
			"run the command again; 'kraftctl inspect compare' shows which metadata records each controller "+
				"has on disk",
			"%s: the metadata log now ends at offset %d but was committed up to offset %d; either the cluster "+
				"lost records or this is a different cluster",
			v.Name, resp.DivergingEpoch.EndOffset, r.next.offset)
	}
	return resp, nil
}

// consume returns the batches of resp that belong to the range, and advances the range.
func (r *logRange) consume(resp *kmsg.FetchResponseTopicPartition) []byte {
	size := 0
	for batch := range batches(resp.RecordBatches) {
		isCommitted := batch.NextOffset() <= resp.HighWatermark
		isWanted := isCommitted || r.uncommitted
		if batch.BaseOffset >= r.end || !isWanted {
			break
		}
		size += batch.Size()
		r.next = logPosition{offset: batch.NextOffset(), epoch: batch.LeaderEpoch}
	}
	return resp.RecordBatches[:size]
}

func noRecordsError(server string, offset int64) error {
	return fault.New(fault.Failure, "run the command again", "%s returned no metadata records from offset %d",
		server, offset)
}
