package timeline

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file derives the events for changes of partitions. These records make up most of a
// busy log, so descriptions are built only for events that will be shown.

// fold adds the change of one partition to an event that combines all similar changes. It
// extends the latest event for key if that still accepts records, and starts a new event
// otherwise. nodes are the brokers that the change affects.
//
// In the event's description, the partitions replace the first %s of key.format, and detail
// replaces the second.
func (o *observer) fold(topic *image.Topic, partitionID int32, key foldKey, detail string, nodes []int32) {
	if o.wants(key.kind) {
		o.join(o.subjectFor(key), partitionChange{topic: topic.Name, partition: partitionID, detail: detail}, nodes)
	}
}

// join adds a change to the open event of s, which it starts if necessary.
func (o *observer) join(s *subject, change partitionChange, nodes []int32) {
	if s.event == nil || !s.event.accepts(o.step.Timestamp, o.step.Epoch) {
		e := o.allocateEvent()
		o.setPosition(e)
		e.Kind = s.kind
		e.Level = s.level
		e.subject = s
		e.isOpen = true
		e.endsReassignment = s.endsReassignment
		e.foldWindow = o.opts.Fold.Milliseconds()
		o.push(e)
		s.event = e
	}
	o.makeRoom(s.event)
	s.event.addPartition(o.step, change, nodes)
	o.packer.noteChange(s.event)
	s.event.addPartitionChange(change.topic, change.partition, o.partitionChange)
}

// observePartitionChange applies the current record, and reports how it changed the
// partition that r identifies.
func (o *observer) observePartitionChange(r *metadata.PartitionChangeRecord) {
	topic := o.state().Topics.ByID(r.TopicId)
	before, ok := topic.Partition(r.PartitionId)
	o.apply()
	if !ok {
		return // the record refers to an unknown partition
	}
	after, _ := topic.Partition(r.PartitionId) // a change never removes the partition

	// A PartitionChangeRecord has nil for the fields that it leaves unchanged.
	changesReassignment := r.AddingReplicas != nil || r.RemovingReplicas != nil
	o.reportTransition(&image.Transition{
		Topic:           topic,
		Before:          before,
		After:           after,
		ChangesReplicas: r.Replicas != nil || r.Directories != nil || changesReassignment,
	})
}

// reportTransition reports how the current record has changed an existing partition.
func (o *observer) reportTransition(t *image.Transition) {
	before := &t.Before
	after := &t.After
	if o.tracksHealth {
		o.health.remove(before)
		o.health.add(after)
		o.sampleHealth()
	}
	o.isMatch = o.opts.MatchesPartition(t.Topic, before) || o.opts.MatchesPartition(t.Topic, after)
	if o.isSelected && o.isMatch {
		o.reportChangedFields(t)
	}
	o.followTransition(t.Topic, before, after)
}

// reportChangedFields queues the events for the fields that a selected transition changes.
func (o *observer) reportChangedFields(t *image.Transition) {
	before := &t.Before
	after := &t.After

	// A transition has the directories only if the record can have changed them.
	fields := o.opts.partitionFields()
	if !t.ChangesReplicas {
		fields &^= early.Directories
	}
	o.diffPartition(partitionDelta{before: before, after: after, known: fields, set: fields})

	o.reportISRChange(t.Topic, before, after)
	if before.Leader != after.Leader {
		o.reportLeaderChange(t.Topic, before, after)
	} else if o.opts.followsPartition() {
		o.reportMinorChange(t.Topic, before, after)
	}
	if t.ChangesReplicas {
		o.reportReassignment(t.Topic, before, after)
		o.reportDirectoryMoves(t.Topic, before, after)
	}
}

// An isrChange is the way in which brokers enter or leave the in-sync replicas (ISR).
type isrChange int32

const (
	joinedISR    isrChange = iota
	leftISR                // the brokers are still replicas
	leftReplicas           // a reassignment has removed the brokers

	isrChangeCount
)

// reassignedGroup is the [foldKey.group] of brokers that leave an ISR because they are no longer replicas.
const reassignedGroup = "reassigned"

// foldKey returns the key of the events in which brokers make this change. These events have no
// detail, so the second %s of their formats stays empty.
func (c isrChange) foldKey(brokers []int32) foldKey {
	if c == joinedISR {
		return foldKey{kind: ISRExpanded, format: brokerNames(brokers) + " joined the ISR of %s%s"}
	}
	key := foldKey{kind: ISRShrunk, format: brokerNames(brokers) + " left the ISR of %s%s"}
	if c == leftReplicas {
		key.group = reassignedGroup
	}
	return key
}

