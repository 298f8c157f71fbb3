package timeline

// This file turns the changes of what is unavailable into outages.

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxTriggerPauseMillis is the longest pause between the records of one departure. The controller writes
// them at once, but divides many records into batches, each of which has its own time.
const maxTriggerPauseMillis = 1000

// These values stand for a broker ID.
const (
	unshownBroker int32 = -2            // a broker has departed, but the record does not show which
	anyBroker     int32 = math.MaxInt32 // a broker that has no configuration of its own
)

// A position is the offset of a record, and its time in Unix milliseconds.
type position struct{ offset, time int64 }

// A trigger is one departure of a broker, or another reason for outages to begin. Its cause is set late,
// because Kafka changes the partitions before it fences the broker or records the failed directory.
type trigger struct {
	cause    Cause
	broker   int32 // or unknownNode; for a gap in the quorum, the previous leader
	offset   int64 // of the record that shows the cause, or else of the first record
	lastTime int64 // of its latest record
	isAbrupt bool  // a clean stop would have left other records
}

// An onset has what partitions must have in common at their start to share an outage.
type onset struct {
	state        availability
	minISR       int
	broker       int32 // the broker that departed, unshownBroker or unknownNode
	beganEarlier bool  // the start is not among the records
}

// A partitionUpdate is the availability of a partition from a position on.
type partitionUpdate struct {
	onset
	topic      *image.Topic
	id         int32
	at         position
	isSelected bool

	// absent has the replicas that are still out of sync, if the partition was offline until now.
	absent []int32
}

// A logDirectory is a log directory of a broker.
type logDirectory struct {
	broker int32
	id     metadata.UUID
}

// An openDirectory is a log directory whose outage has not ended.
type openDirectory struct {
	*Outage
	replicas int
}

// A wave consists of the partitions that have the same onset within [Options.Fold]. Those that also
// have the same outcome within that interval share an outage.
type wave struct {
	onset
	trigger *trigger
	fault   *trigger // see [Outage.fault]
	time    int64    // of the first partition
}

// An ending identifies the partitions that can share an outage, if they end at about the same time.
type ending struct {
	wave    *wave
	outcome Outcome
}

// A growingOutage is an outage that further partitions can join.
type growingOutage struct {
	*Outage
	ending   ending
	firstEnd int64 // the time at which its first partition ended
}

// An openPartition is a partition whose outage has not ended.
type openPartition struct {
	wave  *wave
	start position
}

// An openTopic has the open partitions of a topic, by number.
type openTopic struct {
	name       string
	partitions map[int32]openPartition
	isLarge    bool // it has had more than maxSpareTopicSize
}

// These limits bound the memory of the empty topics that are kept for reuse.
const (
	maxSpareTopics    = 64
	maxSpareTopicSize = 256 // in partitions
)

// An outageTracker keeps the account of one history: what is unavailable now, and the outages so far. Its
// set methods state what holds from a position on. They begin or end an outage only if that is a change.
type outageTracker struct {
	opts *Options

	// isFollowing is true from the first selected record of a stretch to the stretch's end.
	isFollowing bool
	// isLookingAhead is true for the records after the range, which can reveal outages within the range.
	isLookingAhead bool
	// rangeStart is the time at which the selected range begins, or 0 if it includes the start of the log.
	rangeStart int64
	// pausedAt has the offset after the last record that was followed, and the time of that record.
	pausedAt position

	newLookBack       func(end int64) *lookBack // may be nil
	earlier           *lookBack                 // nil unless the selected range omits earlier records
	lacksEarlierCause bool                      // earlier has not explained an outage

	topics      map[metadata.UUID]*openTopic
	spareTopics []*openTopic // empty; reusing them saves a map for each outage of a replica that flaps
	brokers     map[int32]*Outage
	directories map[logDirectory]*openDirectory

	departures  departureFinder
	onDeparture func(*departure) // may be nil

	triggers   map[int32]*trigger // the latest of each broker
	lastFaults map[int32]*trigger // the latest of each broker that has a cause
	waves      map[onset]*wave    // the latest of each onset

	growing       []growingOutage // oldest first
	latestGrowing map[ending]growingOutage

	complete       map[Kind]*longestOutages // has an entry for each selected kind
	countsByBroker map[int32]int            // of the kind BrokerFenced

	// These fields are the reasons for [Timeline.HasUnknownMinISR].
	needsMinISR      bool     // events or outages that depend on the minimum are selected
	unknownMinISRs   []string // the first topics that have no value in a complete state
	lacksEarlyMinISR bool     // the records that no snapshot precedes have changed an ISR

	// These fields describe the unclear departures that may have stalled selected partitions.
	firstUnclear *Outage
	unclearCount int
}

