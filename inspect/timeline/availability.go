package timeline

// This file decides what is unavailable. The decision reads only the state, so it does not depend on how
// the records were read. A record only tells which part of the state to examine again, and the time.

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/early"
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

// An availability tells which writes a partition accepts.
type availability uint8

const (
	available   availability = iota
	underMinISR              // the partition has a leader, but rejects writes with acks=all
	offline                  // the partition has no leader
	undecided                // the leader or the minimum is unknown, and the ISR may be too small
)

// kind returns the kind of outage that a partition with this availability has, or "".
func (a availability) kind() Kind {
	switch a {
	case offline:
		return PartitionOffline
	case underMinISR:
		return UnderMinISR
	default:
		return ""
	}
}

// outcome returns the outcome of an outage that this availability follows.
func (a availability) outcome() Outcome {
	switch a {
	case offline:
		return WentOffline
	case underMinISR:
		return WentUnderMinISR
	default:
		return Recovered
	}
}

// judge returns the availability of p. required is the minimum ISR if p is below it.
func (o *observer) judge(topic string, p *image.Partition) (_ availability, required int) {
	if p.Offline() {
		return offline, 0
	}

	configs := o.resolver()
	if !o.hasTopicMinISR {
		topic = "" // saves a lookup for nearly every record of a busy log
	}
	if o.early != nil {
		// Any broker config may precede the first record, and the brokers may be too old to cap the minimum.
		configured, err := strconv.Atoi(configs.Overrides(topic)[minISRKey])
		if err != nil || configured > len(p.Replicas) {
			return undecided, 0
		}
	}
	if !configs.IsShortOfReplicas(topic, p) {
		return available, 0
	}

	switch required, isAssumed := configs.MinISR(topic, p); {
	case isAssumed && o.opts.QueryBrokers != nil && o.isMatch && o.outages.isFollowing:
		o.opts.Static.UseBrokerValues(o.opts.QueryBrokers())
		o.opts.QueryBrokers = nil
		o.configs = nil
		return o.judge(topic, p)
	case isAssumed:
		return undecided, 0
	case len(p.ISR) < required:
		return underMinISR, required
	default:
		return available, 0
	}
}

// judgeOlder is like [observer.judge] for a partition of an older topic, whose minimum is unknown.
func judgeOlder(p *early.Partition) availability {
	if p.Known.Has(early.Leader) && p.Offline() {
		return offline
	}
	return undecided
}

// A brokerState is what the records so far prove about a broker.
type brokerState struct {
	image.Broker
	isKnown bool // the broker is registered, and the records show whether it is fenced
}

func (b *brokerState) isUnfenced() bool { return b.isKnown && !b.Fenced }

// brokerState returns a copy of the state of a broker.
func (o *observer) brokerState(id int32) brokerState {
	if broker := o.state().Brokers[id]; broker != nil {
		return brokerState{Broker: *broker, isKnown: true}
	}
	if o.early != nil {
		if older, exists := o.early.Broker(o.state(), id); exists {
			return brokerState{Broker: older.Broker, isKnown: older.Known.Has(early.Fenced)}
		}
	}
	return brokerState{Broker: image.Broker{ID: id}}
}

// isDown reports whether a broker has an outage. A new broker has none before it first serves clients.
func (o *observer) isDown(b *brokerState) bool {
	return b.isKnown && b.Fenced && !o.neverUnfenced[b.ID]
}

// failedDirectories counts the replicas in each log directory that its broker does not list as online.
func failedDirectories(state *image.Image) map[logDirectory]int {
	counts := map[logDirectory]int{}
	for id := range state.Topics.IDs() {
		topic := state.Topics.ByID(id)
		if !topic.HasUnsettled() {
			continue // a replica in a failed directory is neither in sync nor the leader
		}
		for p := range topic.Partitions() {
			for i, replica := range p.Replicas {
				broker := state.Brokers[replica]
				if broker != nil && !broker.HasOnlineReplica(&p) && !p.Directories[i].ReservedDirectory() {
					counts[logDirectory{broker: replica, id: p.Directories[i]}]++
				}
			}
		}
	}
	return counts
}

