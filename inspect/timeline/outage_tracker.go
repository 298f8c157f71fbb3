package timeline

// This file pairs the starts of outages with their ends.

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// maxTriggerPauseMillis is the longest pause between the records of one departure. The controller writes
// them at once, but divides many records into batches, each of which has its own time.
const maxTriggerPauseMillis = 1000

// A position is the offset of a record, and its time in Unix milliseconds.
type position struct{ offset, time int64 }

// A trigger is one departure of a broker, or another reason for outages to begin. Its cause is set late,
// because Kafka changes the partitions before it fences the broker or records the failed directory.
type trigger struct {
	cause    Cause
	lastTime int64 // of its latest record
}

// An onset has what partitions must have in common at their start to share an outage.
type onset struct {
	kind         Kind
	minISR       int
	broker       int32 // the broker that departed, or unknownNode
	beganEarlier bool  // the start is not among the records
}

// A wave consists of the partitions that have the same onset within [Options.Fold]. Those that also
// have the same outcome within that interval share an outage.
type wave struct {
	onset
	trigger *trigger
	time    int64 // of the first partition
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
}

// An outageTracker collects the outages of one history. It ignores all changes unless it is following
// the records, so the zero value does nothing.
type outageTracker struct {
	opts *Options

	// isFollowing is true from the first selected record of a stretch to the stretch's end.
	isFollowing bool
	// pausedAt has the offset after the last record that was followed, and the time of that record.
	pausedAt position

	topics      map[metadata.UUID]*openTopic
	brokers     map[int32]*Outage
	directories map[int32][]*Outage // by broker

	triggers map[int32]*trigger // the latest of each broker
	waves    map[onset]*wave    // the latest of each onset

	growing       []growingOutage // oldest first
	latestGrowing map[ending]growingOutage

	complete       map[Kind]*longestOutages // has an entry for each selected kind
	countsByBroker map[int32]int            // of the kind BrokerFenced

	// These fields are the reasons for [Timeline.HasUnknownMinISR].
	unknownMinISRs   []string // the first topics that have no value in a complete state
	lacksEarlyMinISR bool     // the records that no snapshot precedes have changed an ISR
}

// newOutageTracker returns a tracker for the outages that opts selects. An outage is selected together with
// the kind of event that begins it, or the kind that ends it.
func newOutageTracker(opts *Options) outageTracker {
	complete := map[Kind]*longestOutages{}
	for start, end := range outageEnds {
		if !opts.hasExactKinds && (opts.wants(start) || opts.wants(end)) {
			complete[start] = new(longestOutages)
		}
	}
	return outageTracker{
		opts:           opts,
		topics:         map[metadata.UUID]*openTopic{},
		brokers:        map[int32]*Outage{},
		directories:    map[int32][]*Outage{},
		triggers:       map[int32]*trigger{},
		waves:          map[onset]*wave{},
		latestGrowing:  map[ending]growingOutage{},
		complete:       complete,
		countsByBroker: map[int32]int{},
	}
}

// tracks reports whether an outage of the given kind can begin now.
func (t *outageTracker) tracks(kind Kind) bool { return t.isFollowing && t.complete[kind] != nil }

// tracksBroker is like tracks, and also requires that the records about a broker are selected.
func (t *outageTracker) tracksBroker(kind Kind, id int32) bool {
	return t.tracks(kind) && t.opts.MatchesRecord(&metadata.FenceBrokerRecord{Id: id}, 0)
}

// isWithinFold reports whether two times are close enough for partitions to share an outage.
func (t *outageTracker) isWithinFold(a, b int64) bool {
	return max(a-b, b-a) <= t.opts.Fold.Milliseconds()
}

// triggerOf returns the departure of a broker to which a record with the given time belongs.
func (t *outageTracker) triggerOf(broker int32, time int64) *trigger {
	latest := t.triggers[broker]
	if latest == nil || max(time-latest.lastTime, latest.lastTime-time) > maxTriggerPauseMillis {
		latest = new(trigger)
		t.triggers[broker] = latest
	}
	latest.lastTime = time
	return latest
}

// attribute sets the cause of the outages that begin with the departure of a broker at the given time.
func (t *outageTracker) attribute(broker int32, time int64, cause Cause) {
	if t.isFollowing {
		t.triggerOf(broker, time).cause = cause
	}
}

// beginPartition begins the outage of a partition, unless it has one.
func (t *outageTracker) beginPartition(topic *image.Topic, id int32, at position, start onset) {
	if !t.tracks(start.kind) {
		return
	}

	open := t.topics[topic.ID]
	if open == nil {
		open = &openTopic{name: topic.Name, partitions: map[int32]openPartition{}}
		t.topics[topic.ID] = open
	}
	if _, isOpen := open.partitions[id]; !isOpen {
		open.partitions[id] = openPartition{wave: t.waveOf(start, at.time), start: at}
	}
}

