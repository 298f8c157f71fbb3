package timeline

// This file defines outages, and keeps the longest ones.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The limits of the outages of one kind that are kept, because a replica that flaps can cause millions.
const (
	maxOutages          = 10_000
	maxOutagePartitions = 1_000_000 // in all those outages together
)

// outageKinds maps the kind of each outage to another kind that selects it, such as that of the event that ends it.
var outageKinds = map[Kind]Kind{
	QuorumLeaderless: ControllerElected,
	PartitionStalled: PartitionStalled,
	PartitionOffline: PartitionOnline,
	UnderMinISR:      MinISRRestored,
	BrokerFenced:     BrokerUnfenced,
	DirectoryFailed:  DirectoryAdded,
}

// An Outage is a period in which the quorum, a broker, a log directory or some partitions were unavailable.
type Outage struct {
	Kind    Kind // a key of outageKinds
	Outcome Outcome

	// Offset and Start belong to the record that began the outage, EndOffset and End to the record that ended
	// it. Without such a record, they are the bounds of what was read. Times are in Unix milliseconds.
	// See also [Outage.IsEstimated].
	Offset, EndOffset int64
	Start, End        int64

	// Broker is the broker that was unavailable, that lost the directory, or whose departure began the
	// outage of the partitions. It is -1 if there is none.
	Broker    int32
	Directory metadata.UUID // for DirectoryFailed
	MinISR    int           // for UnderMinISR, the number of in-sync replicas that was required at the start

	election  Term // for QuorumLeaderless, the epoch and the leader that ended the outage
	isClipped bool // the start precedes the selected range, or the records that show the outage

	trigger *trigger
	// fault is the earlier trigger that still keeps a replica out of sync when the outage follows another, or nil.
	fault *trigger

	partitions []partitionChange
	isSorted   bool // see [Outage.sortPartitions]
}

// An Outcome is the way in which an outage ended.
type Outcome string

// The outcomes of outages.
const (
	Recovered       Outcome = "recovered"
	WentOffline     Outcome = "offline"       // another outage of the partitions follows
	WentUnderMinISR Outcome = "under-min-isr" // likewise
	Removed         Outcome = "removed"       // a deleted topic, an unregistered broker or a replaced directory
	NotEnded        Outcome = "not-ended"     // the log ends during the outage
	EndUnknown      Outcome = "unknown"       // the later records are not selected, missing or inconclusive
)

// A Cause is what the log records together with the start of an outage.
type Cause string

// The causes of outages.
const (
	ControlledShutdown Cause = "controlled-shutdown"
	Fencing            Cause = "fencing" // without the record of a controlled shutdown
	DirectoryFailure   Cause = "directory-failure"

	// causeNotShown is the cause of an outage whose start is not among the records that were read.
	causeNotShown Cause = "not-shown"
)

// Cause returns what began the outage, or "" if the log records no cause.
func (o *Outage) Cause() Cause {
	if o.trigger.cause == causeNotShown {
		return ""
	}
	return o.trigger.cause
}

// BeganEarlier reports whether the outage began before Start. Kafka records a crash only when the broker's
// session expires, and the failure of a directory only when the broker reports it.
func (o *Outage) BeganEarlier() bool {
	if o.IsEstimated() || o.isClipped {
		return o.isClipped
	}
	return o.trigger.cause != "" && o.trigger.cause != ControlledShutdown
}

// inherit takes the cause from the part of the outage that precedes the selected range, unless that is nil.
func (o *Outage) inherit(earlier *Outage) {
	if earlier != nil {
		o.trigger = earlier.trigger
		o.isClipped = true
	}
}

// IsEstimated reports whether no record marks the start. A stall begins about one session timeout before
// the fencing. The quorum can have had a leader for a short time after that leader's last record.
func (o *Outage) IsEstimated() bool { return o.Kind == PartitionStalled || o.Kind == QuorumLeaderless }

// sortPartitions sorts the partitions and removes duplicates. Most stalls are never shown, and are not sorted.
func (o *Outage) sortPartitions() {
	if !o.isSorted {
		sortByPartition(o.partitions)
		o.partitions = slices.CompactFunc(o.partitions, func(a, b partitionChange) bool {
			return comparePartitions(a, b) == 0
		})
		o.isSorted = true
	}
}

// HasEnd reports whether a record has ended the outage.
func (o *Outage) HasEnd() bool { return o.Outcome != NotEnded && o.Outcome != EndUnknown }