// resolver returns the resolver for the current state.
func (o *observer) resolver() *topicconfig.Resolver {
	if o.configs == nil {
		o.configs = new(topicconfig.NewResolver(o.state(), o.opts.Static))
	}
	return o.configs
}

// noteConfigChange discards the resolver if a record that has been applied can change its answers.
func (o *observer) noteConfigChange(record metadata.Record) {
	switch r := record.(type) {
	case *metadata.ConfigRecord:
		if r.Name == minISRKey {
			o.configs = nil
			o.hasTopicMinISR = o.hasTopicMinISR || r.ResourceType == image.TopicConfig
		}
	case *metadata.TopicRecord, *metadata.RemoveTopicRecord:
		if o.hasTopicMinISR {
			o.configs = nil // the name now stands for another topic
		}
	case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.FeatureLevelRecord:
		o.configs = nil
	}
}

// position returns the position of the current record.
func (o *observer) position() position {
	return position{offset: o.step.Offset, time: o.step.Timestamp}
}

// followOutages makes the tracker follow the records from next on, and examines the whole state before them.
func (o *observer) followOutages(next position) {
	state := o.state()

	// The state held since its last record, which may precede the selected range.
	since := next
	if state.Provenance.Timestamp > 0 {
		since.time = min(max(state.Provenance.Timestamp, o.opts.FromTime), next.time)
	}
	beginsRange := o.outages.resume(since)
	o.examineState(since)
	if beginsRange {
		o.outages.inheritCauses(since.offset)
	}
}

// examineState tells the tracker everything that is unavailable from a position on.
func (o *observer) examineState(since position) {
	state := o.state()
	brokers := slices.AppendSeq(slices.Collect(maps.Keys(state.Brokers)), maps.Keys(o.outages.brokers))
	if o.early != nil {
		brokers = slices.AppendSeq(brokers, o.early.BrokerIDs())
	}
	for _, id := range brokers {
		broker := o.brokerState(id)
		o.outages.setBroker(id, o.isDown(&broker), since, causeNotShown, EndUnknown)
	}
	o.examineDirectories(since, causeNotShown)

	if !o.judgesAvailability {
		return
	}
	o.uncapped = state.UncappedBrokers()
	o.outages.endMissingTopics(state, since)
	for _, topic := range o.suspectTopics() {
		for p := range topic.Partitions() {
			o.isMatch = o.opts.MatchesPartition(topic, &p)
			update := o.examine(topic, &p)
			update.at = since
			update.beganEarlier = true
			o.outages.setPartition(&update)
		}
	}
	if o.early != nil {
		for topic, id := range o.early.OfflinePartitions() {
			record := &metadata.PartitionChangeRecord{TopicId: topic.ID, PartitionId: id}
			o.outages.setPartition(&partitionUpdate{
				topic:      &topic.Topic,
				id:         id,
				at:         since,
				onset:      onset{state: offline, broker: unknownNode, beganEarlier: true},
				isSelected: o.matchesOlder(topic, record, since.offset),
			})
		}
	}
}

