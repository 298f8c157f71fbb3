package outage

// This file lets the partitions with the same cause, start and end share an outage.

import "slices"

// An onset has what partitions must have in common at their start to share an outage.
type onset struct {
	state        Availability
	minISR       int
	broker       int32 // the broker that departed, UnshownBroker or NoNode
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

// A stall is the time in which one partition may have waited for a broker.
type stall struct {
	stallKey
	cause     Cause // "" if the broker has only left the ISR
	partition partition
	start     int64
	end       Position
}

// A stallKey has what stalls must have in common to share an outage, apart from their cause and their times.
type stallKey struct {
	broker    int32
	next      Availability
	isClipped bool
}

// A growingOutage is an outage that further partitions can join.
type growingOutage[Key comparable] struct {
	*Outage
	key      Key
	firstEnd int64 // the time at which its first partition ended
}

// A rowBuilder collects the outages of the selected kinds.
type rowBuilder struct {
	fold     int64 // in milliseconds
	accounts *topicAccounts
	complete map[Kind]*longest[*Outage]

	waves         map[onset]*wave         // the latest of each onset
	growing       []growingOutage[ending] // oldest first
	latestGrowing map[ending]growingOutage[ending]

	growingStalls []growingOutage[stallKey] // oldest first
	spareStalls   []*Outage                 // too short to be kept; a replica that flaps causes one after another
}

func newRowBuilder(opts Options, accounts *topicAccounts) rowBuilder {
	b := rowBuilder{
		accounts:      accounts,
		fold:          opts.Fold.Milliseconds(),
		complete:      map[Kind]*longest[*Outage]{},
		waves:         map[onset]*wave{},
		latestGrowing: map[ending]growingOutage[ending]{},
	}
	for _, kind := range opts.Kinds {
		b.complete[kind] = &longest[*Outage]{limit: opts.Limit, sizeLimit: opts.SizeLimit}
	}
	return b
}

// lists reports whether the outages of a kind are selected.
func (b *rowBuilder) lists(kind Kind) bool { return b.complete[kind] != nil }

// waveOf returns the wave of a partition whose outage begins at a position. departure may be nil.
func (b *rowBuilder) waveOf(start onset, at Position, departure *trigger) *wave {
	latest := b.waves[start]
	if latest != nil && isWithin(at.Time, latest.time, b.fold) && (departure == nil || departure == latest.trigger) {
		return latest
	}

	latest = &wave{onset: start, trigger: departure, time: at.Time}
	switch {
	case start.state == stalled:
		latest.trigger = &trigger{cause: Fencing, broker: start.broker, offset: at.Offset}
	case start.beganEarlier:
		latest.trigger = &trigger{cause: CauseNotShown, broker: max(start.broker, NoNode), offset: at.Offset}
	case departure == nil:
		latest.trigger = &trigger{broker: NoNode, offset: at.Offset}
	}
	b.waves[start] = latest
	return latest
}

// addPartition includes the outage of a partition that has ended.
func (b *rowBuilder) addPartition(p partition, open openPartition, end Position, outcome Outcome) {
	key := ending{wave: open.wave, outcome: outcome}
	if latest, exists := b.latestGrowing[key]; exists && isWithin(end.Time, latest.firstEnd, b.fold) {
		latest.add(p, open.start, end)
		return
	}
	for len(b.growing) > 0 && !isWithin(end.Time, b.growing[0].firstEnd, b.fold) {
		b.completeOldest()
	}

	o := &Outage{
		Kind:       open.wave.state.Kind(),
		Outcome:    outcome,
		Offset:     open.start.Offset,
		EndOffset:  end.Offset,
		Start:      open.start.Time,
		End:        end.Time,
		IsClipped:  open.wave.beganEarlier,
		Broker:     open.wave.trigger.broker,
		MinISR:     open.wave.minISR,
		trigger:    open.wave.trigger,
		accounts:   b.accounts,
		partitions: []listedPartition{p.listed()},
	}
	latest := growingOutage[ending]{Outage: o, key: key, firstEnd: end.Time}
	b.growing = append(b.growing, latest)
	b.latestGrowing[key] = latest
}

// completeOldest keeps further partitions from joining the oldest growing outage.
func (b *rowBuilder) completeOldest() {
	oldest := b.growing[0]
	if len(b.growing) == 1 {
		b.growing = b.growing[:0] // keeps the capacity
	} else {
		b.growing = b.growing[1:]
	}
	if b.latestGrowing[oldest.key] == oldest {
		delete(b.latestGrowing, oldest.key)
	}
	b.complete[oldest.Kind].add(oldest.Outage)
}

// addStall includes a stall.
func (b *rowBuilder) addStall(s *stall) {
	for i := len(b.growingStalls) - 1; i >= 0; i-- {
		g := &b.growingStalls[i]
		if g.key != s.stallKey || g.trigger.cause != s.cause {
			continue
		}
		if isWithin(s.end.Time, g.firstEnd, b.fold) && isWithin(s.start, g.Start, b.fold) {
			g.add(s.partition, Position{Offset: s.end.Offset, Time: s.start}, s.end)
			return
		}
	}

	ended := 0
	for ended < len(b.growingStalls) && !isWithin(s.end.Time, b.growingStalls[ended].firstEnd, b.fold) {
		ended++
	}
	b.completeStalls(ended)

	o := b.allocateStall()
	*o.trigger = trigger{cause: s.cause, broker: s.broker, offset: s.end.Offset}
	*o = Outage{
		Kind:       PartitionStalled,
		Outcome:    s.next.outcome(),
		Offset:     s.end.Offset,
		EndOffset:  s.end.Offset,
		Start:      s.start,
		End:        s.end.Time,
		IsClipped:  s.isClipped,
		Broker:     s.broker,
		trigger:    o.trigger,
		accounts:   b.accounts,
		partitions: append(o.partitions[:0], s.partition.listed()),
	}
	b.growingStalls = append(b.growingStalls, growingOutage[stallKey]{Outage: o, key: s.stallKey, firstEnd: s.end.Time})
}

// allocateStall returns an outage with a trigger of its own.
func (b *rowBuilder) allocateStall() *Outage {
	last := len(b.spareStalls) - 1
	if last < 0 {
		return &Outage{trigger: new(trigger)}
	}
	spare := b.spareStalls[last]
	b.spareStalls = b.spareStalls[:last]
	return spare
}

// completeStalls keeps further partitions from joining the given number of the oldest stalls.
func (b *rowBuilder) completeStalls(count int) {
	if count == 0 {
		return
	}
	list := b.complete[PartitionStalled]
	for _, g := range b.growingStalls[:count] {
		if !list.add(g.Outage) {
			b.spareStalls = append(b.spareStalls, g.Outage)
		}
	}
	b.growingStalls = slices.Delete(b.growingStalls, 0, count)
}

// end completes the outage of a broker or a directory.
func (b *rowBuilder) end(o *Outage, at Position, outcome Outcome) {
	o.EndOffset = at.Offset
	o.End = at.Time
	o.Outcome = outcome
	b.complete[o.Kind].add(o)
}

// completeAll keeps further partitions from joining any outage so far.
func (b *rowBuilder) completeAll() {
	for len(b.growing) > 0 {
		b.completeOldest()
	}
	b.completeStalls(len(b.growingStalls))
	clear(b.waves)
}
