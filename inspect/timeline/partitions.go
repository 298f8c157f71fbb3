package timeline

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file derives the events for changes of partitions. These records make up most of a
// busy log, so descriptions are built only for events that will be shown.

// fold adds a partition to the open event for key, or starts a new event. In the event's
// description, the partitions replace the first %s of key.format, and detail replaces the
// second. nodes are the brokers that the change affects.
func (o *observer) fold(topic *image.Topic, partitionID int32, key foldKey, detail string, nodes []int32) {
	if !o.wants(key.kind) {
		return
	}

	s := o.subjectFor(key)
	if s.event == nil || !s.event.accepts(o.step.Timestamp, o.step.Epoch) {
		s.event = o.startEvent(o.allocateEvent(), key.kind)
		s.event.subject = s
		s.event.isOpen = true
		s.event.foldWindow = o.opts.Fold.Milliseconds()
	}
	s.event.addPartition(o.step, partitionChange{topic: topic.Name, partition: partitionID, detail: detail}, nodes)
}

// observePartitionChange applies the current record, and reports how it changed the
// partition that r identifies.
func (o *observer) observePartitionChange(r *metadata.PartitionChangeRecord) {
	if !o.isSelected && !o.tracksHealth {
		o.apply()
		return
	}

	topic := o.state().Topics.ByID(r.TopicId)
	before, ok := topic.Partition(r.PartitionId)
	o.apply()
	if !ok {
		return
	}
	after, _ := topic.Partition(r.PartitionId) // a change never removes the partition

	if o.tracksHealth {
		o.health.remove(&before)
		o.health.add(&after)
		o.sampleHealth()
	}
	if !o.isSelected {
		return
	}

	o.reportISRChange(topic, &before, &after)
	if before.Leader != after.Leader {
		o.reportLeaderChange(topic, &before, &after)
	}

	// A PartitionChangeRecord has nil for the fields that it leaves unchanged.
	changesReplicas := r.Replicas != nil || r.AddingReplicas != nil || r.RemovingReplicas != nil
	if changesReplicas || r.Directories != nil {
		o.reportReassignment(topic, &before, &after)
		o.reportDirectoryMoves(topic, &before, &after)
	}
}

// reportISRChange reports the brokers that left or joined the in-sync replicas (ISR).
func (o *observer) reportISRChange(topic *image.Topic, before, after *image.Partition) {
	o.scratchIDs = appendWithout(o.scratchIDs[:0], before.ISR, after.ISR)
	if left := o.scratchIDs; len(left) > 0 {
		key := foldKey{kind: ISRShrunk, format: brokerNames(left) + " left the ISR of %s%s"}
		o.fold(topic, after.ID, key, "", left)
	}

	o.scratchIDs = appendWithout(o.scratchIDs[:0], after.ISR, before.ISR)
	if joined := o.scratchIDs; len(joined) > 0 && o.wants(ISRExpanded) {
		key := foldKey{kind: ISRExpanded, format: brokerNames(joined) + " joined the ISR of %s%s"}
		o.fold(topic, after.ID, key, "", joined)
	}
}

// reportLeaderChange reports a clean or unclean election, or the loss of the leader.
func (o *observer) reportLeaderChange(topic *image.Topic, before, after *image.Partition) {
	nodes := []int32{before.Leader, after.Leader}
	if after.Offline() {
		previous := brokerNames(nodes[:1]) // before.Leader
		key := foldKey{
			kind:   PartitionOffline,
			format: "%s went offline (no leader; previous leader: %s)",
			group:  previous,
		}
		o.fold(topic, after.ID, key, previous, nodes)
		return
	}

	isUnclean := isUncleanElection(before, after)
	if !isUnclean && !o.wants(LeaderMoved) {
		return
	}

	to := "to broker " + strconv.Itoa(int(after.Leader))
	from := "from none"
	if !before.Offline() {
		from = "from broker " + strconv.Itoa(int(before.Leader))
	}
	if isUnclean {
		format := "UNCLEAN election: the leader of %s changed " + from + " %s, " +
			describeUncleanLeader(before, after.Leader) + "; topic records may be lost"
		o.fold(topic, after.ID, foldKey{kind: LeaderUnclean, format: format}, to, nodes)
		return
	}
	key := foldKey{kind: LeaderMoved, format: "the leader of %s changed " + from + " %s"}
	o.fold(topic, after.ID, key, to, nodes)
}

