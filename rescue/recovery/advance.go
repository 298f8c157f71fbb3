package recovery

import (
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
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
// epochs past the values that the cluster may have used after the end of the copy.
// The zero value means that nothing is advanced.
type Advance struct {
	// NextProducerID is the first producer ID that the recovered cluster assigns.
	NextProducerID int64 `json:"nextProducerId"`
	// EpochMargin is added to the leader epoch and the partition epoch of each partition.
	EpochMargin int64 `json:"epochMargin"`
	Partitions  int   `json:"partitionCount"`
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
func planAdvance(state *image.Image, partitions iter.Seq[reconcile.Partition], lastEpoch, newEpoch int32) Advance {
	// A controller writes the bootstrap records only to a log without metadata records,
	// so such a log must stay empty.
	if len(state.Features) == 0 && len(state.Brokers) == 0 && state.Topics.Len() == 0 && state.ProducerIDs == nil {
		return Advance{}
	}

	// Each recovery moves the Raft epoch to another multiple of epochStep. If this log
	// predates recoveries that other copies have seen, their margins are in use too.
	recoveries := int64(newEpoch/epochStep - lastEpoch/epochStep)
	a := Advance{EpochMargin: recoveries * epochMargin}

	current := nextProducerID(state)
	a.NextProducerID = addMargin(current, recoveries*producerIDMargin, math.MaxInt64)
	if a.NextProducerID-current < recoveries*producerIDMargin {
		a.Limited++
	}

	for part := range partitions {
		a.Partitions++
		for _, epoch := range [...]int32{part.LeaderEpoch, part.Epoch} {
			if int64(a.advanceEpoch(epoch))-int64(epoch) < a.EpochMargin {
				a.Limited++
			}
		}
	}
	return a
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

// advanceEpoch adds the epoch margin to a leader epoch or partition epoch, without
// overflowing.
func (a Advance) advanceEpoch(epoch int32) int32 {
	//nolint:gosec // addMargin stays within the limit
	return int32(addMargin(int64(epoch), a.EpochMargin, math.MaxInt32))
}

// records yields the framed metadata records that advance the producer IDs of state, and that
// replace each partition with its new state and advanced epochs.
func (a Advance) records(state *image.Image, partitions iter.Seq[reconcile.Partition]) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		// A controller fails on a ProducerIdsRecord that does not increase the next ID.
		// Broker -1 is what Kafka writes in snapshots.
		if a.NextProducerID > nextProducerID(state) {
			r := &metadata.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: a.NextProducerID}
			if !yield(metadata.AppendFramed(nil, r, 0)) {
				return
			}
		}

		// Without an advance, a partition's epochs still have to increase when it changes.
		step := a
		step.EpochMargin = max(a.EpochMargin, 1)
		for part := range partitions {
			if a.EpochMargin == 0 && !part.Changed {
				continue
			}
			r, version := partitionRecord(part.TopicID, &part.Partition)
			r.LeaderEpoch = step.advanceEpoch(part.LeaderEpoch)
			r.PartitionEpoch = step.advanceEpoch(part.Epoch)
			changed := part.Changed || r.LeaderEpoch != part.LeaderEpoch || r.PartitionEpoch != part.Epoch
			if changed && !yield(metadata.AppendFramed(nil, r, version)) {
				return
			}
		}
	}
}

// partitionRecord returns the record that replaces the state of a partition with part.
// A PartitionChangeRecord cannot be used, because it only increments epochs by one.
//
// The version is the oldest that holds the state. The cluster has already written the
// fields of that version, so its metadata.version supports them.
func partitionRecord(topic metadata.UUID, part *image.Partition) (r *metadata.PartitionRecord, version int16) {
	r = &metadata.PartitionRecord{
		TopicId:             topic,
		PartitionId:         part.ID,
		Replicas:            part.Replicas,
		Isr:                 part.ISR,
		RemovingReplicas:    part.Removing,
		AddingReplicas:      part.Adding,
		Leader:              part.Leader,
		LeaderRecoveryState: part.Recovery,
		LeaderEpoch:         part.LeaderEpoch,
		PartitionEpoch:      part.Epoch,
	}

	// Kafka rejects a record unless it has no directories or one for each replica. It reads
	// a record without directories as if all of them were zero.
	hasDirectories := slices.ContainsFunc(part.Directories, func(id metadata.UUID) bool {
		return id != metadata.UUID{}
	})
	if hasDirectories && len(part.Directories) == len(part.Replicas) {
		r.Directories = part.Directories
		version = 1
	}
	if len(part.ELR) > 0 {
		r.EligibleLeaderReplicas = part.ELR
		version = 2
	}
	if len(part.LastKnownELR) > 0 {
		r.LastKnownElr = part.LastKnownELR
		version = 2
	}
	return r, version
}
