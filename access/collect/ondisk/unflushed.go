package ondisk

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ValidateUnflushed corrects the end of each selected replica to where it will be after
// Kafka's log recovery. The broker must be stopped. Nothing is read if it was shut down cleanly.
//
// [ReadDirectory] reads only the end of each log. After an unclean shutdown, however, Kafka
// validates the segment that contains the recovery point and all later segments, and truncates
// the log at the first invalid batch (LogLoader.recoverLog). This function reads the same
// segments, one batch at a time, so it can take as long as the broker's own log recovery.
func ValidateUnflushed(d *facts.Directory, disk fsx.FS, isSelected func(*facts.Replica) bool) {
	validateUnflushed(d, disk, isSelected)
}

// transactionStates maps a producer ID to whether the producer has an open transaction in a replica.
type transactionStates map[int64]bool

// validateUnflushed implements [ValidateUnflushed]. It returns the transactions in the segments
// that it has read, by the name of the replica.
func validateUnflushed(
	d *facts.Directory,
	disk fsx.FS,
	isSelected func(*facts.Replica) bool,
) map[string]transactionStates {
	if d.CleanShutdown || !d.Contents.Known() {
		return nil
	}

	byReplica := map[string]transactionStates{}
	reader := contentsReader{files: fsx.Dir(disk, d.Path), dir: d, contents: *d.Contents.Value}
	d.Contents = facts.Gather(func() (*facts.Contents, error) {
		replicas := slices.Collect(reader.contents.Replicas.All())
		for i := range replicas {
			replica := &replicas[i]
			if !isSelected(replica) {
				continue
			}
			transactions := transactionStates{}
			if err := reader.validateUnflushed(replica, transactions); err != nil {
				return nil, err
			}
			if len(transactions) > 0 {
				byReplica[replica.Name] = transactions
			}
		}
		reader.contents.Replicas = facts.NewReplicaList(replicas...)
		return &reader.contents, nil
	})
	return byReplica
}

// validateUnflushed validates the segments of one replica from its recovery point on.
func (r *contentsReader) validateUnflushed(replica *facts.Replica, transactions transactionStates) error {
	entries, err := fs.ReadDir(r.files, replica.Name)
	if err != nil {
		return r.handleReadError(replica.Name, err)
	}

	segments, _ := listSegments(entries) // ReadDirectory has reported the misnamed files

	for i, segment := range segments {
		// A segment ends where the next one begins. Without a checkpoint, the recovery point is 0.
		isFlushed := i+1 < len(segments) && segments[i+1].Offset <= replica.RecoveryPoint
		if isFlushed {
			continue
		}

		name := path.Join(replica.Name, segment.Base)
		last, isTruncated, err := r.findLastValidBatch(name, transactions)
		if err != nil {
			return r.handleReadError(name, err)
		}
		if isTruncated {
			return r.truncateReplica(replica, segments[:i], segment, last)
		}
	}
	return nil
}

// findLastValidBatch returns the end of the last batch that Kafka's log recovery keeps in a
// segment, or nil if it keeps none. isTruncated is true if invalid data follows. It also
// notes the producer IDs and transactions of the batches, which no producer snapshot may cover yet.
func (r *contentsReader) findLastValidBatch(
	name string, transactions transactionStates,
) (last *metalog.OffsetAndEpoch, isTruncated bool, err error) {
	segment, err := metalog.OpenTopicSegment(r.files, name, name)
	if err != nil {
		return nil, false, err
	}
	defer segment.Close()

	var end metalog.OffsetAndEpoch // declared outside the loop to avoid an allocation per batch
	for batch, err := range segment.Batches(0) {
		damage, isDamage := errors.AsType[*metalog.Damage](err)
		if err != nil && !isDamage {
			return nil, false, err
		}
		if isDamage && damage.Truncates() && !isLegacyMessage(segment, damage.Position) {
			return last, true, nil
		}

		// Kafka continues after any other damage, which may come without a batch.
		if batch.Data != nil {
			end = metalog.OffsetAndEpoch{Offset: batch.NextOffset(), Epoch: batch.LeaderEpoch}
			last = &end
			r.contents.HighestProducerID = max(r.contents.HighestProducerID, batch.ProducerID)
			if batch.Transactional() {
				transactions[batch.ProducerID] = !batch.Control()
			}
		}
	}
	return last, false, nil
}

// isLegacyMessage reports whether a valid message of format v0 or v1 starts at a position.
// Package metalog reports such messages as damage, but Kafka keeps them in a topic's log.
func isLegacyMessage(segment io.ReaderAt, position int64) bool {
	// The offset, size and CRC precede the magic byte. The size includes the CRC.
	const (
		sizeAt  = 8
		crcAt   = 12
		magicAt = 16

		maxLegacyMagic = 1
	)

	var header [magicAt + 1]byte
	if _, err := segment.ReadAt(header[:], position); err != nil || header[magicAt] > maxLegacyMagic {
		return false
	}
	size := int64(binary.BigEndian.Uint32(header[sizeAt:])) - crc32.Size
	if size <= 0 {
		return false
	}

	sum := crc32.NewIEEE()
	_, err := io.CopyN(sum, io.NewSectionReader(segment, position+magicAt, size), size)
	return err == nil && sum.Sum32() == binary.BigEndian.Uint32(header[crcAt:])
}

// truncateReplica updates a replica whose log will end in the segment damaged. last is the
// last valid batch of that segment, or nil, and earlier are the segments before it.
func (r *contentsReader) truncateReplica(
	replica *facts.Replica, earlier []metalog.Name, damaged metalog.Name, last *metalog.OffsetAndEpoch,
) error {
	// The broker has seen this epoch, so a recovery must still advance beyond it.
	replica.LatestEpoch = max(replica.LatestEpoch, replica.LastBatchEpoch)

	replica.HasTornTail = true
	replica.TrailingGap = 0
	if last != nil {
		replica.LastBatchEpoch = last.Epoch
		replica.EndOffset = last.Offset
	} else {
		// No batch of the damaged segment survives, so the last batch is in an earlier one.
		replica.HasRecords = false
		replica.LastBatchEpoch = 0
		if err := r.readEnd(replica, earlier); err != nil {
			return err
		}

		// The damaged segment becomes an empty active segment.
		if replica.HasRecords {
			replica.TrailingGap += max(0, damaged.Offset-replica.EndOffset)
		}
		replica.EndOffset = damaged.Offset
	}

	// Epochs that begin in the truncated part no longer exist.
	replica.Epochs = slices.DeleteFunc(replica.Epochs, func(epoch metalog.EpochStart) bool {
		return epoch.Offset >= replica.EndOffset
	})
	return nil
}