// newOutageTracker returns a tracker that keeps the outages which opts selects, or none unless keepsOutages is true.
func newOutageTracker(opts *Options, keepsOutages bool) *outageTracker {
	t := &outageTracker{
		opts:           opts,
		topics:         map[metadata.UUID]*openTopic{},
		brokers:        map[int32]*Outage{},
		directories:    map[logDirectory]*openDirectory{},
		triggers:       map[int32]*trigger{},
		lastFaults:     map[int32]*trigger{},
		waves:          map[onset]*wave{},
		latestGrowing:  map[ending]growingOutage{},
		complete:       map[Kind]*longestOutages{},
		countsByBroker: map[int32]int{},
		needsMinISR:    !opts.hasExactKinds && (opts.wants(UnderMinISR) || opts.wants(MinISRRestored)),
	}
	t.departures = newDepartureFinder(cmp.Or(opts.SessionTimeout, defaultSessionTimeout), t.addDeparture)
	for kind, other := range outageKinds {
		if keepsOutages && !opts.hasExactKinds && (opts.wants(kind) || opts.wants(other)) {
			t.complete[kind] = new(longestOutages)
		}
	}
	return t
}

// isWatching reports whether the current record can affect the outages.
func (t *outageTracker) isWatching() bool { return t.isFollowing || t.isLookingAhead }

// lists reports whether an outage of the given kind would be listed if it began now.
func (t *outageTracker) lists(kind Kind) bool { return t.isFollowing && t.complete[kind] != nil }

// listsBroker is like lists, and also requires that the records about a broker are selected.
func (t *outageTracker) listsBroker(kind Kind, id int32) bool {
	return t.lists(kind) && t.opts.MatchesRecord(&metadata.FenceBrokerRecord{Id: id}, 0)
}

// isWithinFold reports whether two times are close enough for partitions to share an outage.
func (t *outageTracker) isWithinFold(a, b int64) bool {
	return isWithin(a, b, t.opts.Fold.Milliseconds())
}

// resume starts to follow the records. The state before them holds from the position since on. It
// reports whether a range that omits earlier records begins there.
func (t *outageTracker) resume(since position) (beginsRange bool) {
	isFirst := t.pausedAt == position{}
	hasStart := t.opts.From > 0 || t.opts.FromTime > 0
	if isFirst && hasStart {
		t.rangeStart = since.time
	}
	t.isFollowing = true
	return isFirst && hasStart
}

// inheritCauses gives the outages that are open at the first selected offset the causes that
// earlier records show. Their starts remain at the start of the range.
func (t *outageTracker) inheritCauses(first int64) {
	if t.newLookBack == nil || len(t.complete) == 0 {
		return
	}
	t.earlier = t.newLookBack(first)
	if t.isExplainedBy(new(outageTracker)) {
		return // nothing is open
	}
	account := t.earlier.search(t.isExplainedBy)
	t.lacksEarlierCause = account == nil || !t.isExplainedBy(account)
	if account == nil {
		return
	}

	for id, o := range t.brokers {
		o.inherit(account.brokers[id])
	}
	for dir, open := range t.directories {
		if earlier := account.directories[dir]; earlier != nil {
			open.inherit(earlier.Outage)
		}
	}
	t.inheritWaves(account)

	// The range can begin between the records of one departure, or before the return that shows its manner.
	t.triggers = account.triggers
	for id, d := range account.departures.unclear {
		d.removals = nil // the stall precedes the range
		t.departures.unclear[id] = d
	}
}

// inheritWaves divides the open partitions by the triggers that they have in account.
func (t *outageTracker) inheritWaves(account *outageTracker) {
	waves := map[wave]*wave{}
	for topicID, open := range t.topics {
		for id, p := range open.partitions {
			earlier := account.waveWithState(topicID, id, p.wave.state)
			if earlier == nil {
				continue
			}
			inherited := *p.wave
			inherited.trigger = earlier.trigger
			inherited.fault = earlier.fault
			if waves[inherited] == nil {
				waves[inherited] = new(inherited)
			}
			open.partitions[id] = openPartition{wave: waves[inherited], start: p.start}
		}
	}
}

