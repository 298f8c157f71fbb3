// This file protects the older records of a partition from a replica whose first segments were
// deleted by hand, as on a full disk.
//
// Such a replica stays in sync, because a follower never fetches what precedes its own end. When
// it becomes the leader, the followers adopt its log start offset and delete their older segments
// (observed on 3.9.2 and 4.3.1). Removing it from the ISR only postpones that, so the recovery
// also moves the replica aside, and its broker fetches the whole partition again.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Refetch lists the replicas that a stopped broker must copy from their leaders again.
type Refetch struct {
	BrokerID int32    `json:"nodeId"`
	Replicas []string `json:"topicPartitions"` // the names of the directories
}

// Refetches are sorted by broker ID.
type Refetches []Refetch

// Of returns the sorted names of the replicas that a broker must copy again.
func (r Refetches) Of(brokerID int32) []string {
	refetch, _ := sliceutil.Find(r, func(refetch Refetch) bool { return refetch.BrokerID == brokerID })
	return refetch.Replicas
}

// refetchList collects the replicas to refetch, by broker ID.
type refetchList map[int32][]string

func (l refetchList) add(ev *partitionEvidence) {
	for i := range ev.replicas {
		if replica := &ev.replicas[i]; replica.mustRefetch {
			l[replica.brokerID] = append(l[replica.brokerID], replica.name())
		}
	}
}

func (l refetchList) sorted() Refetches {
	var refetches Refetches
	for _, id := range sliceutil.SortedKeys(l) {
		refetches = append(refetches, Refetch{BrokerID: id, Replicas: slices.Sorted(slices.Values(l[id]))})
	}
	return refetches
}

// LogStartOffset returns the first offset that consumers can read from a replica, if the disk
// shows it.
func LogStartOffset(replica *facts.Replica, isTiered bool) (offset int64, isKnown bool) {
	// Without leader epochs, only a log that has no local or remote records shows its start.
	if len(replica.Epochs) == 0 {
		return replica.EndOffset, !replica.HasRecords && !isTiered
	}

	// Whenever the log start offset moves, Kafka moves the first entry of
	// leader-epoch-checkpoint with it (LeaderEpochFileCache.truncateFromStartAsyncFlush). For a
	// tiered partition, that offset precedes the local segments.
	firstEpochStart := replica.Epochs[0].Offset
	if isTiered {
		return firstEpochStart, true
	}
	return max(firstEpochStart, replica.FirstSegmentOffset), true
}

// logStart is what a replica shows about the beginning of its log, unless the topic is tiered.
type logStart struct {
	firstSegment int64 // the base offset of the first segment
	offset       int64 // the log start offset, or firstSegment if that is unknown

	// hasDeletedSegments is true if leader-epoch-checkpoint begins before the first segment. Kafka
	// removes that trace when it loads the log.
	hasDeletedSegments bool
	// isRetained is true if retention cannot have deleted the replica's oldest record anywhere.
	isRetained bool
}

// newLogStart describes the start of a replica in dir.
func newLogStart(replica *facts.Replica, dir *examinedDirectory, in *Input) logStart {
	start := logStart{firstSegment: replica.FirstSegmentOffset, offset: replica.FirstSegmentOffset}
	offset, isKnown := LogStartOffset(replica, false)
	if !isKnown {
		return start
	}
	start.offset = offset

	// A running broker may be deleting a segment itself while its directory is read.
	if !dir.isRunning && len(replica.Epochs) > 0 {
		start.hasDeletedSegments = replica.Epochs[0].Offset < replica.FirstSegmentOffset
		start.isRetained = in.RetainsAllRecords != nil && in.RetainsAllRecords(dir.brokerID, replica)
	}
	return start
}

// lacksRecordsOf reports whether other has older records that Kafka itself has not deleted from replica.
func (ev *partitionEvidence) lacksRecordsOf(replica, other *foundReplica) bool {
	if !replica.mayLackRecordsOf(other) {
		return false
	}
	if replica.start.hasDeletedSegments {
		return true
	}

	// A replica that is out of sync misses the deletions that clients request.
	return slices.Contains(ev.old.InSync(), other.brokerID)
}

