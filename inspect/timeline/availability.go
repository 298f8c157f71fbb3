package timeline

// This file tells the tracker of outages what the records have changed, and reports the events of the
// minimum ISR. A record only tells which part of the state to examine again, and the time.

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

const minISRKey = topicconfig.MinISR

// availabilityKinds are the kinds of events and outages that depend on the availability of partitions.
var availabilityKinds = []Kind{PartitionStalled, PartitionOffline, PartitionOnline, UnderMinISR, MinISRRestored}

// judgesAvailability reports whether o needs the availability of partitions. [ReadRecent] does not.
func (o *Options) judgesAvailability() bool {
	return !o.hasExactKinds && slices.ContainsFunc(availabilityKinds, o.wants)
}

// position returns the position of the current record.
func (o *observer) position() outage.Position {
	return outage.Position{Offset: o.step.Offset, Time: o.step.Timestamp}
}

// examineState tells the tracker everything that is unavailable from a position on.
func (o *observer) examineState(since outage.Position) {
	state := o.state()
	brokers := slices.AppendSeq(o.outages.DownBrokers(), maps.Keys(state.Brokers))
	if o.early != nil {
		brokers = slices.AppendSeq(brokers, o.early.BrokerIDs())
	}
	var down []int32
	for _, id := range brokers {
		broker := brokerStateIn(state, o.early, id)
		o.examineBroker(&broker, since, outage.CauseNotShown, outage.EndUnknown)
		if o.isDown(&broker) {
			down = append(down, id)
		}
	}
	unsettled := sync.OnceValue(state.Topics.UnsettledTopics)
	o.examineDirectories(unsettled, since, outage.CauseNotShown)

	if !o.judgesAvailability {
		return
	}
	o.uncapped = state.UncappedBrokers()
	o.outages.EndMissingTopics(state, since)
	for _, topic := range o.suspectTopics(unsettled()) {
		for p := range topic.Partitions() {
			update := o.examine(topic, &p, since)
			update.BeganEarlier = true
			o.outages.SetPartition(&update)
		}
	}
	o.examineFencedMembers(down, since, true)

	if o.early != nil {
		for topic, id := range o.early.OfflinePartitions() {
			record := &metadata.PartitionChangeRecord{TopicId: topic.ID, PartitionId: id}
			o.outages.SetPartition(&outage.PartitionUpdate{
				At:           since,
				Topic:        &topic.Topic,
				ID:           id,
				Availability: outage.Offline,
				Departed:     unknownNode,
				BeganEarlier: true,
				IsSelected:   o.matchesOlder(topic, record, since.Offset),
			})
		}
	}
}