// waveOf returns the wave of a partition whose outage begins at the given time.
func (t *outageTracker) waveOf(start onset, time int64) *wave {
	var departure *trigger
	if start.broker != unknownNode {
		departure = t.triggerOf(start.broker, time)
	}
	latest := t.waves[start]
	if latest != nil && t.isWithinFold(time, latest.time) && cmp.Or(departure, latest.trigger) == latest.trigger {
		return latest
	}

	latest = &wave{onset: start, trigger: departure, time: time}
	if start.beganEarlier {
		latest.trigger = &trigger{cause: causeNotShown}
	} else if departure == nil {
		latest.trigger = new(trigger)
	}
	t.waves[start] = latest
	return latest
}

// endPartition ends the outage of a partition, if it has one.
func (t *outageTracker) endPartition(topic metadata.UUID, id int32, at position, outcome Outcome) {
	open := t.topics[topic]
	if open == nil {
		return
	}
	p, isOpen := open.partitions[id]
	if !isOpen {
		return
	}
	delete(open.partitions, id)
	if len(open.partitions) == 0 {
		delete(t.topics, topic)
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
		Kind:      p.wave.kind,
		Outcome:   outcome,
		Offset:    p.start.offset,
		EndOffset: end.offset,
		Start:     p.start.time,
		End:       end.time,
		Broker:    p.wave.broker,
		MinISR:    p.wave.minISR,
		trigger:   p.wave.trigger,
	}
	latest := growingOutage{Outage: o, ending: key, firstEnd: end.time}
	t.growing = append(t.growing, latest)
	t.latestGrowing[key] = latest
	return o
}

// completeOldest keeps further partitions from joining the oldest growing outage.
func (t *outageTracker) completeOldest() {
	oldest := t.growing[0]
	t.growing = t.growing[1:]
	if t.latestGrowing[oldest.ending] == oldest {
		delete(t.latestGrowing, oldest.ending)
	}

	// A partition that flaps within the interval has joined several times.
	slices.SortFunc(oldest.partitions, comparePartitions)
	oldest.partitions = slices.Compact(oldest.partitions)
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

// beginBroker begins the outage of a broker that is fenced, unless it has one.
func (t *outageTracker) beginBroker(id int32, at position, cause Cause) {
	if t.tracksBroker(BrokerFenced, id) && t.brokers[id] == nil {
		t.brokers[id] = newBrokerOutage(BrokerFenced, id, at, cause)
		t.countsByBroker[id]++
	}
}

// endBroker ends the outage of a broker, if it has one. A later departure is unrelated to that outage.
func (t *outageTracker) endBroker(id int32, at position, outcome Outcome) {
	delete(t.triggers, id)
	if o := t.brokers[id]; o != nil {
		delete(t.brokers, id)
		t.end(o, at, outcome)
	}
}

// beginDirectory begins the outage of a log directory that has failed, unless it has one.
func (t *outageTracker) beginDirectory(broker int32, id metadata.UUID, at position, cause Cause) {
	isOpen := slices.ContainsFunc(t.directories[broker], func(o *Outage) bool { return o.Directory == id })
	if !isOpen && t.tracksBroker(DirectoryFailed, broker) {
		o := newBrokerOutage(DirectoryFailed, broker, at, cause)
		o.Directory = id
		t.directories[broker] = append(t.directories[broker], o)
	}
}

// endDirectories ends the outages of a broker's directories for which outcomeOf returns an outcome.
func (t *outageTracker) endDirectories(broker int32, at position, outcomeOf func(metadata.UUID) Outcome) {
	var remaining []*Outage
	for _, o := range t.directories[broker] {
		if outcome := outcomeOf(o.Directory); outcome != "" {
			t.end(o, at, outcome)
		} else {
			remaining = append(remaining, o)
		}
	}

	delete(t.directories, broker)
	if remaining != nil {
		t.directories[broker] = remaining
	}
}

// endNode ends the outages of a broker and of its directories.
func (t *outageTracker) endNode(broker int32, at position, outcome Outcome) {
	t.endBroker(broker, at, outcome)
	t.endDirectories(broker, at, func(metadata.UUID) Outcome { return outcome })
}

func newBrokerOutage(kind Kind, broker int32, at position, cause Cause) *Outage {
	return &Outage{Kind: kind, Offset: at.offset, Start: at.time, Broker: broker, trigger: &trigger{cause: cause}}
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

// hasOpen reports whether any outage has not ended.
func (t *outageTracker) hasOpen() bool { return len(t.topics)+len(t.brokers)+len(t.directories) > 0 }

// endAll ends all outages at the position of the pause.
func (t *outageTracker) endAll(outcome Outcome) {
	for topic := range t.topics {
		t.endTopic(topic, t.pausedAt, outcome)
	}
	for _, broker := range slices.AppendSeq(slices.Collect(maps.Keys(t.brokers)), maps.Keys(t.directories)) {
		t.endNode(broker, t.pausedAt, outcome)
	}

	for len(t.growing) > 0 {
		t.completeOldest()
	}
	clear(t.waves)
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