// Duration returns the time from Start to End, or 0 if a clock was set back by more than that.
func (o *Outage) Duration() time.Duration {
	return time.Duration(max(o.End-o.Start, 0)) * time.Millisecond
}

// compareOutages orders outages by decreasing duration, and then by their place in the log.
func compareOutages(a, b *Outage) int {
	if order := cmp.Compare(b.Duration(), a.Duration()); order != 0 {
		return order
	}
	order := cmp.Or(
		cmp.Compare(a.Offset, b.Offset),
		cmp.Compare(a.EndOffset, b.EndOffset),
		cmp.Compare(a.Kind, b.Kind),
		cmp.Compare(a.Broker, b.Broker),
		slices.Compare(a.Directory[:], b.Directory[:]),
		cmp.Compare(a.Outcome, b.Outcome),
	)
	if order != 0 {
		return order
	}
	return slices.CompareFunc(a.partitions, b.partitions, comparePartitions)
}

// topics returns the sorted names of the affected topics.
func (o *Outage) topics() []string {
	o.sortPartitions()
	var names []string
	for name := range groupByTopic(o.partitions) {
		names = append(names, name)
	}
	return names
}

// describe returns a sentence such as "partition a-0 was offline (controlled shutdown of broker 1)".
func (o *Outage) describe() string {
	switch o.Kind {
	case QuorumLeaderless:
		leader := "a controller"
		if o.election.Leader >= 0 {
			leader = fmt.Sprint("controller ", o.election.Leader)
		}
		return fmt.Sprintf("the quorum had no leader until %s was elected in epoch %d", leader, o.election.Epoch)
	case BrokerFenced:
		description := brokerName(o.Broker) + " was unavailable"
		if o.Cause() != "" {
			description += " (" + causeNames[o.Cause()] + ")"
		}
		return description + o.describeOutcome("unregistered")
	case DirectoryFailed:
		return fmt.Sprintf("log directory %s of broker %d was offline", o.Directory, o.Broker) +
			o.describeOutcome("removed")
	}

	description := o.describePartitions()
	verb := " were "
	if len(o.partitions) == 1 {
		verb = " was "
	}
	switch o.Kind {
	case PartitionStalled:
		return description + verb + "stalled (" + brokerName(o.Broker) + " stopped responding)" + o.describeOutcome("")
	case UnderMinISR:
		description += verb + fmt.Sprintf("below %s=%d", minISRKey, o.MinISR)
	default:
		description += verb + "offline"
	}
	if o.Cause() != "" {
		description += " (" + causeNames[o.Cause()] + " of " + brokerName(o.Broker) + ")"
	}
	return description + o.describeOutcome("deleted")
}

// describePartitions returns a phrase such as "2 partitions (a-0, a-1)".
func (o *Outage) describePartitions() string {
	topicCount := len(o.topics())
	return string(appendPartitions(nil, o.partitions, topicCount))
}

var causeNames = map[Cause]string{
	ControlledShutdown: "controlled shutdown",
	Fencing:            "fencing",
	DirectoryFailure:   "failed log directory",
}

// describeOutcome returns the end of the description. removal is the word for [Removed].
func (o *Outage) describeOutcome(removal string) string {
	switch o.Outcome {
	case WentOffline:
		return ", then offline"
	case WentUnderMinISR:
		return ", then below " + minISRKey
	case Removed:
		return ", then " + removal
	default:
		return ""
	}
}

// outageHeadings are the headings of [Outage.cells].
var outageHeadings = []string{"START", "END", "DURATION", "OUTAGE"}

// cells returns the outage as a row of the text form and of the HTML page.
func (o *Outage) cells() []string {
	start := formatKnownTime(o.Start)
	if o.BeganEarlier() {
		start = "before " + start
	} else if o.Kind == PartitionStalled {
		start = "about " + start
	}

	end := formatKnownTime(o.End)
	switch o.Outcome {
	case NotEnded:
		end = "not ended"
	case EndUnknown:
		end = "after " + end
	}

	return []string{start, end, qualifyDuration(o.Duration(), o), o.describe()}
}

// qualifyDuration formats the time that outages cover together, and states how exact it is.
func qualifyDuration(d time.Duration, outages ...*Outage) string {
	var isEstimated, isLowerBound bool
	isUpperBound := true
	for _, o := range outages {
		isIncomplete := o.BeganEarlier() || !o.HasEnd()
		isEstimated = isEstimated || o.IsEstimated()
		isLowerBound = isLowerBound || isIncomplete
		isUpperBound = isUpperBound && o.Kind == QuorumLeaderless && !isIncomplete
	}

	switch {
	case isUpperBound:
		return "up to " + formatDuration(d)
	case isEstimated:
		return "about " + formatDuration(d)
	case isLowerBound:
		return "at least " + formatDuration(d)
	default:
		return formatDuration(d)
	}
}