// describeUncleanLeader explains why the new leader of a partition may lack records.
func describeUncleanLeader(before *image.Partition, leader int32) string {
	if slices.Contains(before.LastKnownELR, leader) {
		return "the last known leader, which had shut down uncleanly"
	}
	return "which was not an in-sync replica"
}

// isUncleanElection reports whether the new leader may lack committed records: Kafka marked
// it as recovering, or it was in neither the ISR nor the eligible leader replicas (ELR).
func isUncleanElection(before, after *image.Partition) bool {
	if after.Recovery == image.Recovering && before.Recovery != image.Recovering {
		return true
	}
	return !slices.Contains(before.ISR, after.Leader) && !slices.Contains(before.ELR, after.Leader)
}

// reportReassignment reports a reassignment that starts, completes or is canceled.
func (o *observer) reportReassignment(topic *image.Topic, before, after *image.Partition) {
	hasSameTarget := slices.Equal(before.Adding, after.Adding) && slices.Equal(before.Removing, after.Removing)
	switch {
	case after.Reassigning() && !hasSameTarget:
		// During a reassignment, Replicas contains both the old and the new replicas.
		from := text.IDList(without(after.Replicas, after.Adding))
		to := text.IDList(without(after.Replicas, after.Removing))
		key := foldKey{kind: ReassignmentBegun, format: "reassignment of %s started %s"}
		o.fold(topic, after.ID, key, "from replicas "+from+" to "+to, slices.Concat(after.Adding, after.Removing))

	case before.Reassigning() && !after.Reassigning():
		lacksNewReplica := len(without(before.Adding, after.Replicas)) > 0
		keepsOldReplica := len(without(before.Removing, after.Replicas)) < len(before.Removing)
		key := foldKey{kind: ReassignmentEnded, format: "reassignment of %s completed %s"}
		if lacksNewReplica || keepsOldReplica {
			key = foldKey{kind: ReassignmentCancelled, format: "reassignment of %s was canceled %s"}
		}
		detail := "with replicas " + text.IDList(after.Replicas)
		o.fold(topic, after.ID, key, detail, slices.Concat(before.Adding, before.Removing))

	case !before.Reassigning() && !slices.Equal(before.Replicas, after.Replicas):
		// The reassignment started and completed in a single record.
		key := foldKey{kind: ReassignmentEnded, format: "the replicas of %s changed %s"}
		detail := "from " + text.IDList(before.Replicas) + " to " + text.IDList(after.Replicas)
		o.fold(topic, after.ID, key, detail, without(after.Replicas, before.Replicas))
	}
}

// reportDirectoryMoves reports replicas that moved between the log directories of a broker.
func (o *observer) reportDirectoryMoves(topic *image.Topic, before, after *image.Partition) {
	// Directories is parallel to Replicas, so entries are comparable only if Replicas is unchanged.
	if !slices.Equal(before.Replicas, after.Replicas) {
		return
	}

	for i := range min(len(before.Directories), len(after.Directories)) {
		from := before.Directories[i]
		to := after.Directories[i]
		// A reserved ID is a placeholder, not a directory.
		if from == to || from.ReservedDirectory() || to.ReservedDirectory() {
			continue
		}
		key := foldKey{kind: ReplicaMoved, format: fmt.Sprintf("broker %d moved %%s %%s", after.Replicas[i])}
		o.fold(topic, after.ID, key, "to log directory "+to.String(), after.Replicas[i:i+1])
	}
}

// brokerNames returns "broker 1" or "brokers 1 and 2". The case of one broker avoids fmt,
// because it can occur in millions of records.
func brokerNames(ids []int32) string {
	if len(ids) == 1 {
		return "broker " + strconv.Itoa(int(ids[0]))
	}
	return text.Nodes("broker", ids)
}

// without returns the elements of a that are not in b.
func without[T comparable](a, b []T) []T { return appendWithout(nil, a, b) }

// appendWithout appends the elements of a that are not in b to list.
func appendWithout[T comparable](list, a, b []T) []T {
	for _, element := range a {
		if !slices.Contains(b, element) {
			list = append(list, element)
		}
	}
	return list
}
