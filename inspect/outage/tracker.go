package outage

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Options configure a [Tracker].
type Options struct {
	Kinds    []Kind        // the kinds of outages to keep
	Fold     time.Duration // partitions share an outage if their starts, and their ends, are at most this far apart
	Timeouts Timeouts

	// Limit is the number of incidents, and of the outages of each kind, to keep. 0 means MaxListed.
	Limit int
	// SizeLimit is the number of partitions or topics that the entries of one such list can have together.
	// 0 means one million.
	SizeLimit int
}

// A PartitionUpdate is the state of a partition from a position on.
type PartitionUpdate struct {
	At    Position
	Topic *image.Topic // its partitions are only counted
	ID    int32
	ISR   []int32

	Availability Availability
	MinISR       int   // for BelowMinISR
	Departed     int32 // the broker whose departure has changed the partition, UnshownBroker or NoNode
	BeganEarlier bool  // the state may have held before At
	IsSelected   bool  // otherwise, the update can only end an outage
}

// An openDirectory is a log directory whose outage has not ended.
type openDirectory struct {
	*Outage
	replicas int
}

// A Tracker keeps the account of one history: what is unavailable now, and the outages so far. Its Set
// methods state what holds from a position on. They begin or end an outage only if that is a change.
//
// Outages begin only between [Tracker.Resume] and [Tracker.Pause]. The records before that time are still
// needed in [Tracker.Advance], because they show since when the controller has been active.
type Tracker struct {
	isFollowing bool
	rangeStart  int64    // the time at which the selected range begins, or 0 if it includes the start of the log
	pausedAt    Position // the offset after the last record that was followed, and the time of that record

	lastOffset   int64            // of any record
	active       image.Provenance // the last record of a controller; its epoch is 0 if there is none
	session, lag window

	partitions  openPartitions
	brokers     map[int32]*Outage
	directories map[Directory]*openDirectory
	triggers    latestTriggers
	removals    []removal // oldest first
	firstOpen   int       // the index of the first removal that is not decided
	awaited     []int32   // the fenced brokers that Kafka has left in ISRs

	rows       rowBuilder
	ledger     ledger
	leaderless time.Duration
}

// NewTracker returns a tracker that does not follow the records yet.
func NewTracker(opts Options) *Tracker {
	opts.Limit = cmp.Or(opts.Limit, MaxListed)
	opts.SizeLimit = cmp.Or(opts.SizeLimit, defaultSizeLimit)
	accounts := &topicAccounts{byName: map[string]*topicAccount{}}
	t := &Tracker{
		lastOffset:  -1,
		partitions:  openPartitions{topics: map[metadata.UUID]*openTopic{}},
		brokers:     map[int32]*Outage{},
		directories: map[Directory]*openDirectory{},
		triggers:    latestTriggers{},
		rows:        newRowBuilder(opts, accounts),
		ledger:      ledger{accounts: accounts},
	}
	t.ledger.incidents = longest[*Incident]{limit: opts.Limit, sizeLimit: opts.SizeLimit}
	t.session, t.lag = newWindows(opts.Timeouts)
	return t
}

// IsFollowing reports whether the current record can affect the outages.
func (t *Tracker) IsFollowing() bool { return t.isFollowing }

// Lists reports whether an outage of the given kind would be listed if it began now.
func (t *Tracker) Lists(kind Kind) bool { return t.isFollowing && t.rows.lists(kind) }

// PausedAt returns the end of the records that were followed, or the zero position if there were none.
func (t *Tracker) PausedAt() Position { return t.pausedAt }

// Resume starts to follow the records.
func (t *Tracker) Resume() { t.isFollowing = true }

// ClipAt cuts off the outages that began before a time, in Unix milliseconds.
func (t *Tracker) ClipAt(rangeStart int64) { t.rangeStart = rangeStart }

// Pause stops following the records before end. The outages stay open, because later records may continue them.
func (t *Tracker) Pause(end Position) {
	if t.isFollowing {
		t.isFollowing = false
		t.pausedAt = end
	}
}

// Prolong states that nothing has changed between the pause and a later time.
func (t *Tracker) Prolong(until int64) { t.pausedAt.Time = max(t.pausedAt.Time, until) }

