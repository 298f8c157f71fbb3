package timeline

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file derives the events for replicas that move between brokers or log directories.
// before and after are a partition's states around the current record. In each format,
// [observer.fold] replaces the first %s with the partitions and the second with the detail.

// The formats of the events that end a reassignment.
const (
	reassignmentCompletedFormat = "reassignment of %s completed %s"
	reassignmentCanceledFormat  = "reassignment of %s was canceled %s"
)

// reportReassignment reports a reassignment that starts, completes or is canceled.
func (o *observer) reportReassignment(topic *image.Topic, before, after *image.Partition) {
	hasSameTarget := slices.Equal(before.Adding, after.Adding) && slices.Equal(before.Removing, after.Removing)
	switch {
	case after.Reassigning() && !hasSameTarget:
		o.reportReassignmentStart(topic, after)
	case before.Reassigning() && !after.Reassigning():
		o.reportReassignmentEnd(topic, before, after)
	case !before.Reassigning() && !slices.Equal(before.Replicas, after.Replicas):
		o.reportImmediateReassignment(topic, before, after)
	}
}

// reportReassignmentStart reports a reassignment that is new or has a new target.
func (o *observer) reportReassignmentStart(topic *image.Topic, after *image.Partition) {
	// During a reassignment, Replicas contains both the old and the new replicas.
	oldReplicas := without(after.Replicas, after.Adding)
	newReplicas := without(after.Replicas, after.Removing)

	key := foldKey{kind: ReassignmentBegun, format: "reassignment of %s started %s"}
	detail := "from replicas " + text.IDList(oldReplicas) + " to " + text.IDList(newReplicas)
	o.fold(topic, after.ID, key, detail, slices.Concat(after.Adding, after.Removing))
}

// reportReassignmentEnd reports a reassignment that has completed or was canceled.
func (o *observer) reportReassignmentEnd(topic *image.Topic, before, after *image.Partition) {
	key := foldKey{kind: ReassignmentEnded, format: reassignmentCompletedFormat}
	if !early.ReachesTarget(before, after) {
		key = foldKey{kind: ReassignmentCancelled, format: reassignmentCanceledFormat}
	}
	detail := "with replicas " + text.IDList(after.Replicas)
	o.fold(topic, after.ID, key, detail, slices.Concat(before.Adding, before.Removing))
}

// reportImmediateReassignment reports a reassignment that started and completed in a single
// record.
func (o *observer) reportImmediateReassignment(topic *image.Topic, before, after *image.Partition) {
	key := foldKey{kind: ReassignmentEnded, format: "the replicas of %s changed %s"}
	detail := "from " + text.IDList(before.Replicas) + " to " + text.IDList(after.Replicas)
	o.fold(topic, after.ID, key, detail, differingBrokers(after.Replicas, before.Replicas))
}

// reportDirectoryMoves reports replicas that moved between the log directories of a broker.
func (o *observer) reportDirectoryMoves(topic *image.Topic, before, after *image.Partition) {
	// Directories is parallel to Replicas, so entries are comparable only if Replicas is unchanged.
	if !slices.Equal(before.Replicas, after.Replicas) {
		return
	}

	// A record that sets only the directories can list more or fewer of them than there are replicas.
	for i := range min(len(before.Directories), len(after.Directories), len(after.Replicas)) {
		from := before.Directories[i]
		to := after.Directories[i]
		if from == to {
			continue
		}
		broker := after.Replicas[i]

		// A reserved ID is a placeholder, not a directory.
		if from.ReservedDirectory() || to.ReservedDirectory() {
			if o.opts.followsPartition() {
				key := changedKey("the log directory of %s on " + brokerName(broker) + " was set %s")
				o.fold(topic, after.ID, key, "to "+to.String(), []int32{broker})
			}
			continue
		}

		key := foldKey{kind: ReplicaMoved, format: brokerName(broker) + " moved %s %s"}
		o.fold(topic, after.ID, key, "to log directory "+to.String(), []int32{broker})

		// Early records may not show which other replicas of an older topic were in sync.
		if o.recent == nil || o.isOlderTopic(topic) {
			continue
		}
		replica := AbandonedReplica{
			Time:      image.Timestamp(o.step.Timestamp),
			Broker:    broker,
			Directory: from,
			TopicID:   topic.ID,
			Partition: after.ID,
		}
		o.recent.abandonments.observeMove(replica, to, before, o.state().Brokers[broker])
	}
}