// explainStarts returns the notes on why some of outages began before the log shows them.
func explainStarts(outages []*Outage) []string {
	hasCause := func(cause Cause) bool {
		return slices.ContainsFunc(outages, func(o *Outage) bool { return o.Cause() == cause })
	}

	var notes []string
	if hasCause(Fencing) {
		notes = append(notes,
			"A crash appears in the log only when the broker is fenced, which is one broker.session.timeout.ms later.")
	}
	if hasCause(DirectoryFailure) {
		notes = append(notes, "A failed log directory appears in the log only when the broker reports the failure.")
	}
	return notes
}

// longestOutages keeps the longest outages of one kind, and counts all.
type longestOutages struct {
	kept       []*Outage
	partitions int // in kept
	total      int

	longestDropped *Outage // nil if all are kept
}

// add includes a complete outage.
func (l *longestOutages) add(o *Outage) {
	l.total++
	if l.longestDropped != nil && compareOutages(o, l.longestDropped) > 0 {
		return
	}
	l.kept = append(l.kept, o)
	l.partitions += len(o.partitions)

	// Dropping many at once keeps the cost of each outage low.
	if len(l.kept) > 2*maxOutages || l.partitions > 2*maxOutagePartitions {
		l.trim()
	}
}

// trim sorts the outages, and drops those that exceed the limits. It always keeps the longest.
func (l *longestOutages) trim() {
	slices.SortFunc(l.kept, compareOutages)
	l.partitions = 0
	for i, o := range l.kept {
		if i > 0 && (i == maxOutages || l.partitions+len(o.partitions) > maxOutagePartitions) {
			l.longestDropped = o
			l.kept = slices.Delete(l.kept, i, len(l.kept))
			return
		}
		l.partitions += len(o.partitions)
	}
}

// Outages returns the selected outages of the main history, longest first. omitted is the number of
// shorter outages that exceed the limits. Call it after the events have been read.
func (t *Timeline) Outages() (outages []*Outage, omitted int) { return t.outages.longest(maxOutages) }

// HasUnknownMinISR reports whether outages may be missing, because a selected partition had a replica out of
// sync while the log did not show its minimum ISR. It is final only after the events have been read.
func (t *Timeline) HasUnknownMinISR() bool { return t.minISRNote() != "" }

// cleanStopNote returns the note that stalls may be missing, or "".
// See conformance/upstream/kafka-clean-stop-without-shutdown-record.sh.
func (t *Timeline) cleanStopNote() string {
	stall := t.outages.firstUnclear
	if stall == nil {
		return ""
	}
	note := fmt.Sprintf("broker %d led no partition when it was fenced at %s, "+
		"so a clean stop looks the same as a crash; if it crashed, %s stalled for about %s",
		stall.Broker, formatKnownTime(stall.End), stall.describePartitions(), formatDuration(stall.Duration()))
	if t.opts.SessionTimeout == 0 && !t.outages.hasStalls() { // otherwise, the impact states the assumption
		note += ", assuming " + assumedSessionTimeout
	}
	if others := t.outages.unclearCount - 1; others > 0 {
		note += fmt.Sprintf(" (likewise for %s)", text.Count(others, "later fencing"))
	}
	return note
}

// minISRNote returns the note for [Timeline.HasUnknownMinISR], or "".
func (t *Timeline) minISRNote() string {
	var scopes []string
	switch topics := t.outages.unknownMinISRs; {
	case len(topics) > maxExamples:
		scopes = append(scopes, "for some topics ("+strings.Join(topics[:maxExamples], ", ")+", ...)")
	case len(topics) > 1:
		scopes = append(scopes, "for topics "+text.And(topics))
	case len(topics) == 1:
		scopes = append(scopes, "for topic "+topics[0])
	}
	if t.outages.lacksEarlyMinISR {
		scopes = append(scopes, "for the records that no snapshot precedes")
	}

	if len(scopes) == 0 {
		return ""
	}
	note := "the log does not show " + minISRKey + " " + text.Or(scopes) +
		", so outages below that minimum are not listed"
	if len(t.outages.unknownMinISRs) > 0 {
		note += "; to list them, pass a broker's server.properties to 'kraftctl inspect timeline --broker-config'"
	}
	return note
}