// isExplainedBy reports whether account has seen the start of each open outage that will be listed.
func (t *outageTracker) isExplainedBy(account *outageTracker) bool {
	for id := range t.brokers {
		if earlier := account.brokers[id]; earlier == nil || earlier.trigger.cause == causeNotShown {
			return false
		}
	}
	for dir := range t.directories {
		if earlier := account.directories[dir]; earlier == nil || earlier.trigger.cause == causeNotShown {
			return false
		}
	}
	for topicID, open := range t.topics {
		for id, p := range open.partitions {
			earlier := account.waveWithState(topicID, id, p.wave.state)
			if t.lists(p.wave.state.kind()) && (earlier == nil || earlier.beganEarlier) {
				return false
			}
		}
	}
	return true
}

// waveWithState returns the wave of a partition if its outage has the given state, or nil.
func (t *outageTracker) waveWithState(topic metadata.UUID, id int32, state availability) *wave {
	if t.availabilityOf(topic, id) != state {
		return nil
	}
	return t.topics[topic].partitions[id].wave
}

// lastFault returns the latest trigger of a broker that has a cause, or nil.
func (t *outageTracker) lastFault(broker int32) *trigger {
	if t.lastFaults[broker] == nil && t.earlier != nil && t.lists(UnderMinISR) {
		return t.earlier.lastFault(broker)
	}
	return t.lastFaults[broker]
}

// triggerOf returns the departure of a broker to which a record belongs.
func (t *outageTracker) triggerOf(broker int32, at position) *trigger {
	latest := t.triggers[broker]
	pause := int64(maxTriggerPauseMillis)
	if latest != nil && broker == unshownBroker && latest.cause != "" {
		pause = 0 // a later batch can belong to the crash of another broker
	}
	if latest == nil || !isWithin(at.time, latest.lastTime, pause) {
		latest = &trigger{broker: max(broker, unknownNode), offset: at.offset}
		t.triggers[broker] = latest
	}
	latest.lastTime = at.time
	return latest
}

// attribute sets the cause of the outages that begin with the departure of a broker, and returns their trigger.
func (t *outageTracker) attribute(broker int32, at position, cause Cause) *trigger {
	// The changes that do not show their broker are next to the record that does.
	unshown := t.triggers[unshownBroker]
	delete(t.triggers, unshownBroker)

	latest := t.triggerOf(broker, at)
	if latest.cause != cause {
		latest.cause = cause
		latest.offset = at.offset
	}
	if unshown != nil && unshown.cause == "" && isWithin(at.time, unshown.lastTime, maxTriggerPauseMillis) {
		*unshown = *latest
	}
	t.lastFaults[broker] = latest
	return latest
}

// beginShutdown is like attribute for the record that precedes the changes of a controlled shutdown.
func (t *outageTracker) beginShutdown(broker int32, at position) {
	delete(t.triggers, unshownBroker)
	t.triggers[unshownBroker] = t.attribute(broker, at, ControlledShutdown)
}

// availabilityOf returns the availability of a selected partition. It is never undecided.
func (t *outageTracker) availabilityOf(topic metadata.UUID, id int32) availability {
	if open := t.topics[topic]; open != nil {
		if p, isOpen := open.partitions[id]; isOpen {
			return p.wave.state
		}
	}
	return available
}

// setPartition states the availability of a partition.
func (t *outageTracker) setPartition(u *partitionUpdate) {
	from := t.availabilityOf(u.topic.ID, u.id)
	if !t.isFollowing || from == u.state {
		return
	}

	if from != available {
		outcome := u.state.outcome()
		if u.state == undecided && from == underMinISR {
			outcome = EndUnknown
		}
		t.endPartition(u.topic.ID, u.id, u.at, outcome)
	}
	if u.state.kind() == "" || !u.isSelected {
		return
	}

	open := t.topics[u.topic.ID]
	if open == nil {
		open = t.allocateTopic()
		open.name = u.topic.Name
		t.topics[u.topic.ID] = open
	}
	open.partitions[u.id] = openPartition{wave: t.waveOf(u), start: u.at}
	open.isLarge = open.isLarge || len(open.partitions) > maxSpareTopicSize
}