// suspectTopics returns the topics that have an outage or may need one, sorted by name.
func (o *observer) suspectTopics() []*image.Topic {
	var topics []*image.Topic
	for id := range o.state().Topics.IDs() {
		// For an uncapped broker, even a complete ISR can be too small.
		topic := o.state().Topics.ByID(id)
		if len(o.uncapped) > 0 || topic.HasUnsettled() || o.outages.topics[id] != nil {
			topics = append(topics, topic)
		}
	}

	// The order determines which topics a note names.
	slices.SortFunc(topics, func(a, b *image.Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics
}

// examine returns the state of p as an update without a position or a cause.
func (o *observer) examine(topic *image.Topic, p *image.Partition) partitionUpdate {
	state, required := o.judge(topic.Name, p)
	o.noteUndecided(topic, p, state)
	start := onset{state: state, minISR: required, broker: unknownNode}
	return partitionUpdate{topic: topic, id: p.ID, isSelected: o.isMatch, onset: start}
}

// noteUndecided records that an outage of p may be missing, if its state is undecided.
func (o *observer) noteUndecided(topic *image.Topic, p *image.Partition, state availability) {
	if state == undecided && o.isMatch && len(p.ISR) < len(p.Replicas) {
		o.outages.noteUnknownMinISR(topic.Name, o.early != nil)
	}
}

// examineDirectories passes the failed log directories to the tracker.
func (o *observer) examineDirectories(at position, cause Cause) {
	if o.outages.lists(DirectoryFailed) {
		o.outages.setDirectories(failedDirectories(o.state()), o.state(), at, cause)
	}
}

// followTransition examines a partition that the current record has changed. before is nil if it is new.
func (o *observer) followTransition(topic *image.Topic, before, after *image.Partition) {
	if !o.outages.isWatching() {
		return
	}

	departed := int32(unknownNode)
	if before != nil {
		departed = departedBroker(before, after)
		o.outages.releaseDirectories(before, after, o.position())
	}
	state := available
	if o.judgesAvailability {
		state = o.followAvailability(topic, before, after, departed)
	}

	switch {
	case departed != unknownNode && slices.Contains(after.Replicas, departed):
		wasLeader := before.Leader == departed && after.Leader != departed
		o.outages.departures.observeRemoval(departed, wasLeader, o.step.Timestamp)
		o.noteStall(topic.Name, after.ID, state)
	case before != nil && len(after.ISR) > len(before.ISR):
		o.outages.departures.endRun()
	}
}

// departedBroker returns the broker that has left the ISR or has left the partition without a leader, or unknownNode.
func departedBroker(before, after *image.Partition) int32 {
	switch {
	case before.Offline():
		return unknownNode
	case after.Offline():
		return before.Leader
	}
	for _, id := range before.ISR {
		if !slices.Contains(after.ISR, id) {
			return id
		}
	}
	return unknownNode
}

// noteStall adds a partition to the latest removal, in case that turns out to follow a crash.
func (o *observer) noteStall(topic string, id int32, next availability) {
	if o.isMatch && o.listsStalls {
		o.outages.departures.addPartition(partitionChange{topic: topic, partition: id, detail: string(next.outcome())})
	}
}

// followAvailability reports how the current record has changed the availability of a partition, and
// returns the new one.
func (o *observer) followAvailability(topic *image.Topic, before, after *image.Partition, departed int32) availability {
	to, required := o.judge(topic.Name, after)
	from := available
	if before == nil {
		before = after
	} else {
		from, _ = o.judge(topic.Name, before)
	}

	o.noteUndecided(topic, after, to)
	if from.kind() == to.kind() {
		return to // most records change no outage
	}

	start := onset{state: to, minISR: required, broker: departed}
	update := partitionUpdate{onset: start, topic: topic, id: after.ID, at: o.position(), isSelected: o.isMatch}
	o.reportAvailability(topic, before, after, from, &update)
	update.beganEarlier = from == undecided && update.state == underMinISR
	if from == offline && update.state == underMinISR {
		o.scratchIDs = appendWithout(o.scratchIDs[:0], after.Replicas, after.ISR)
		update.absent = o.scratchIDs
	}
	o.outages.setPartition(&update)
	return update.state
}

// followOlder is like [observer.followTransition] for a partition of an older topic.
func (o *observer) followOlder(c *early.PartitionChange) {
	if !o.outages.isWatching() {
		return
	}
	topic := &c.Topic.Topic
	before := &c.Before
	after := &c.After
	from := judgeOlder(before)
	to := judgeOlder(after)

	// Without the previous value, only the broker's own record can show which broker has departed.
	departed := int32(unknownNode)
	switch losesLeader := to == offline && from != offline; {
	case losesLeader && before.Known.Has(early.Leader):
		departed = before.Leader
	case losesLeader && !c.Set.Has(early.Replicas):
		departed = unshownBroker
	case from == offline, !c.Set.Has(early.ISR), c.Set.Has(early.Replicas):
	case !before.Known.Has(early.ISR):
		departed = unshownBroker
	default:
		departed = departedBroker(&image.Partition{ISR: before.ISR}, &image.Partition{ISR: after.ISR})
	}
	if departed != unknownNode {
		isDeposed := before.Known.Has(early.Leader) && before.Leader == departed && after.Leader != departed
		wasLeader := to == offline || isDeposed
		o.outages.departures.observeRemoval(departed, wasLeader, o.step.Timestamp)
		o.noteStall(topic.Name, after.ID, to)
	}
	if !o.judgesAvailability {
		return
	}

	isComplete := after.Known.Has(early.Replicas) && len(after.ISR) >= len(after.Replicas)
	if c.Set.Has(early.ISR) && !isComplete && o.isMatch {
		o.outages.noteUnknownMinISR(topic.Name, true)
	}
	if from == offline && to != offline {
		o.reportOnline(topic, &after.Partition)
	}

	// Kafka repeats the leader, even a missing one, only in a record that sets the replicas.
	start := onset{state: to, broker: departed}
	start.beganEarlier = !before.Known.Has(early.Leader) && c.Set.Has(early.Replicas)
	o.outages.setPartition(&partitionUpdate{
		topic: topic, id: after.ID, at: o.position(), onset: start, isSelected: o.isMatch,
	})
}

// reportAvailability queues the events for a change of the availability. before and after are the same unless
// the record has changed the partition. [observer.reportLeaderChange] reports that a partition went offline.
func (o *observer) reportAvailability(
	topic *image.Topic, before, after *image.Partition, from availability, to *partitionUpdate,
) {
	if from == offline {
		o.reportOnline(topic, after)
	}
	switch {
	case to.state == underMinISR && o.wants(UnderMinISR):
		required := strconv.Itoa(to.minISR)
		key := foldKey{kind: UnderMinISR, format: "%s fell below " + minISRKey + "=%s", group: required}
		o.scratchIDs = appendWithout(o.scratchIDs[:0], after.Replicas, after.ISR)
		o.fold(topic, after.ID, key, required, o.scratchIDs)
	case to.state == available && from == underMinISR && o.wants(MinISRRestored):
		key := foldKey{kind: MinISRRestored, format: "%s regained enough in-sync replicas for acks=all%s"}
		o.scratchIDs = appendWithout(o.scratchIDs[:0], after.ISR, before.ISR)
		o.fold(topic, after.ID, key, "", o.scratchIDs)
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
	ofBroker := func(id int32) priorState { return priorState{isAboutBroker: true, broker: o.brokerState(id)} }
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
		if r.Name == minISRKey && o.judgesAvailability && o.outages.isFollowing {
			return priorState{lackedMinISR: o.lacksMinISR(r)}
		}
	}
	return priorState{}
}

// lacksMinISR reports whether the minimum that r replaces is unknown.
func (o *observer) lacksMinISR(r *metadata.ConfigRecord) bool {
	topic := ""
	if r.ResourceType == image.TopicConfig {
		topic = r.ResourceName
	}
	_, isAssumed := o.resolver().MinISR(topic, &image.Partition{Leader: anyBroker})
	return isAssumed || o.early != nil
}

// followRecord examines the parts of the state that the current record has changed, except for single partitions.
func (o *observer) followRecord(prior *priorState) {
	record := o.step.Record.Record
	switch r := record.(type) {
	case *metadata.PartitionRecord, *metadata.NoOpRecord:
		return
	case *metadata.PartitionChangeRecord:
		// The state lacks the partition if it is older, or if its topic is not selected.
		_, hasPartition := o.state().Topics.ByID(r.TopicId).Partition(r.PartitionId)
		if !hasPartition && r.MovesLeader(o.step.Version) {
			o.outages.departures.observeLeaderMove(o.step.Timestamp)
		}
		return
	}

	o.noteConfigChange(record)
	if o.step.InSnapshot() {
		return
	}
	if prior.isAboutBroker {
		o.followBroker(&prior.broker)
	}
	if r, isDeletion := record.(*metadata.RemoveTopicRecord); isDeletion {
		o.outages.endTopic(r.TopicId, o.position(), Removed)
	}
	if o.judgesAvailability && o.outages.isFollowing {
		o.followMinISR(prior)
	}
}

// followMinISR examines the partitions whose minimum the current record may have changed.
func (o *observer) followMinISR(prior *priorState) {
	var topics []*image.Topic
	switch r := o.step.Record.Record.(type) {
	case *metadata.ConfigRecord:
		if r.Name == minISRKey && r.ResourceType == image.BrokerConfig {
			topics = o.suspectTopics()
		} else if topic := o.state().Topics.ByName(r.ResourceName); r.Name == minISRKey && topic != nil {
			topics = append(topics, topic)
		}
	case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.FeatureLevelRecord:
		if uncapped := o.state().UncappedBrokers(); !slices.Equal(uncapped, o.uncapped) {
			o.uncapped = uncapped
			topics = o.suspectTopics()
		}
	}

	for _, topic := range topics {
		for p := range topic.Partitions() {
			o.isMatch = o.opts.MatchesPartition(topic, &p)
			update := o.examine(topic, &p)
			if from := o.outages.availabilityOf(topic.ID, p.ID); from.kind() != update.state.kind() {
				o.reportAvailability(topic, &p, &p, from, &update)
				update.at = o.position()
				update.beganEarlier = prior.lackedMinISR
				o.outages.setPartition(&update)
			}
		}
	}
}

// followBroker examines the broker that the current record has changed. before is its previous state.
func (o *observer) followBroker(before *brokerState) {
	after := o.brokerState(before.ID)
	at := o.position()
	tracker := o.outages
	_, isRegistration := o.step.Record.Record.(*metadata.RegisterBrokerRecord)

	// If the previous state is unknown, the removal of the broker from ISRs proves that it was unfenced.
	isUnknown := o.early != nil && !before.isKnown
	wasUnfenced := before.isUnfenced() || isUnknown && tracker.departures.hasRemoved(before.ID, at.time)
	if isRegistration && !before.isKnown && !wasUnfenced {
		o.neverUnfenced[after.ID] = true
	}
	if !after.isKnown || after.isUnfenced() {
		delete(o.neverUnfenced, after.ID)
	}

	cause := causeNotShown
	switch {
	case wasUnfenced && o.isDown(&after) && before.InControlledShutdown:
		cause = ControlledShutdown
	case wasUnfenced && o.isDown(&after):
		cause = Fencing
	case after.InControlledShutdown && !before.InControlledShutdown:
		tracker.beginShutdown(after.ID, at)
	}
	if cause != causeNotShown && tracker.isWatching() {
		tracker.departures.observeDeparture(&before.Broker, isRegistration, at, tracker.attribute(after.ID, at, cause))
	} else {
		tracker.departures.observeReturn(before, &after, isRegistration, at.time)
	}

	outcome := Recovered
	if !after.isKnown {
		outcome = Removed
	}
	tracker.setBroker(after.ID, o.isDown(&after), at, cause, outcome)
	if before.Fenced && !after.Fenced {
		delete(tracker.triggers, after.ID) // a later departure is unrelated to the outage that has ended
	}

	if slices.Equal(before.Directories, after.Directories) && before.isKnown == after.isKnown {
		return
	}
	// Kafka changes the directories of a registration only if one has failed.
	if r, isChange := o.step.Record.Record.(*metadata.BrokerRegistrationChangeRecord); isChange && len(r.LogDirs) > 0 {
		tracker.attribute(after.ID, at, DirectoryFailure)
	}
	o.examineDirectories(at, DirectoryFailure)
}
