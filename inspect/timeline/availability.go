package timeline

// This file derives the events with which partitions stop and resume accepting writes, and passes
// those changes to the [outageTracker].

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// availabilityKinds are the kinds of events that begin or end the outage of a partition.
var availabilityKinds = []Kind{PartitionOffline, PartitionOnline, UnderMinISR, MinISRRestored}

// judgesAvailability reports whether o needs the availability of partitions. [ReadRecent] does not.
func (o *Options) judgesAvailability() bool {
	return !o.hasExactKinds && slices.ContainsFunc(availabilityKinds, o.wants)
}

// An availabilityChange is the effect of the current record on one partition.
type availabilityChange struct {
	topic         *image.Topic
	before, after *image.Partition // the same if the record creates the partition or changes its minimum
	from, to      availability
	rule          *minISRRule // after the record
}

// needsAvailability reports whether the current record can cause the events or outages of this file.
func (o *observer) needsAvailability() bool {
	return o.judgesAvailability && (o.isSelected || o.outages.isFollowing)
}

// judgeTransition reports how the current record has changed the availability of a partition. before is
// nil if the partition is new.
func (o *observer) judgeTransition(topic *image.Topic, before, after *image.Partition) {
	if !o.needsAvailability() {
		return
	}

	rule := o.minISRRuleOf(topic.Name)
	change := availabilityChange{topic: topic, before: after, after: after, to: rule.judge(after), rule: &rule}
	if before != nil {
		change.before = before
		change.from = rule.judge(before)
	}
	o.reportAvailability(&change)
}

// reportAvailability queues the events of c, and begins or ends the partition's outage.
// [observer.reportLeaderChange] reports that a partition went offline.
func (o *observer) reportAvailability(c *availabilityChange) {
	if c.to == unknownMinISR && o.isMatch && len(c.after.ISR) < len(c.after.Replicas) {
		o.noteUnknownMinISR(c.topic.Name)
	}
	if c.from == c.to {
		return
	}

	if c.from == offline {
		o.reportOnline(c.topic, c.after)
	}
	switch {
	case c.to == underMinISR && o.wants(UnderMinISR):
		required := strconv.Itoa(c.rule.required(c.after))
		key := foldKey{kind: UnderMinISR, format: "%s fell below " + minISRKey + "=%s", group: required}
		o.scratchIDs = appendWithout(o.scratchIDs[:0], c.after.Replicas, c.after.ISR)
		o.fold(c.topic, c.after.ID, key, required, o.scratchIDs)
	case c.to == available && c.from == underMinISR && o.wants(MinISRRestored):
		key := foldKey{kind: MinISRRestored, format: "%s regained enough in-sync replicas for acks=all%s"}
		o.scratchIDs = appendWithout(o.scratchIDs[:0], c.after.ISR, c.before.ISR)
		o.fold(c.topic, c.after.ID, key, "", o.scratchIDs)
	}

	if c.from == offline || c.from == underMinISR {
		o.outages.endPartition(c.topic.ID, c.after.ID, o.position(), c.outcome())
	}
	if (c.to == offline || c.to == underMinISR) && o.isMatch {
		start := partitionOnset(c.to, c.after, c.rule)
		start.broker = c.departedBroker()
		start.beganEarlier = c.from == unknownMinISR && c.to == underMinISR
		o.outages.beginPartition(c.topic, c.after.ID, o.position(), start)
	}
}

// reportOnline reports that a partition has a leader again. The election has an event of its own.
func (o *observer) reportOnline(topic *image.Topic, after *image.Partition) {
	if o.wants(PartitionOnline) {
		leader := brokerName(after.Leader)
		key := foldKey{kind: PartitionOnline, format: "%s came back online (leader: %s)", group: leader}
		o.fold(topic, after.ID, key, leader, []int32{after.Leader})
	}
}

// departedBroker returns the broker whose departure has begun the outage, or unknownNode.
func (c *availabilityChange) departedBroker() int32 {
	switch {
	case c.from == offline:
		return unknownNode
	case c.to == offline:
		return max(c.before.Leader, unknownNode)
	}
	for _, id := range c.before.ISR {
		if !slices.Contains(c.after.ISR, id) {
			return id
		}
	}
	return unknownNode
}

// partitionOnset returns the onset of p, which is offline or below its minimum, without a cause.
func partitionOnset(state availability, p *image.Partition, rule *minISRRule) onset {
	if state == offline {
		return onset{kind: PartitionOffline, broker: unknownNode}
	}
	return onset{kind: UnderMinISR, broker: unknownNode, minISR: rule.required(p)}
}

// outcome returns the outcome of the outage that c ends.
func (c *availabilityChange) outcome() Outcome {
	switch {
	case c.to == offline:
		return WentOffline
	case c.to == underMinISR:
		return WentUnderMinISR
	case c.to == unknownMinISR && c.from == underMinISR:
		return EndUnknown
	default:
		return Recovered
	}
}