// allocateTopic returns a topic without partitions.
func (t *outageTracker) allocateTopic() *openTopic {
	last := len(t.spareTopics) - 1
	if last < 0 {
		return &openTopic{partitions: map[int32]openPartition{}}
	}
	spare := t.spareTopics[last]
	t.spareTopics = t.spareTopics[:last]
	return spare
}

// waveOf returns the wave of a partition whose outage begins with u.
func (t *outageTracker) waveOf(u *partitionUpdate) *wave {
	var departure, fault *trigger
	if u.broker != unknownNode {
		departure = t.triggerOf(u.broker, u.at)
	}
	for _, broker := range u.absent {
		if fault == nil {
			fault = t.lastFault(broker)
		}
	}

	latest := t.waves[u.onset]
	if latest != nil && t.isWithinFold(u.at.time, latest.time) && latest.fault == fault &&
		cmp.Or(departure, latest.trigger) == latest.trigger {
		return latest
	}

	latest = &wave{onset: u.onset, trigger: departure, fault: fault, time: u.at.time}
	if u.beganEarlier {
		latest.trigger = &trigger{cause: causeNotShown, broker: max(u.broker, unknownNode), offset: u.at.offset}
	} else if departure == nil {
		latest.trigger = &trigger{broker: unknownNode, offset: u.at.offset}
	}
	t.waves[u.onset] = latest
	return latest
}

// endPartition ends the outage of a partition, which must have one.
func (t *outageTracker) endPartition(topic metadata.UUID, id int32, at position, outcome Outcome) {
	open := t.topics[topic]
	p := open.partitions[id]
	delete(open.partitions, id)
	if len(open.partitions) == 0 {
		delete(t.topics, topic)
		if !open.isLarge && len(t.spareTopics) < maxSpareTopics {
			t.spareTopics = append(t.spareTopics, open)
		}
	}
	if t.complete[p.wave.state.kind()] == nil {
		return
	}

	o := t.outageOf(p, at, outcome)
	o.Offset = min(o.Offset, p.start.offset)
	o.Start = min(o.Start, p.start.time)
	o.EndOffset = max(o.EndOffset, at.offset)
	o.End = max(o.End, at.time)
	o.partitions = append(o.partitions, partitionChange{topic: open.name, partition: id})
}

// outageOf returns the outage that p joins if it ends at the given position.
func (t *outageTracker) outageOf(p openPartition, end position, outcome Outcome) *Outage {
	key := ending{wave: p.wave, outcome: outcome}
	if latest, exists := t.latestGrowing[key]; exists && t.isWithinFold(end.time, latest.firstEnd) {
		return latest.Outage
	}
	for len(t.growing) > 0 && !t.isWithinFold(end.time, t.growing[0].firstEnd) {
		t.completeOldest()
	}

	o := &Outage{
		Kind:      p.wave.state.kind(),
		Outcome:   outcome,
		Offset:    p.start.offset,
		EndOffset: end.offset,
		Start:     p.start.time,
		End:       end.time,
		Broker:    p.wave.trigger.broker,
		MinISR:    p.wave.minISR,
		isClipped: p.wave.beganEarlier,
		trigger:   p.wave.trigger,
		fault:     p.wave.fault,
	}
	latest := growingOutage{Outage: o, ending: key, firstEnd: end.time}
	t.growing = append(t.growing, latest)
	t.latestGrowing[key] = latest
	return o
}

// completeOldest keeps further partitions from joining the oldest growing outage.
func (t *outageTracker) completeOldest() {
	oldest := t.growing[0]
	if len(t.growing) == 1 {
		t.growing = t.growing[:0] // keeps the capacity
	} else {
		t.growing = t.growing[1:]
	}
	if t.latestGrowing[oldest.ending] == oldest {
		delete(t.latestGrowing, oldest.ending)
	}

	// A partition that flaps within the interval has joined several times.
	oldest.sortPartitions()
	t.complete[oldest.Kind].add(oldest.Outage)
}

// endTopic ends the outages of all partitions of a topic.
func (t *outageTracker) endTopic(topic metadata.UUID, at position, outcome Outcome) {
	if open := t.topics[topic]; open != nil {
		for id := range open.partitions {
			t.endPartition(topic, id, at, outcome)
		}
	}
}