// EndAll ends all outages at the position of the pause. Any further records are not adjacent.
func (t *Tracker) EndAll(outcome Outcome) {
	t.decideRemovals(len(t.removals))
	for topic := range t.partitions.topics {
		t.EndTopic(topic, t.pausedAt, outcome)
	}
	for _, o := range t.brokers {
		t.rows.end(o, t.pausedAt, outcome)
	}
	for _, open := range t.directories {
		t.rows.end(open.Outage, t.pausedAt, outcome)
	}
	clear(t.brokers)
	clear(t.directories)
	t.awaited = nil
	t.rows.completeAll()
	t.ledger.settleAll()
}

// SkipRecords states that the records after the latest one are unreadable, and can include elections.
func (t *Tracker) SkipRecords() { t.active = image.Provenance{} }

// Report returns the outages that have ended, and the totals of up to topicLimit topics, which must be positive.
// Call it after [Tracker.EndAll].
func (t *Tracker) Report(topicLimit int) *Report {
	t.ledger.incidents.trim()
	r := &Report{
		UpTo:          t.ledger.upTo,
		Recorded:      t.ledger.recorded,
		IncidentCount: t.ledger.incidents.total,
		Leaderless:    t.leaderless,
		outages:       map[Kind][]*Outage{},
		incidents:     t.ledger.incidents.kept,
	}
	r.Topics, r.TopicCount = t.ledger.accounts.totals(topicLimit)
	for kind, list := range t.rows.complete {
		list.trim()
		r.outages[kind] = list.kept
		r.OutageCount += list.total
		if kind == QuorumLeaderless {
			r.Gaps = list.total
		}
	}
	return r
}

// Advance notes the next record of the log, before its changes. It ignores a record that it has seen.
// The caller may omit no-op records; see [Tracker.HasActiveController].
func (t *Tracker) Advance(r *metalog.Record) {
	if r.Offset <= t.lastOffset {
		return
	}
	followsOmitted := r.Offset > t.lastOffset+1
	t.lastOffset = r.Offset

	// No other record comes between the removals of a fencing and its own record.
	if t.firstOpen < len(t.removals) {
		_, isNoOp := r.Record.(*metadata.NoOpRecord)
		if isNoOp || followsOmitted || r.Epoch != t.active.Epoch {
			t.decideRemovals(len(t.removals))
		} else {
			t.decideRemovalsBefore(r.Timestamp)
		}
	}

	// The quorum writes the control records, even while no controller is active.
	if r.Control != nil {
		return
	}
	if r.Epoch != t.active.Epoch && t.active.Epoch > 0 {
		t.session.changeController(t.active.Timestamp, r.Timestamp)
		t.lag.changeController(t.active.Timestamp, r.Timestamp)
	}
	t.active.Epoch = r.Epoch
	t.active.Timestamp = r.Timestamp
}

// CatchUp is like [Tracker.Advance] for the last record of a state, which the tracker may have missed.
func (t *Tracker) CatchUp(last image.Provenance) {
	if last.Offset > t.lastOffset && last.Timestamp > 0 {
		t.decideRemovals(len(t.removals))
		t.Advance(&metalog.Record{Offset: last.Offset, Epoch: last.Epoch, Timestamp: last.Timestamp})
	}
}

// HasActiveController reports whether the tracker has seen the first record of the controller of an epoch.
// Until then, it needs every record.
func (t *Tracker) HasActiveController(epoch int32) bool { return t.active.Epoch == epoch }

// updatedLedger returns the ledger, after moving its horizon.
func (t *Tracker) updatedLedger() *ledger {
	oldestEnd := t.active.Timestamp - MaxBatchPauseMillis
	if t.firstOpen < len(t.removals) {
		oldestEnd = min(oldestEnd, t.removals[t.firstOpen].at.Time)
	}
	if horizon := min(t.session.start(oldestEnd), t.lag.start(oldestEnd)); horizon != t.ledger.horizon {
		t.ledger.advance(horizon)
	}
	return &t.ledger
}