// reportISRChange reports the brokers that left or joined the ISR.
func (o *observer) reportISRChange(topic *image.Topic, before, after *image.Partition) {
	partition := partitionChange{topic: topic.Name, partition: after.ID}
	if o.recent != nil {
		o.recent.elections.observeISR(topic, after)
	}

	o.scratchIDs = appendWithout(o.scratchIDs[:0], before.ISR, after.ISR)
	if left := o.scratchIDs; len(left) > 0 && o.wants(ISRShrunk) {
		change := leftISR
		if !slices.Contains(after.Replicas, left[0]) {
			change = leftReplicas
		}
		o.join(o.isrSubject(change, left), partition, left)
	}

	o.scratchIDs = appendWithout(o.scratchIDs[:0], after.ISR, before.ISR)
	if joined := o.scratchIDs; len(joined) > 0 && o.wants(ISRExpanded) {
		o.join(o.isrSubject(joinedISR, joined), partition, joined)
	}
}

// isrSubject returns the subject of the events in which brokers make the given change.
// brokers must not be empty.
func (o *observer) isrSubject(change isrChange, brokers []int32) *subject {
	first := brokers[0]
	last := brokers[len(brokers)-1]
	isCacheable := len(brokers) == 1 || (len(brokers) == 2 && first != last)
	if !isCacheable {
		return o.subjectFor(change.foldKey(brokers))
	}
	if cached := *o.isrSubjects.at(first, last, change); cached != nil {
		return cached
	}

	// subjectFor can clear the cache, so the entry is found again afterwards.
	s := o.subjectFor(change.foldKey(brokers))
	*o.isrSubjects.at(first, last, change) = s
	return s
}

// The formats of the events in which a partition gets a new leader; see [foldKey].
const (
	leaderMovedFormat = "the leader of %s changed from " + previousLeaderMark + " %s"

	uncleanPrefix = "UNCLEAN election: " + leaderMovedFormat + ", "
	uncleanSuffix = "; topic records may be lost"

	outOfSyncLeaderFormat = uncleanPrefix + "which was not an in-sync replica" + uncleanSuffix
	lastKnownLeaderFormat = uncleanPrefix + "the last known leader, which had shut down uncleanly" + uncleanSuffix
)

// reportLeaderChange reports a clean or unclean election, or the loss of the leader.
func (o *observer) reportLeaderChange(topic *image.Topic, before, after *image.Partition) {
	nodes := []int32{before.Leader, after.Leader}
	previousLeader := max(before.Leader, image.NoLeader) // all negative IDs mean the same
	switch {
	case after.Offline():
		previous := brokerName(before.Leader)
		key := foldKey{
			kind:   PartitionOffline,
			format: "%s went offline (no leader; previous leader: %s)",
			group:  previous,
		}
		if o.showsLeaderEpoch(topic) {
			previous += "; " + describeLeaderEpoch(after)
		}
		o.fold(topic, after.ID, key, previous, nodes)
		if o.recent != nil {
			o.recent.elections.observeOutage(o.step)
		}

	case isUncleanElection(before, after):
		o.outages.AddUncleanElection(o.position())
		key := foldKey{kind: LeaderUnclean, format: uncleanFormat(before, after), previousLeader: previousLeader}
		o.fold(topic, after.ID, key, o.describeNewLeader(topic, after), nodes)
		if o.recent != nil {
			o.recent.elections.observeElection(o.step, topic, before, after)
		}

	case o.wants(LeaderMoved):
		key := foldKey{kind: LeaderMoved, format: leaderMovedFormat, previousLeader: previousLeader}
		o.fold(topic, after.ID, key, o.describeNewLeader(topic, after), nodes)
	}
}

// uncleanFormat returns the format of the event for an unclean election.
func uncleanFormat(before, after *image.Partition) string {
	if slices.Contains(before.LastKnownELR, after.Leader) {
		return lastKnownLeaderFormat
	}
	return outOfSyncLeaderFormat
}

// describeNewLeader returns the detail that completes leaderMovedFormat.
func (o *observer) describeNewLeader(topic *image.Topic, after *image.Partition) string {
	detail := "to broker " + strconv.Itoa(int(after.Leader))
	if o.showsLeaderEpoch(topic) {
		detail += " (" + describeLeaderEpoch(after) + ")"
	}
	return detail
}

// isUncleanElection reports whether the new leader may lack committed records: Kafka marked
// it as recovering, or it was in neither the ISR nor the eligible leader replicas (ELR).
func isUncleanElection(before, after *image.Partition) bool {
	if after.Recovery == image.Recovering && before.Recovery != image.Recovering {
		return true
	}

	// If the leader is being removed, one record adds its successor to the ISR, completes the
	// reassignment and changes the leader (seen on Kafka 3.9.2).
	if before.Reassigning() && !after.Reassigning() && !before.Offline() {
		return false
	}
	return !slices.Contains(before.ISR, after.Leader) && !slices.Contains(before.ELR, after.Leader)
}

// brokerName returns a name such as "broker 1". It avoids fmt, because it can be called for
// millions of records.
func brokerName(id int32) string { return "broker " + strconv.Itoa(int(id)) }

// brokerNames returns a phrase such as "broker 1" or "brokers 1 and 2".
func brokerNames(ids []int32) string {
	if len(ids) == 1 {
		return brokerName(ids[0])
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