// endMissingTopics ends the outages of the topics that state lacks.
func (t *outageTracker) endMissingTopics(state *image.Image, at position) {
	for id := range t.topics {
		if state.Topics.ByID(id) == nil {
			t.endTopic(id, at, EndUnknown)
		}
	}
}

// noteUnknownMinISR records that a partition of topic may be below a minimum that is unknown.
func (t *outageTracker) noteUnknownMinISR(topic string, isEarly bool) {
	switch {
	case len(t.unknownMinISRs) > maxExamples, !t.isFollowing, !t.needsMinISR:
	case isEarly:
		t.lacksEarlyMinISR = true
	case !slices.Contains(t.unknownMinISRs, topic):
		t.unknownMinISRs = append(t.unknownMinISRs, topic)
	}
}

// setBroker states whether a broker is down. cause applies if that begins an outage, and outcome if it ends one.
func (t *outageTracker) setBroker(id int32, isDown bool, at position, cause Cause, outcome Outcome) {
	switch open := t.brokers[id]; {
	case isDown && open == nil && t.listsBroker(BrokerFenced, id):
		t.brokers[id] = newBrokerOutage(BrokerFenced, id, at, cause)
		t.countsByBroker[id]++
	case !isDown && open != nil:
		delete(t.brokers, id)
		t.end(open, at, outcome)
	}
}

// setDirectories states which log directories have failed, each with its number of replicas in state.
func (t *outageTracker) setDirectories(failed map[logDirectory]int, state *image.Image, at position, cause Cause) {
	for dir, open := range t.directories {
		if failed[dir] > 0 {
			continue
		}
		outcome := Removed
		if broker := state.Brokers[dir.broker]; broker != nil && slices.Contains(broker.Directories, dir.id) {
			outcome = Recovered
		}
		delete(t.directories, dir)
		t.end(open.Outage, at, outcome)
	}

	for dir, replicas := range failed {
		if t.directories[dir] == nil && t.listsBroker(DirectoryFailed, dir.broker) {
			t.directories[dir] = &openDirectory{Outage: newBrokerOutage(DirectoryFailed, dir.broker, at, cause)}
			t.directories[dir].Directory = dir.id
		}
		if open := t.directories[dir]; open != nil {
			open.replicas = replicas
		}
	}
}

// releaseDirectories notes the replicas that have left a failed directory, which saves counting all again.
func (t *outageTracker) releaseDirectories(before, after *image.Partition, at position) {
	if len(t.directories) == 0 || len(before.Directories) != len(before.Replicas) {
		return
	}
	for i, id := range before.Directories {
		dir := logDirectory{broker: before.Replicas[i], id: id}
		open := t.directories[dir]
		if open == nil || slices.Contains(after.Directories, id) {
			continue
		}
		open.replicas--
		if open.replicas == 0 {
			delete(t.directories, dir)
			t.end(open.Outage, at, Removed)
		}
	}
}

// releaseTopic is like releaseDirectories for a topic that is being deleted.
func (t *outageTracker) releaseTopic(topic *image.Topic, at position) {
	if len(t.directories) > 0 {
		for p := range topic.Partitions() {
			t.releaseDirectories(&p, new(image.Partition), at)
		}
	}
}

func newBrokerOutage(kind Kind, broker int32, at position, cause Cause) *Outage {
	start := &trigger{cause: cause, broker: broker, offset: at.offset}
	return &Outage{Kind: kind, Offset: at.offset, Start: at.time, Broker: broker, trigger: start}
}

// addElection adds the gap between the last record of a term and next, the first record of the given leader.
// previous is the leader of that term. Either can be unknownNode.
func (t *outageTracker) addElection(last image.Provenance, next *metalog.Record, previous, leader int32) {
	t.departures.observeElection(next.Epoch, last.Timestamp, next.Timestamp)
	if t.isWatching() && t.opts.IsAll() {
		t.addEstimate(&Outage{
			Kind:      QuorumLeaderless,
			Outcome:   Recovered,
			Offset:    last.Offset + 1,
			EndOffset: next.Offset,
			Start:     last.Timestamp,
			End:       next.Timestamp,
			Broker:    unknownNode,
			election:  Term{Epoch: next.Epoch, Leader: leader},
			trigger:   &trigger{broker: previous, offset: next.Offset},
		})
	}
}