// evidenceAt returns the evidence to which an event of the present belongs.
func (t *Tracker) evidenceAt(now int64) *Evidence {
	if !t.isFollowing {
		return new(Evidence)
	}
	return t.updatedLedger().evidenceAt(now)
}

// AddGap adds the gap in the quorum between the last record of a term and the next election. If the records
// after the pause show the election, the gap lasts until the pause.
func (t *Tracker) AddGap(last, next Position, election Election) {
	o := &Outage{
		Kind:      QuorumLeaderless,
		Outcome:   Recovered,
		Offset:    last.Offset + 1,
		EndOffset: next.Offset,
		Start:     max(last.Time, t.rangeStart),
		End:       next.Time,
		IsClipped: last.Time < t.rangeStart,
		Broker:    NoNode,
		Election:  election,
		trigger:   &trigger{broker: NoNode, offset: next.Offset},
	}
	if !t.isFollowing {
		o.End = min(o.End, t.pausedAt.Time)
		o.Outcome = EndUnknown
	}

	// If the clocks of two leaders differ, a gap can seem to end before its start.
	if o.Start <= 0 || o.End <= o.Start {
		return
	}
	t.updatedLedger().evidenceAt(o.End).Leaderless += o.Duration()
	if t.rows.lists(QuorumLeaderless) {
		t.rows.complete[QuorumLeaderless].add(o)
		t.leaderless += o.Duration()
	}
}

// AddUncleanElection notes the unclean election of a selected partition's leader.
func (t *Tracker) AddUncleanElection(at Position) { t.evidenceAt(at.Time).UncleanElections++ }

// AddRestart notes that a new process of a broker has registered.
func (t *Tracker) AddRestart(broker int32, at Position) {
	evidence := t.evidenceAt(at.Time)
	evidence.Restarted = insertID(evidence.Restarted, broker)
}

// BeginShutdown notes the record that precedes the changes of a controlled shutdown.
func (t *Tracker) BeginShutdown(broker int32, at Position) {
	t.triggers.beginShutdown(broker, at)
	t.evidenceAt(at.Time).addCause(ControlledShutdown, broker)
}

// EndShutdown notes that a broker in controlled shutdown was fenced or replaced.
func (t *Tracker) EndShutdown(broker int32, at Position) {
	if t.isFollowing {
		t.triggers.attribute(broker, at, ControlledShutdown)
	}
}

// Fence notes that a serving broker was fenced, or was replaced by a new registration. The partitions
// that still have the broker in their ISR follow in calls to [Tracker.KeepInISR].
func (t *Tracker) Fence(broker int32, at Position, isReplaced bool) {
	if !t.isFollowing {
		return
	}
	t.triggers.attribute(broker, at, Fencing)
	if !isReplaced {
		t.evidenceAt(at.Time).addCause(Fencing, broker)
	}
	t.attributeRemovals(broker, at, Fencing, t.session.start(at.Time))
}

// FailDirectory notes that a broker has reported the failure of a log directory.
func (t *Tracker) FailDirectory(broker int32, at Position) {
	if !t.isFollowing {
		return
	}
	t.triggers.attribute(broker, at, DirectoryFailure)
	t.evidenceAt(at.Time).addCause(DirectoryFailure, broker)
	t.attributeRemovals(broker, at, DirectoryFailure, t.lag.start(at.Time))
}

// LeaveISR notes that a serving broker, or UnshownBroker, has left the ISR of a selected partition but is
// still a replica. leader is the previous leader, or NoNode if that is unknown. Stalls must be listed.
func (t *Tracker) LeaveISR(u *PartitionUpdate, broker, leader int32) {
	t.removals = append(t.removals, removal{
		topic:     refTo(u.Topic),
		partition: partition{id: u.ID},
		at:        u.At,
		broker:    broker,
		leader:    leader,
		next:      u.Availability,
	})
}

