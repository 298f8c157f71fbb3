package kafka

import (
	"errors"
	"math"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxAttempts limits how often a download starts over, either because the leader has changed
// or because it has deleted the file.
const maxAttempts = 3

// fillFunc appends the data that is available to f, and reports whether f is complete.
type fillFunc func(f *remoteFile) (complete bool, err error)

// download is a snapshot or log segment. It is fetched on demand, and its Spool holds the part
// that has been fetched so far.
type download struct {
	*inputfs.Spool

	mu       sync.Mutex // held while a view calls fill
	fill     fillFunc   // downloads the content
	complete bool       // whether there is nothing left to fetch
}

// append adds data from server to the end of the file.
func (d *download) append(server string, data []byte) error {
	_, err := d.Write(data)
	if storage, ok := errors.AsType[*inputfs.SpoolError](err); ok {
		return fault.New(fault.Failure, storage.Hint(), "cannot fetch the metadata log from %s: %w", server, err)
	}
	return err
}

// remoteFile is a download as one View presents it.
type remoteFile struct {
	*download

	view        *View
	generation  int   // View.generation at the last successful grow
	visibleSize int64 // the size at that time; other views may have appended more
}

// grow fetches new data, at most once per directory listing, and returns the file's size.
func (f *remoteFile) grow() (size int64, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.generation == f.view.generation {
		return f.visibleSize, nil
	}
	if !f.complete {
		if f.complete, err = f.fill(f); err != nil {
			return f.Size(), err
		}
	}
	f.generation = f.view.generation
	f.visibleSize = f.Size()
	return f.visibleSize, nil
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

		// A snapshot that is no longer the newest one counts as deleted. Otherwise, the leader
		// may have changed. The new leader's file can have different content under the same
		// name, so the download starts over.
		resp, err := f.view.leader.fetchFromStart()
		if err != nil {
			return false, err
		}
		if snapshotIDOf(resp) != id {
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

	// All chunks must come from the same leader as the first, and agree with it on the size.
	leader := &f.view.leader
	chunk, err := leader.fetchSnapshotChunk(id, 0, largeFetchBytes)
	if err != nil {
		return err
	}
	totalSize := chunk.Size
	firstEpoch := leader.epoch

	var validator chunkValidator
	for {
		if err := checkChunk(leader.server, chunk, f.Size(), totalSize); err != nil {
			return err
		}
		isLast := f.Size()+int64(len(chunk.Bytes)) == totalSize
		if err := validator.add(chunk.Bytes, isLast); err != nil {
			where := metalog.SnapshotName(id.offset, id.epoch) + " at position"
			return leader.corruptionError(where, validator.validBytes, err)
		}
		if err := f.append(f.view.Name, chunk.Bytes); err != nil {
			return err
		}
		if isLast {
			return nil
		}

		chunk, err = leader.fetchSnapshotChunk(id, f.Size(), largeFetchBytes)
		if err != nil {
			return err
		}
		if leader.epoch != firstEpoch {
			return errNotServed
		}
	}
}

// checkChunk verifies that a chunk from server begins at the byte position start, is not
// empty, and fits into a snapshot of totalSize bytes.
func checkChunk(server string, chunk *kmsg.FetchSnapshotResponseTopicPartition, start, totalSize int64) error {
	end := start + int64(len(chunk.Bytes))
	hasValidSize := chunk.Size == totalSize && totalSize <= math.MaxInt32
	hasValidRange := chunk.Position == start && start < end && end <= totalSize
	if !hasValidSize || !hasValidRange {
		return fault.New(fault.Failure, "",
			"the quorum leader %s sent an invalid snapshot chunk (bytes %d to %d of %d)",
			server, chunk.Position, end, chunk.Size)
	}
	return nil
}