// noteUnknownMinISR records that a partition of topic may be below a minimum that the log does not show.
func (o *observer) noteUnknownMinISR(topic string) {
	switch tracker := o.outages; {
	case len(tracker.unknownMinISRs) > maxExamples, !tracker.tracks(UnderMinISR):
	case o.early != nil:
		tracker.lacksEarlyMinISR = true
	case !slices.Contains(tracker.unknownMinISRs, topic):
		tracker.unknownMinISRs = append(tracker.unknownMinISRs, topic)
	}
}

// judgeOlder is like [observer.judgeTransition] for a partition of an older topic, whose minimum is unknown.
func (o *observer) judgeOlder(c *early.PartitionChange) {
	if !o.needsAvailability() {
		return
	}
	topic := &c.Topic.Topic
	after := &c.After.Partition

	isComplete := c.After.Known.Has(early.Replicas) && len(after.ISR) >= len(after.Replicas)
	if c.Set.Has(early.ISR) && !isComplete && o.isMatch {
		o.noteUnknownMinISR(topic.Name)
	}

	knowsLeader := c.Before.Known.Has(early.Leader)
	wasOffline := knowsLeader && c.Before.Offline()
	switch {
	case !c.Set.Has(early.Leader), wasOffline == after.Offline():
	case wasOffline:
		o.reportOnline(topic, after)
		o.outages.endPartition(topic.ID, after.ID, o.position(), Recovered)
	case o.isMatch:
		// Kafka repeats the leader, even a missing one, only in a record that sets the replicas.
		start := onset{kind: PartitionOffline, broker: unknownNode}
		start.beganEarlier = !knowsLeader && c.Set.Has(early.Replicas)
		if knowsLeader {
			start.broker = c.Before.Leader
		}
		o.outages.beginPartition(topic, after.ID, o.position(), start)
	}
}

// position returns the position of the current record.
func (o *observer) position() position {
	return position{offset: o.step.Offset, time: o.step.Timestamp}
}

// followOutages makes the tracker follow the records from next on, which is the first selected record
// of a stretch. It adds the outages that are in progress before that record.
func (o *observer) followOutages(next position) {
	state := o.state()

	// The state held since its last record, which may precede the selected range.
	since := next
	if state.Provenance.Timestamp > 0 {
		since.time = min(max(state.Provenance.Timestamp, o.opts.FromTime), next.time)
	}

	o.outages.isFollowing = true
	for _, broker := range state.Brokers {
		if broker.Fenced {
			o.outages.beginBroker(broker.ID, since, causeNotShown)
		}
	}
	o.addDirectoryOutages(since)
	if o.judgesAvailability {
		o.addPartitionOutages(since)
	}
	if o.early != nil {
		o.addOlderOutages(since)
	}
}

// addDirectoryOutages adds the outages of the log directories that have failed. A registration lists only
// the online directories, so the others show only in the partitions, which have lost a replica.
func (o *observer) addDirectoryOutages(since position) {
	if !o.outages.tracks(DirectoryFailed) {
		return
	}
	state := o.state()
	for id := range state.Topics.IDs() {
		topic := state.Topics.ByID(id)
		if !topic.HasUnsettled() {
			continue
		}
		for p := range topic.Partitions() {
			for i, replica := range p.Replicas {
				broker := state.Brokers[replica]
				if broker != nil && !broker.HasOnlineReplica(&p) && !p.Directories[i].ReservedDirectory() {
					o.outages.beginDirectory(replica, p.Directories[i], since, causeNotShown)
				}
			}
		}
	}
}

// addPartitionOutages adds the outages of the partitions in the state.
func (o *observer) addPartitionOutages(since position) {
	needsAll := len(o.minISRs.defaults.uncapped) > 0 // even a complete ISR can be too small
	var topics []*image.Topic
	for id := range o.state().Topics.IDs() {
		if topic := o.state().Topics.ByID(id); needsAll || topic.HasUnsettled() {
			topics = append(topics, topic)
		}
	}

	// The order determines which topics a note names.
	slices.SortFunc(topics, func(a, b *image.Topic) int { return strings.Compare(a.Name, b.Name) })
	for _, topic := range topics {
		rule := o.minISRRuleOf(topic.Name)
		for p := range topic.Partitions() {
			state := rule.judge(&p)
			switch {
			case state == available, !o.opts.MatchesPartition(topic, &p):
			case state != unknownMinISR:
				start := partitionOnset(state, &p, &rule)
				start.beganEarlier = true
				o.outages.beginPartition(topic, p.ID, since, start)
			case len(p.ISR) < len(p.Replicas):
				o.noteUnknownMinISR(topic.Name)
			}
		}
	}
}

// addOlderOutages adds the outages of the older brokers and partitions that early records have revealed.
func (o *observer) addOlderOutages(since position) {
	for id := range o.early.FencedBrokers(o.state()) {
		o.outages.beginBroker(id, since, causeNotShown)
	}
	for topic, id := range o.early.OfflinePartitions() {
		if o.matchesOlder(topic, &metadata.PartitionChangeRecord{TopicId: topic.ID, PartitionId: id}, since.offset) {
			start := onset{kind: PartitionOffline, broker: unknownNode, beganEarlier: true}
			o.outages.beginPartition(&topic.Topic, id, since, start)
		}
	}
}
