package outage

import "time"

// A ledger sums up the outages of partitions by topic and by incident, as they are reported.
//
// A stall reaches back in time, and can join periods that were separate. Those are therefore kept until they
// end before the horizon, which is the earliest time at which a stall that is not yet reported can begin.
type ledger struct {
	accounts *topicAccounts
	horizon  int64

	// recent has the incidents that can still grow, oldest first. While an outage is open, it belongs to
	// the last one. An entry without topics only holds evidence, in case a stall covers its time.
	recent       []*Incident
	lastNumber   int32
	open         int
	openRecorded openCount

	incidents      longest[*Incident]
	upTo, recorded time.Duration // of all incidents that have left recent
}

// advance moves the horizon.
func (l *ledger) advance(horizon int64) {
	l.horizon = horizon
	for len(l.recent) > min(l.open, 1) && l.recent[0].span.end < horizon {
		l.settleOldest()
	}
}

// settleAll completes all incidents. No outage may be open.
func (l *ledger) settleAll() {
	for len(l.recent) > 0 {
		l.settleOldest()
	}
}

func (l *ledger) settleOldest() {
	oldest := l.recent[0]
	l.recent = l.recent[1:]
	if len(oldest.topics) > 0 {
		l.incidents.add(oldest)
		l.upTo += oldest.UpTo()
		l.recorded += oldest.Recorded
	}
}

// latestFor returns the last of l.recent, after adding a new one unless s belongs to the last.
func (l *ledger) latestFor(s span) *Incident {
	if last := len(l.recent) - 1; last >= 0 && (l.open > 0 || l.recent[last].span.joins(s)) {
		return l.recent[last]
	}
	l.lastNumber++
	latest := &Incident{Outcome: Recovered, span: s, number: l.lastNumber}
	l.recent = append(l.recent, latest)
	return latest
}

// evidenceAt returns the evidence to which an event of the present belongs.
func (l *ledger) evidenceAt(now int64) *Evidence {
	return &l.latestFor(span{start: now, end: now}).Evidence
}

// cover includes a period in which a partition had an outage, and returns the incident.
func (l *ledger) cover(p partition, s span, isClipped bool) *Incident {
	p.topic.cover(s, l.horizon)
	p.topic.addPartition(p.id)

	latest := l.latestFor(s)
	if len(latest.topics) == 0 {
		latest.span = s
	}
	latest.span = latest.span.union(s)
	latest.IsClipped = latest.IsClipped || isClipped
	for last := len(l.recent) - 1; last > 0 && l.recent[last-1].span.joins(latest.span); last-- {
		latest.absorb(l.recent[last-1])
		l.recent = append(l.recent[:last-1], latest)
	}
	if p.topic.incident != latest.number {
		p.topic.incident = latest.number
		latest.topics = append(latest.topics, p.topic)
	}
	return latest
}

// begin includes an outage that has covered s so far, and returns the incident.
func (l *ledger) begin(p partition, start onset, s span) *Incident {
	latest := l.cover(p, s, start.beganEarlier)
	l.open++
	topic := p.topic.detailed()
	topic.open.begin(s.start)
	if start.state != stalled {
		l.openRecorded.begin(s.start)
		topic.openRecorded.begin(s.start)
	}
	return latest
}

// end ends an outage that begin has included.
func (l *ledger) end(p partition, state Availability, now int64, outcome Outcome) {
	latest := l.cover(p, span{start: now, end: now}, false)
	l.open--
	topic := p.topic.detailed()
	topic.open.end(now)
	if state != stalled {
		latest.Recorded += toDuration(l.openRecorded.end(now))
		topic.recorded += topic.openRecorded.end(now)
	}

	if !outcome.HasEnd() {
		latest.Outcome = outcome
		topic.isOngoing = outcome == NotEnded
	}
}