// attributeRemovals turns the removals that belong to a broker's record into stalls with a common start.
func (t *Tracker) attributeRemovals(broker int32, at Position, cause Cause, start int64) {
	undecided := t.removals[t.firstOpen:]
	findAccounts(undecided, t.ledger.accounts)
	kept := undecided[:0]
	ledger := t.updatedLedger()
	for _, r := range undecided {
		// If a record does not show its broker, only the batch shows that it belongs to this one.
		if r.broker != broker && (r.broker != UnshownBroker || r.at.Time != at.Time) {
			kept = append(kept, r)
			continue
		}
		key := stallKey{broker: broker, next: r.next}
		t.addStall(ledger, &stall{stallKey: key, cause: cause, partition: r.partition, start: start, end: at})
	}
	t.removals = t.removals[:t.firstOpen+len(kept)]
}

// decideRemovalsBefore decides the removals that are too old to belong to a record with the time now.
func (t *Tracker) decideRemovalsBefore(now int64) {
	end := t.firstOpen
	for end < len(t.removals) && !isWithin(t.removals[end].at.Time, now, MaxBatchPauseMillis) {
		end++
	}
	t.decideRemovals(end)
}

// decideRemovals turns the removals before the index end into stalls. Their brokers have stayed serving.
func (t *Tracker) decideRemovals(end int) {
	if end == t.firstOpen {
		return
	}
	findAccounts(t.removals[t.firstOpen:end], t.ledger.accounts)
	ledger := t.updatedLedger()
	for i := t.firstOpen; i < end; i++ {
		r := &t.removals[i]
		if r.broker == UnshownBroker {
			continue // the ISR may have grown instead
		}
		key := stallKey{broker: r.broker, next: r.next}
		s := stall{stallKey: key, partition: r.partition, start: t.lag.start(r.at.Time), end: r.at}
		if incident := t.addStall(ledger, &s); incident != nil {
			incident.Evidence.Links.Add(r.leader, r.broker)
		}
	}

	t.firstOpen = end
	if t.firstOpen > len(t.removals)/2 {
		t.removals = t.removals[:copy(t.removals, t.removals[end:])]
		t.firstOpen = 0
	}
}

// addStall adds the part of a stall that is in the selected range. It returns the incident, or nil if there is
// no such part.
func (t *Tracker) addStall(ledger *ledger, s *stall) *Incident {
	s.isClipped = s.start < t.rangeStart
	s.start = max(s.start, t.rangeStart)
	if s.start <= 0 || s.end.Time <= s.start {
		return nil
	}
	if s.next != Offline && s.next != BelowMinISR {
		s.next = Available
	}
	t.rows.addStall(s)
	return ledger.cover(s.partition, span{start: s.start, end: s.end.Time}, s.isClipped)
}

// KeepInISR notes that a fenced broker is still in the ISR of a selected partition with a leader. Kafka 3
// can replace a registration without changing any partition. Stalls must be listed.
func (t *Tracker) KeepInISR(u *PartitionUpdate, broker int32) {
	t.awaited = insertID(t.awaited, broker)
	start := u.At.Time
	if !u.BeganEarlier {
		start = t.session.start(u.At.Time)
	}

	if open := t.partitions.waveOf(u.Topic.ID, u.ID); open != nil {
		p := partition{topic: t.ledger.accounts.of(refTo(u.Topic)), id: u.ID}
		key := stallKey{broker: broker, next: open.state}
		t.addStall(t.updatedLedger(), &stall{stallKey: key, cause: Fencing, partition: p, start: start, end: u.At})
		return
	}
	isClipped := u.BeganEarlier || start < t.rangeStart
	t.beginPartition(u, onset{state: stalled, broker: broker, beganEarlier: isClipped}, max(start, t.rangeStart))
}

// AwaitsBrokers reports whether a change of an ISR can end a stall, even if the availability stays the same.
func (t *Tracker) AwaitsBrokers() bool { return len(t.awaited) > 0 }

// Unfence notes that a broker is no longer fenced. If it returns true, the partitions that have the
// broker in their ISR must be set again.
func (t *Tracker) Unfence(broker int32) (wasAwaited bool) {
	delete(t.triggers, broker) // a later departure is unrelated to the previous one
	i := slices.Index(t.awaited, broker)
	if i < 0 || !t.isFollowing {
		return false
	}
	t.awaited = slices.Delete(t.awaited, i, i+1)
	return true
}

// OpenTopics yields the IDs of the topics in which a partition has an outage, in unspecified order.
func (t *Tracker) OpenTopics() iter.Seq[metadata.UUID] { return maps.Keys(t.partitions.topics) }