// mayLackRecordsOf is the part of [partitionEvidence.lacksRecordsOf] that the disks alone decide.
func (r *foundReplica) mayLackRecordsOf(other *foundReplica) bool {
	hasOlderRecords := other.hasRecords && other.start.offset < min(r.start.firstSegment, other.end.EndOffset)
	if !hasOlderRecords {
		return false
	}
	if r.isRunning {
		return false // the replica of a running broker cannot be moved aside
	}
	if r.start.hasDeletedSegments {
		return true // if Kafka had deleted them, it would have trimmed leader-epoch-checkpoint too
	}

	// The starts of healthy replicas differ too, because each broker applies the retention to its own
	// segments.
	return other.start.isRetained
}

// forgetHarmlessStarts sets the start offsets of a partition's replicas to 0, unless one replica may
// lack the records of another. The offsets have no other use, and would double the size of the index.
func forgetHarmlessStarts(replicas []foundReplica) {
	for i := range replicas {
		for j := range replicas {
			if replicas[i].mayLackRecordsOf(&replicas[j]) {
				return
			}
		}
	}
	for i := range replicas {
		replicas[i].start.offset, replicas[i].start.firstSegment = 0, 0
	}
}

// hasCommittedRecords reports whether a replica reaches the last record that is known to be committed.
func (ev *partitionEvidence) hasCommittedRecords(replica *foundReplica) bool {
	if replica.end == ev.bestReplica().end {
		return true
	}

	if ev.divergence != notDiverged {
		return false // the same offsets may hold other records
	}
	if ev.committedOffset <= 0 {
		return false // without a checkpoint, the high watermark is 0
	}
	return replica.end.EndOffset >= ev.committedOffset
}

// demoteIncompleteReplicas marks the replicas that lack older records, and ranks them last, provided
// that a replica with those records can lead instead. The replica of that kind that starts first is
// never marked, so a best replica remains.
func (ev *partitionEvidence) demoteIncompleteReplicas() {
	hasDemoted := false
	for i := range ev.replicas {
		for j := range ev.replicas {
			replica, other := &ev.replicas[i], &ev.replicas[j]
			if !ev.lacksRecordsOf(replica, other) {
				continue
			}
			if !ev.hasCommittedRecords(other) {
				continue // as the leader, it would lose newer records
			}
			if ev.mayBeTiered[ev.id.TopicID] {
				continue // the older records may be in remote storage
			}
			replica.mustRefetch = true
			hasDemoted = true
		}
	}
	if !hasDemoted {
		return
	}

	formerEnd := ev.bestReplica().end
	isDemoted := func(replica foundReplica) bool { return replica.mustRefetch }
	ev.replicas = append(sliceutil.Reject(ev.replicas, isDemoted), sliceutil.Filter(ev.replicas, isDemoted)...)

	// The checkpointed high watermark is a few seconds old, so the last records may be committed too.
	if ev.bestReplica().end != formerEnd {
		ev.divergence = max(ev.divergence, diverged)
	}
}

// lacksOlderSegments reports whether every best replica has lost older records.
func (ev *partitionEvidence) lacksOlderSegments() bool {
	for i := range ev.replicas {
		if replica := &ev.replicas[i]; ev.isBest(replica.brokerID) && !ev.hasLostOlderRecords(replica) {
			return false
		}
	}
	return len(ev.replicas) > 0 && !ev.mayBeTiered[ev.id.TopicID]
}

// hasLostOlderRecords reports whether a replica or any other shows that its first segments are missing.
func (ev *partitionEvidence) hasLostOlderRecords(replica *foundReplica) bool {
	for i := range ev.replicas {
		if ev.lacksRecordsOf(replica, &ev.replicas[i]) {
			return true
		}
	}
	return replica.start.hasDeletedSegments
}