// addDeparture adds the stalls that precede a departure, whose manner has been decided.
func (t *outageTracker) addDeparture(d *departure) {
	if t.onDeparture != nil {
		t.onDeparture(d)
	}
	if d.manner == controlledDeparture {
		return
	}
	d.trigger.isAbrupt = d.manner == abruptDeparture

	stall := Outage{
		Kind:      PartitionStalled,
		Outcome:   Recovered,
		Offset:    d.at.offset,
		EndOffset: d.at.offset,
		Start:     d.start,
		End:       d.at.time,
		Broker:    d.broker,
		trigger:   d.trigger,
	}
	if d.manner == unclearDeparture {
		hasPartitions := slices.ContainsFunc(d.removals, func(r removal) bool { return len(r.partitions) > 0 })
		if hasPartitions && t.clip(&stall) {
			t.unclearCount++
			t.noteUnclear(&stall, d)
		}
		return
	}

	for _, r := range d.removals {
		for _, partitions := range r.groupByOutcome() {
			o := stall
			o.End = r.time
			o.Outcome = Outcome(partitions[0].detail)
			o.partitions = partitions
			t.addEstimate(&o)
		}
	}
}

// noteUnclear keeps the stall that would precede an unclear departure, if that is the first.
func (t *outageTracker) noteUnclear(stall *Outage, d *departure) {
	if t.firstUnclear != nil && t.firstUnclear.Offset < stall.Offset {
		return
	}
	for _, r := range d.removals {
		stall.partitions = append(stall.partitions, r.partitions...)
	}
	stall.sortPartitions()
	stall.End = d.at.time
	t.firstUnclear = stall
}

// addEstimate adds an outage that the log shows only by its end, as far as it is in the selected range.
func (t *outageTracker) addEstimate(o *Outage) {
	if list := t.complete[o.Kind]; list != nil && t.clip(o) {
		list.add(o)
	}
}

// clip limits an estimated outage to the selected range, and reports whether any of it remains. If the
// clocks of two leaders differ, an outage can seem to end before its start.
func (t *outageTracker) clip(o *Outage) bool {
	if o.Start < t.rangeStart {
		o.Start = t.rangeStart
		o.isClipped = true
	}
	if t.isLookingAhead && o.End > t.pausedAt.time {
		o.End = t.pausedAt.time
		o.Offset = min(o.Offset, t.pausedAt.offset)
		o.EndOffset = t.pausedAt.offset
		o.Outcome = EndUnknown
	}
	return o.Start > 0 && o.Start < o.End
}

// end completes the outage of a broker or a directory.
func (t *outageTracker) end(o *Outage, at position, outcome Outcome) {
	o.EndOffset = at.offset
	o.End = at.time
	o.Outcome = outcome
	t.complete[o.Kind].add(o)
}

// pause stops following the records after last. The outages stay open, because the next stretch may
// continue them.
func (t *outageTracker) pause(last image.Provenance) {
	if t.isFollowing {
		t.isFollowing = false
		t.pausedAt = position{offset: last.Offset + 1, time: last.Timestamp}
	}
}

// endAll ends all outages at the position of the pause.
func (t *outageTracker) endAll(outcome Outcome) {
	for topic := range t.topics {
		t.endTopic(topic, t.pausedAt, outcome)
	}
	for _, o := range t.brokers {
		t.end(o, t.pausedAt, outcome)
	}
	for _, open := range t.directories {
		t.end(open.Outage, t.pausedAt, outcome)
	}
	clear(t.brokers)
	clear(t.directories)

	for len(t.growing) > 0 {
		t.completeOldest()
	}
	clear(t.waves)
}

// hasStalls reports whether any outage of the kind [PartitionStalled] is listed.
func (t *outageTracker) hasStalls() bool {
	stalls := t.complete[PartitionStalled]
	return stalls != nil && stalls.total > 0
}

// longest returns up to limit outages of each kind, longest first, and the number of the others.
func (t *outageTracker) longest(limit int) (outages []*Outage, omitted int) {
	for _, list := range t.complete {
		list.trim()
		count := min(len(list.kept), limit)
		outages = append(outages, list.kept[:count]...)
		omitted += list.total - count
	}
	slices.SortFunc(outages, compareOutages)
	return outages, omitted
}