// suspectTopics returns the topics that have an outage or may need one, sorted by name.
func (o *observer) suspectTopics(unsettled []*image.Topic) []*image.Topic {
	others := o.outages.OpenTopics()
	if len(o.uncapped) > 0 {
		others = o.state().Topics.IDs() // for an uncapped broker, even a complete ISR can be too small
	}
	topics := unsettled
	for id := range others {
		if topic := o.state().Topics.ByID(id); topic != nil && !topic.HasUnsettled() {
			topics = append(topics, topic)
		}
	}

	// The order determines which topics a note names.
	slices.SortFunc(topics, func(a, b *image.Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics
}

// examine returns the state of a partition that the current record has not changed itself.
func (o *observer) examine(topic *image.Topic, p *image.Partition, at outage.Position) outage.PartitionUpdate {
	o.isMatch = o.opts.MatchesPartition(topic, p)
	update := outage.PartitionUpdate{
		At: at, Topic: topic, ID: p.ID, ISR: p.ISR, Departed: unknownNode, IsSelected: o.isMatch,
	}
	update.Availability, update.MinISR = o.judgeOrQuery(topic.Name, p)
	return update
}

// judgeOrQuery is like [minISRJudge.judge]. If the answer is undecided and matters, it asks the brokers
// for their minimum, or else notes that an outage may be missing.
func (o *observer) judgeOrQuery(topic string, p *image.Partition) (_ outage.Availability, required int) {
	availability, required := o.minISRs.judge(o.state(), topic, p)
	if availability != outage.Undecided || !o.isMatch || !o.outages.IsFollowing() {
		return availability, required
	}
	if o.early == nil && o.minISRs.queryBrokers() {
		availability, required = o.minISRs.judge(o.state(), topic, p)
	}
	if availability == outage.Undecided && len(p.ISR) < len(p.Replicas) {
		o.unknownMinISRs.add(topic, o.early != nil)
	}
	return availability, required
}

// followTransition examines a partition that the current record has changed. before is nil if it is new.
func (o *observer) followTransition(topic *image.Topic, before, after *image.Partition) {
	if !o.outages.IsFollowing() {
		return
	}

	// A composite literal would be built on the stack and then copied, which is slow for each record.
	var update outage.PartitionUpdate
	update.At = o.position()
	update.Topic = topic
	update.ID = after.ID
	update.ISR = after.ISR
	update.Departed = unknownNode
	update.IsSelected = o.isMatch
	if before != nil {
		update.Departed = outage.FindDeparted(before, after)
		o.outages.MoveReplicas(before, after, update.At)
	}
	if o.judgesAvailability {
		o.followAvailability(&update, before, after)
	}

	switch departed := update.Departed; {
	case departed != unknownNode && slices.Contains(after.Replicas, departed):
		o.removals.add(departed, before.Leader == departed && after.Leader != departed, update.At.Time)
	case before != nil && len(after.ISR) > len(before.ISR):
		o.removals = removalRun{}
	}
	if update.Departed != unknownNode {
		o.followRemovals(&update, before, after)
	}
}

// followRemovals passes on the serving brokers that have left the ISR of a partition, but are still replicas.
func (o *observer) followRemovals(update *outage.PartitionUpdate, before, after *image.Partition) {
	if !o.listsStalls || !o.isMatch {
		return
	}
	for _, id := range before.ISR {
		if outage.HasDeparted(id, before, after) && slices.Contains(after.Replicas, id) &&
			isServing(o.state(), o.early, id) {
			o.outages.LeaveISR(update, id, before.Leader)
		}
	}
}

// followAvailability completes update, and reports how the current record has changed the availability.
func (o *observer) followAvailability(update *outage.PartitionUpdate, before, after *image.Partition) {
	update.Availability, update.MinISR = o.judgeOrQuery(update.Topic.Name, after)
	from := outage.Available
	if before == nil {
		before = after
	} else {
		from, _ = o.minISRs.judge(o.state(), update.Topic.Name, before)
	}

	if from == outage.Undecided && o.early == nil && o.isMatch && o.minISRs.queryBrokers() {
		from, _ = o.minISRs.judge(o.state(), update.Topic.Name, before)
	}
	if from.Kind() != update.Availability.Kind() {
		o.reportAvailability(before, after, from, update)
		update.BeganEarlier = from == outage.Undecided && update.Availability == outage.BelowMinISR
	} else if !o.outages.AwaitsBrokers() {
		return // most records change no outage
	}
	o.outages.SetPartition(update)
}

// judgeOlder is like [outage.Judge] for a partition of an older topic, whose minimum is unknown.
func judgeOlder(p *early.Partition) outage.Availability {
	if p.Known.Has(early.Leader) && p.Offline() {
		return outage.Offline
	}
	return outage.Undecided
}

// findOlderDeparted is like [outage.FindDeparted] for a partition of an older topic. Without the previous
// value, only the broker's own record can show which broker has departed.
func findOlderDeparted(c *early.PartitionChange) int32 {
	wasOffline := judgeOlder(&c.Before) == outage.Offline
	switch losesLeader := judgeOlder(&c.After) == outage.Offline && !wasOffline; {
	case losesLeader && c.Before.Known.Has(early.Leader):
		return c.Before.Leader
	case losesLeader && !c.Set.Has(early.Replicas):
		return outage.UnshownBroker
	case wasOffline, !c.Set.Has(early.ISR), c.Set.Has(early.Replicas):
		return unknownNode
	case !c.Before.Known.Has(early.ISR):
		return outage.UnshownBroker
	default:
		return outage.FindDeparted(&image.Partition{ISR: c.Before.ISR}, &image.Partition{ISR: c.After.ISR})
	}
}

// followOlder is like [observer.followTransition] for a partition of an older topic.
func (o *observer) followOlder(c *early.PartitionChange) {
	if !o.outages.IsFollowing() {
		return
	}
	before := &c.Before
	after := &c.After
	update := outage.PartitionUpdate{
		At:           o.position(),
		Topic:        &c.Topic.Topic,
		ID:           after.ID,
		ISR:          after.ISR,
		Availability: judgeOlder(after),
		Departed:     findOlderDeparted(c),
		IsSelected:   o.isMatch,

		// Kafka repeats the leader, even a missing one, only in a record that sets the replicas.
		BeganEarlier: !before.Known.Has(early.Leader) && c.Set.Has(early.Replicas),
	}

	if departed := update.Departed; departed != unknownNode {
		leader := unknownNode
		if before.Known.Has(early.Leader) {
			leader = before.Leader
		}
		wasLeader := update.Availability == outage.Offline || leader == departed && after.Leader != departed
		o.removals.add(departed, wasLeader, update.At.Time)
		if o.listsStalls && o.isMatch && (departed == outage.UnshownBroker || isServing(o.state(), o.early, departed)) {
			o.outages.LeaveISR(&update, departed, leader)
		}
	}
	if !o.judgesAvailability {
		return
	}

	isComplete := after.Known.Has(early.Replicas) && len(after.ISR) >= len(after.Replicas)
	if c.Set.Has(early.ISR) && !isComplete && o.isMatch {
		o.unknownMinISRs.add(c.Topic.Name, true)
	}
	if judgeOlder(before) == outage.Offline && update.Availability != outage.Offline {
		o.reportOnline(update.Topic, &after.Partition)
	}
	o.outages.SetPartition(&update)
}

// reportAvailability queues the events for a change of the availability. before and after are the same unless
// the record has changed the partition. [observer.reportLeaderChange] reports that a partition went offline.
func (o *observer) reportAvailability(
	before, after *image.Partition, from outage.Availability, to *outage.PartitionUpdate,
) {
	if from == outage.Offline {
		o.reportOnline(to.Topic, after)
	}
	switch {
	case to.Availability == outage.BelowMinISR && o.wants(UnderMinISR):
		required := strconv.Itoa(to.MinISR)
		key := foldKey{kind: UnderMinISR, format: "%s fell below " + minISRKey + "=%s", group: required}
		o.scratchIDs = appendWithout(o.scratchIDs[:0], after.Replicas, after.ISR)
		o.fold(to.Topic, after.ID, key, required, o.scratchIDs)
	case to.Availability == outage.Available && from == outage.BelowMinISR && o.wants(MinISRRestored):
		key := foldKey{kind: MinISRRestored, format: "%s regained enough in-sync replicas for acks=all%s"}
		o.scratchIDs = appendWithout(o.scratchIDs[:0], after.ISR, before.ISR)
		o.fold(to.Topic, after.ID, key, "", o.scratchIDs)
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

// A priorState has the values that [observer.followRecord] needs from before a record.
type priorState struct {
	isAboutBroker bool
	broker        brokerState

	lackedMinISR bool // the record sets a minimum that was unknown
}

// notePriorState must be called before the current record is interpreted or applied.
func (o *observer) notePriorState() priorState {
	ofBroker := func(id int32) priorState {
		return priorState{isAboutBroker: true, broker: brokerStateIn(o.state(), o.early, id)}
	}
	switch r := o.step.Record.Record.(type) {
	case *metadata.RegisterBrokerRecord:
		return ofBroker(r.BrokerId)
	case *metadata.BrokerRegistrationChangeRecord:
		return ofBroker(r.BrokerId)
	case *metadata.UnregisterBrokerRecord:
		return ofBroker(r.BrokerId)
	case *metadata.FenceBrokerRecord:
		return ofBroker(r.Id)
	case *metadata.UnfenceBrokerRecord:
		return ofBroker(r.Id)
	case *metadata.ConfigRecord:
		if r.Name == minISRKey && o.judgesAvailability && o.outages.IsFollowing() {
			return priorState{lackedMinISR: o.minISRs.lacksValueBefore(o.state(), r)}
		}
	}
	return priorState{}
}

// followRecord examines the parts of the state that the current record has changed, except for single partitions.
func (o *observer) followRecord(prior *priorState) {
	record := o.step.Record.Record
	switch r := record.(type) {
	case *metadata.PartitionRecord, *metadata.NoOpRecord:
		return
	case *metadata.PartitionChangeRecord:
		// The state lacks the partition if it is older.
		if o.recent != nil && o.older.Partition != nil && r.MovesLeader(o.step.Version) {
			o.recent.departures.observeLeaderMove(o.step.Timestamp)
		}
		return
	}

	o.minISRs.observe(record)
	if o.step.InSnapshot() {
		return
	}
	if prior.isAboutBroker {
		o.followBroker(&prior.broker)
	}
	if r, isDeletion := record.(*metadata.RemoveTopicRecord); isDeletion && o.outages.IsFollowing() {
		o.outages.EndTopic(r.TopicId, o.position(), outage.Removed)
	}
	if o.judgesAvailability && o.outages.IsFollowing() {
		o.followMinISR(prior)
	}
}

// followMinISR examines the partitions whose minimum the current record may have changed.
func (o *observer) followMinISR(prior *priorState) {
	var topics []*image.Topic
	switch r := o.step.Record.Record.(type) {
	case *metadata.ConfigRecord:
		if r.Name == minISRKey && r.ResourceType == image.BrokerConfig {
			topics = o.suspectTopics(o.state().Topics.UnsettledTopics())
		} else if topic := o.state().Topics.ByName(r.ResourceName); r.Name == minISRKey && topic != nil {
			topics = append(topics, topic)
		}
	case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.FeatureLevelRecord:
		if uncapped := o.state().UncappedBrokers(); !slices.Equal(uncapped, o.uncapped) {
			o.uncapped = uncapped
			topics = o.suspectTopics(o.state().Topics.UnsettledTopics())
		}
	}

	for _, topic := range topics {
		for p := range topic.Partitions() {
			update := o.examine(topic, &p, o.position())
			if from := o.outages.AvailabilityOf(topic.ID, p.ID); from.Kind() != update.Availability.Kind() {
				o.reportAvailability(&p, &p, from, &update)
				update.BeganEarlier = prior.lackedMinISR
				o.outages.SetPartition(&update)
			}
		}
	}
}