// AvailabilityOf returns what the state has recorded about a selected partition. It is never Undecided.
func (t *Tracker) AvailabilityOf(topic metadata.UUID, id int32) Availability {
	if open := t.partitions.waveOf(topic, id); open != nil && open.state != stalled {
		return open.state
	}
	return Available
}

// SetPartition states the availability of a partition.
func (t *Tracker) SetPartition(u *PartitionUpdate) {
	if !t.isFollowing {
		return
	}
	next := onset{state: u.Availability, minISR: u.MinISR, broker: u.Departed, beganEarlier: u.BeganEarlier}
	for _, broker := range t.awaited {
		if next.state.Kind() == "" && slices.Contains(u.ISR, broker) {
			next = onset{state: stalled, broker: broker, beganEarlier: u.BeganEarlier}
		}
	}

	if open := t.partitions.waveOf(u.Topic.ID, u.ID); open != nil {
		if open.state == next.state {
			return
		}
		outcome := next.state.outcome()
		if u.Availability == Undecided && open.state == BelowMinISR {
			outcome = EndUnknown
		}
		t.endPartition(u.Topic.ID, u.ID, u.At, outcome)
	}
	if next.state.Kind() != "" && u.IsSelected {
		t.beginPartition(u, next, u.At.Time)
	}
}

// beginPartition begins the outage of a partition at the time start, which only for a stall precedes u.
func (t *Tracker) beginPartition(u *PartitionUpdate, next onset, start int64) {
	var departure *trigger
	if next.broker != NoNode && next.state != stalled {
		departure = t.triggers.of(next.broker, u.At)
	}
	open := openPartition{start: Position{Offset: u.At.Offset, Time: start}}
	open.wave = t.rows.waveOf(next, open.start, departure)
	account := t.partitions.add(u.Topic, t.ledger.accounts.of(refTo(u.Topic)), u.ID, open)
	if !t.rows.lists(next.state.Kind()) {
		return
	}

	incident := t.updatedLedger().begin(partition{topic: account, id: u.ID}, next, span{start: start, end: u.At.Time})

	// The record of a controlled shutdown can be in an earlier batch than the changes.
	if departure != nil && departure.cause == ControlledShutdown {
		incident.Evidence.addCause(ControlledShutdown, departure.broker)
	}
}

// endPartition ends the outage of a partition, which must have one.
func (t *Tracker) endPartition(topic metadata.UUID, id int32, at Position, outcome Outcome) {
	account, open := t.partitions.remove(topic, id)
	if t.rows.lists(open.wave.state.Kind()) {
		p := partition{topic: account, id: id}
		t.rows.addPartition(p, open, at, outcome)
		t.updatedLedger().end(p, open.wave.state, at.Time, outcome)
	}
}

// EndTopic ends the outages of all partitions of a topic.
func (t *Tracker) EndTopic(topic metadata.UUID, at Position, outcome Outcome) {
	if open := t.partitions.topics[topic]; open != nil {
		for id := range open.all {
			t.endPartition(topic, id, at, outcome)
		}
	}
}

// EndMissingTopics ends the outages of the topics that state lacks.
func (t *Tracker) EndMissingTopics(state *image.Image, at Position) {
	for id := range t.partitions.topics {
		if state.Topics.ByID(id) == nil {
			t.EndTopic(id, at, EndUnknown)
		}
	}
}

// DownBrokers returns the brokers that have an outage, in unspecified order.
func (t *Tracker) DownBrokers() []int32 {
	return slices.Collect(maps.Keys(t.brokers))
}

// SetBrokerDown states that a selected broker is down.
func (t *Tracker) SetBrokerDown(id int32, at Position, cause Cause) {
	if t.brokers[id] == nil && t.Lists(BrokerFenced) {
		t.brokers[id] = newBrokerOutage(BrokerFenced, id, at, cause)
	}
}

// EndBrokerOutage states that a broker is not down.
func (t *Tracker) EndBrokerOutage(id int32, at Position, outcome Outcome) {
	if open := t.brokers[id]; open != nil && t.isFollowing {
		delete(t.brokers, id)
		t.rows.end(open, at, outcome)
	}
}

