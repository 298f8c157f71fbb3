package recovery

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// This file finds the traces of earlier recoveries on the brokers' disks. If the source log
// predates such a recovery, as when the same backup is used twice, then adding the usual
// margins to its counters gives the values that the earlier recovery has already used.

const (
	// epochStepsPerRecovery is the most that one recovery advances the Raft epoch, in units
	// of EpochStep.
	epochStepsPerRecovery = 2

	// maxEstimatedEpoch keeps an estimated Raft epoch far from overflowing an int32.
	maxEstimatedEpoch = 1000 * EpochStep
)

// earlierRecoveries is what the brokers' disks show about the recoveries that followed the
// end of a metadata log.
type earlierRecoveries struct {
	// count is an estimate that can be too high. It is too low only if every partition that
	// shows a recovery was deleted, lost or not examined.
	count int32
	// highestProducerID is the highest ID that was found on the disks, or 0.
	highestProducerID int64
}

// findEarlierRecoveries compares the brokers' disks with state, which is the end of a
// metadata log. It is empty if no log has survived.
func findEarlierRecoveries(state *image.Image, inventories []reconcile.Inventory) (earlierRecoveries, error) {
	var earlier earlierRecoveries
	for _, dir := range directoriesOf(inventories) {
		earlier.highestProducerID = max(earlier.highestProducerID, dir.Contents.Value.HighestProducerID)

		loaded, err := dir.Load()
		if err != nil {
			return earlierRecoveries{}, err
		}
		for replica := range loaded.Contents.Value.Replicas.All() {
			earlier.count = max(earlier.count, marginsAhead(state, &replica))
		}
	}

	// A topic that was created after a recovery has low epochs, but its producers have high IDs.
	if earlier.highestProducerID/producerIDMargin > nextProducerID(state)/producerIDMargin {
		earlier.count = max(earlier.count, 1)
	}
	return earlier, nil
}

// marginsAhead returns how many times epochMargin was added to the leader epoch of a replica
// since state. Every recovery adds it at least once.
func marginsAhead(state *image.Image, replica *facts.Replica) int32 {
	onDisk := max(replica.LatestEpoch, replica.LastBatchEpoch) / epochMargin
	if topic := state.Topics.ByID(replica.TopicID); topic != nil {
		if partition, exists := topic.Partition(replica.Partition); exists {
			return onDisk - partition.LeaderEpoch/epochMargin
		}
	}
	return onDisk
}

// latestRaftEpoch returns an upper estimate of the Raft epoch in which the last of the
// recoveries began, given the last epoch of the log that they followed.
func (r earlierRecoveries) latestRaftEpoch(logEpoch int32) int32 {
	estimated := int64(logEpoch) + int64(r.count)*epochStepsPerRecovery*EpochStep
	return max(logEpoch, int32(min(estimated, maxEstimatedEpoch))) //nolint:gosec // the minimum fits
}
