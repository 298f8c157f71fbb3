package recovery

import (
	"fmt"
	"iter"
	"math"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// A recovered log can be older than the topic data on the brokers, so its counters can be
// lower than values that are already in use. Kafka does not detect this (observed on 3.9.2
// and 4.3.1):
//
//   - A new producer gets an ID that a partition already knows. The broker mistakes the
//     producer's first batch for a duplicate, acknowledges it, and does not write it.
//   - A follower whose log has a later leader epoch than the metadata never catches up.
//
// Partition epochs order the states of a partition, so they must not go back either.
//
// The margins are far more than a cluster uses between two backups, and they leave room
// for about 2,000 recoveries.
const (
	producerIDMargin = 1_000_000_000_000
	epochMargin      = 1_000_000
)

// Advance describes how a recovered log moves producer IDs, leader epochs and partition
// epochs past the values that the cluster may have used after the end of the source log.
// The zero value means that nothing is advanced.
type Advance struct {
	// NextProducerID is the first producer ID that the recovered cluster assigns.
	NextProducerID int64 `json:"nextProducerId"`
	// EpochMargin is added to the leader epoch and the partition epoch of each partition.
	EpochMargin int64 `json:"epochMargin"`
	// Partitions counts the partitions whose epochs are advanced.
	Partitions int `json:"partitionCount"`
	// Limited counts the values that are too close to their maximum for the full margin.
	Limited int `json:"limitedCount"`
}

// String describes the advance in one line.
func (a Advance) String() string {
	return fmt.Sprintf("advanced to avoid reusing old values: producer IDs continue at %d; the leader and partition "+
		"epochs of %s increase by %d",
		a.NextProducerID, text.Count(a.Partitions, "partition"), a.EpochMargin)
}

// Warnings returns the risks that remain after the advance.
func (a Advance) Warnings() []string {
	if a.Limited == 0 {
		return nil
	}
	return []string{fmt.Sprintf("The usual increase would overflow %s (producer IDs, leader epochs or partition "+
		"epochs). These counters advance by half of their remaining range instead, so they might still be lower "+
		"than the values on the brokers' disks.",
		text.Count(a.Limited, "counter"))}
}

// planAdvance decides how far to advance the counters of state, which is the end of a log
// in Raft epoch lastEpoch that continues in newEpoch.
func planAdvance(state *image.Image, reconciled *reconcile.Result, lastEpoch, newEpoch int32) Advance {
	// A controller writes the bootstrap records only to a log without metadata records,
	// so such a log must stay empty.
	if isUninitialized(state) && state.ProducerIDs == nil {
		return Advance{}
	}

	// Each recovery moves the Raft epoch to another multiple of EpochStep. The log may be
	// older than earlier recoveries, whose advanced values are in use too, so add one
	// margin for every multiple that lies between the two epochs.
	recoveries := int64(newEpoch/EpochStep - lastEpoch/EpochStep)
	advance := Advance{EpochMargin: recoveries * epochMargin}

	currentID := nextProducerID(state)
	idMargin := recoveries * producerIDMargin
	advance.NextProducerID = addMargin(currentID, idMargin, math.MaxInt64)
	if advance.NextProducerID-currentID < idMargin {
		advance.Limited++
	}

	advance.Partitions = reconciled.PartitionCount
	isLimited := func(epoch int32) bool {
		return int64(advanceEpoch(epoch, advance.EpochMargin))-int64(epoch) < advance.EpochMargin
	}
	for part := range reconciled.Partitions() {
		for _, epoch := range [...]int32{part.LeaderEpoch, part.Epoch} {
			if isLimited(epoch) {
				advance.Limited++
			}
		}
	}
	return advance
}

// skipProducerID makes sure that the advance leads past used, an ID that is on a broker's
// disk, and past all other IDs that the same recovery can have assigned.
func (a *Advance) skipProducerID(used int64) {
	// Only the multiple of the margin counts, so an ID from before the first recovery has no effect.
	rangeStart := used - used%producerIDMargin
	if rangeStart > 0 && *a != (Advance{}) {
		a.NextProducerID = max(a.NextProducerID, addMargin(rangeStart, producerIDMargin, math.MaxInt64))
	}
}

// nextProducerID returns the first producer ID that state has not assigned. It is 0
// before the first ProducerIdsRecord.
func nextProducerID(state *image.Image) int64 {
	if state.ProducerIDs == nil {
		return 0
	}
	return max(*state.ProducerIDs, 0)
}

// addMargin returns value plus margin, but uses at most half of the range that remains
// below limit, because Kafka must still be able to increment the result.
func addMargin(value, margin, limit int64) int64 {
	return value + min(margin, (limit-value)/2)
}

// advanceEpoch adds margin to a leader epoch or partition epoch, without overflowing.
func advanceEpoch(epoch int32, margin int64) int32 {
	//nolint:gosec // addMargin stays within the limit
	return int32(addMargin(int64(epoch), margin, math.MaxInt32))
}

// records yields the framed metadata records that advance the producer IDs of state, and
// that replace each partition with its new state and advanced epochs. Each record is valid until
// the next one is yielded. The boolean is false for a partition that stays the same.
func (a Advance) records(state *image.Image, partitions iter.Seq[reconcile.Partition]) iter.Seq2[[]byte, bool] {
	return func(yield func([]byte, bool) bool) {
		// A controller fails on a ProducerIdsRecord that does not increase the next ID.
		if a.NextProducerID > nextProducerID(state) {
			if !yield(encodeProducerIDs(a.NextProducerID), true) {
				return
			}
		}

		record := new(metadata.PartitionRecord) // reused, because it escapes to the heap
		var framed []byte
		for part := range partitions {
			// The epochs of a changed partition must increase even if there is no margin.
			margin := a.EpochMargin
			if part.Changed {
				margin = max(margin, 1)
			}

			// A PartitionChangeRecord cannot be used, because it only increments epochs by one.
			var version int16
			*record, version = part.Record(part.TopicID)
			record.LeaderEpoch = advanceEpoch(part.LeaderEpoch, margin)
			record.PartitionEpoch = advanceEpoch(part.Epoch, margin)
			keepsEpochs := record.LeaderEpoch == part.LeaderEpoch && record.PartitionEpoch == part.Epoch
			framed = metadata.AppendFramed(framed[:0], record, version)
			if !yield(framed, part.Changed || !keepsEpochs) {
				return
			}
		}
	}
}

// encodeProducerIDs returns the framed record that makes next the first unassigned
// producer ID.
func encodeProducerIDs(next int64) []byte {
	// Broker -1 is what Kafka writes in snapshots.
	record := &metadata.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: next}
	return metadata.AppendFramed(nil, record, 0)
}