// SetDirectories states which log directories of the selected brokers have failed, each with its number of
// replicas in state. Their outages must be listed.
func (t *Tracker) SetDirectories(failed map[Directory]int, state *image.Image, at Position, cause Cause) {
	for dir, open := range t.directories {
		if failed[dir] > 0 {
			continue
		}
		outcome := Removed
		if broker := state.Brokers[dir.Broker]; broker != nil && slices.Contains(broker.Directories, dir.ID) {
			outcome = Recovered
		}
		delete(t.directories, dir)
		t.rows.end(open.Outage, at, outcome)
	}

	for dir, replicas := range failed {
		if t.directories[dir] == nil {
			t.directories[dir] = &openDirectory{Outage: newBrokerOutage(DirectoryFailed, dir.Broker, at, cause)}
			t.directories[dir].Directory = dir.ID
			t.evidenceAt(at.Time).addCause(cause, dir.Broker)
		}
		t.directories[dir].replicas = replicas
	}
}

// MoveReplicas notes the replicas that have left a failed directory, which saves counting all again.
func (t *Tracker) MoveReplicas(before, after *image.Partition, at Position) {
	if len(t.directories) == 0 || len(before.Directories) != len(before.Replicas) {
		return
	}
	for i, id := range before.Directories {
		dir := Directory{Broker: before.Replicas[i], ID: id}
		open := t.directories[dir]
		if open == nil || slices.Contains(after.Directories, id) {
			continue
		}
		open.replicas--
		if open.replicas == 0 {
			delete(t.directories, dir)
			t.rows.end(open.Outage, at, Removed)
		}
	}
}

// DeleteReplicas is like [Tracker.MoveReplicas] for a topic that is being deleted.
func (t *Tracker) DeleteReplicas(topic *image.Topic, at Position) {
	if len(t.directories) > 0 {
		for p := range topic.Partitions() {
			t.MoveReplicas(&p, new(image.Partition), at)
		}
	}
}

func newBrokerOutage(kind Kind, broker int32, at Position, cause Cause) *Outage {
	start := &trigger{cause: cause, broker: broker, offset: at.Offset}
	return &Outage{Kind: kind, Offset: at.Offset, Start: at.Time, Broker: broker, trigger: start}
}

// IsExplainedBy reports whether earlier, which has followed the preceding records, has seen the start of each
// open outage that will be listed.
func (t *Tracker) IsExplainedBy(earlier *Tracker) bool {
	for id := range t.brokers {
		if !earlier.brokers[id].hasKnownStart() {
			return false
		}
	}
	for dir := range t.directories {
		if open := earlier.directories[dir]; open == nil || !open.hasKnownStart() {
			return false
		}
	}
	for topicID, open := range t.partitions.topics {
		for id, p := range open.all {
			if p.wave.state == stalled || !t.rows.lists(p.wave.state.Kind()) {
				continue
			}
			old := earlier.partitions.waveOf(topicID, id)
			if old == nil || old.state != p.wave.state || old.beganEarlier {
				return false
			}
		}
	}
	return true
}

// Inherit gives the open outages the causes that they have in earlier, which has followed the preceding
// records. Their starts do not change.
func (t *Tracker) Inherit(earlier *Tracker) {
	for id, o := range t.brokers {
		o.inherit(earlier.brokers[id])
	}
	for dir, open := range t.directories {
		if old := earlier.directories[dir]; old != nil {
			open.inherit(old.Outage)
		}
	}

	waves := map[wave]*wave{}
	for topicID, open := range t.partitions.topics {
		for id, p := range open.all {
			old := earlier.partitions.waveOf(topicID, id)
			if old == nil || old.state != p.wave.state {
				continue
			}
			inherited := *p.wave
			inherited.trigger = old.trigger
			if waves[inherited] == nil {
				waves[inherited] = new(inherited)
				t.evidenceAt(p.start.Time).addCause(old.trigger.cause, old.trigger.broker)
			}
			open.set(id, openPartition{wave: waves[inherited], start: p.start})
		}
	}

	// The range can begin between the records of one departure.
	t.triggers = earlier.triggers
}
