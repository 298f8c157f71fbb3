package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// logRange is a range of the leader's metadata log that remains to be fetched. It shrinks
// as records are fetched from either end.
type logRange struct {
	next        logPosition // the start of the range
	end         int64       // the offset that follows the range
	uncommitted bool        // whether to include records after the high watermark
}

// isEmpty reports whether nothing remains to be fetched.
func (r *logRange) isEmpty() bool { return r.next.offset >= r.end }

// fill is the fillFunc of a segment. It appends the committed records of the range to f.
func (r *logRange) fill(f *remoteFile) (complete bool, err error) {
	resp, err := r.fetch(f.view, largeFetchBytes)
	if err != nil {
		return false, err
	}

	// The first response fixes the target, so that a busy leader cannot prolong the loop.
	target := min(resp.HighWatermark, r.end)
	for {
		data := r.consume(resp)
		reachedTarget := r.next.offset >= target
		if len(data) == 0 && !reachedTarget {
			return false, noRecordsError(f.view.Name, r.next.offset)
		}
		if err := f.append(f.view.Name, data); err != nil {
			return false, err
		}
		if reachedTarget {
			break
		}

		resp, err = r.fetch(f.view, largeFetchBytes)
		if err != nil {
			return false, err
		}
	}

	f.view.deletions = 0 // A successful download ends the series of failures.
	return r.isEmpty(), nil
}

// fetch requests approximately maxBytes from the start of the range. It does not advance the
// range; see consume.
func (r *logRange) fetch(v *View, maxBytes int32) (*kmsg.FetchResponseTopicPartition, error) {
	resp, err := v.leader.fetch(r.next, maxBytes)

	// The leader also refers to a snapshot if the epoch is older than that of its oldest snapshot,
	// even if it has the records. The first snapshot of a recovered log can be in such a later epoch.
	isRetained := err == nil && r.next.offset > resp.LogStartOffset
	if isRetained && resp.SnapshotID.EndOffset >= 0 && r.end != noEnd {
		resp, err = v.leader.fetch(atOffset(r.next.offset), maxBytes)
	}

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
	// The leader sends records only in ascending order, so the tail is read forward.
	tail := *r
	tail.skipTo(r.end - count)

	var data []byte
	for !tail.isEmpty() {
		more, err := tail.fetchFirst(v, count)
		if err != nil {
			return nil, err
		}
		data = append(data, more...)
	}

	// The first batch may start before the requested offset.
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

// noRecordsError reports a response without records for an offset that must have some.
func noRecordsError(server string, offset int64) error {
	return fault.New(fault.Failure, "run the command again", "%s returned no metadata records from offset %d",
		server, offset)
}
