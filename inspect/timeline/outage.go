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

// outageEnds maps the kind of each outage, which is the kind of event that begins it, to the kind that ends it.
var outageEnds = map[Kind]Kind{
	PartitionOffline: PartitionOnline,
	UnderMinISR:      MinISRRestored,
	BrokerFenced:     BrokerUnfenced,
	DirectoryFailed:  DirectoryAdded,
}

// An Outage is a period in which a broker, a log directory or some partitions were unavailable.
type Outage struct {
	Kind    Kind // a key of outageEnds
	Outcome Outcome

	// Offset and Start belong to the record that began the outage, EndOffset and End to the record that ended
	// it. Without such a record, they are the bounds of what was read. Times are in Unix milliseconds.
	Offset, EndOffset int64
	Start, End        int64

	// Broker is the broker that was unavailable, that lost the directory, or whose departure began the
	// outage of the partitions. It is -1 if there is none.
	Broker    int32
	Directory metadata.UUID // for DirectoryFailed
	MinISR    int           // for UnderMinISR, the number of in-sync replicas that was required at the start

	trigger    *trigger
	partitions []partitionChange // sorted once the outage is complete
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
	return o.trigger.cause != "" && o.trigger.cause != ControlledShutdown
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
	return cmp.Or(
		cmp.Compare(a.Offset, b.Offset),
		cmp.Compare(a.EndOffset, b.EndOffset),
		cmp.Compare(a.Kind, b.Kind),
		cmp.Compare(a.Broker, b.Broker),
		slices.Compare(a.Directory[:], b.Directory[:]),
		slices.CompareFunc(a.partitions, b.partitions, comparePartitions),
	)
}

// topics returns the sorted names of the affected topics.
func (o *Outage) topics() []string {
	var names []string
	for name := range groupByTopic(o.partitions) {
		names = append(names, name)
	}
	return names
}

// describe returns a sentence such as "partition a-0 was offline (controlled shutdown of broker 1)".
func (o *Outage) describe() string {
	switch o.Kind {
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

	verb := " were "
	if len(o.partitions) == 1 {
		verb = " was "
	}
	state := "offline"
	if o.Kind == UnderMinISR {
		state = fmt.Sprintf("below %s=%d", minISRKey, o.MinISR)
	}
	description := string(appendPartitions(nil, o.partitions, len(o.topics()))) + verb + state
	if o.Cause() != "" {
		description += " (" + causeNames[o.Cause()] + " of " + brokerName(o.Broker) + ")"
	}
	return description + o.describeOutcome("deleted")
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
	}

	end := formatKnownTime(o.End)
	switch o.Outcome {
	case NotEnded:
		end = "not ended"
	case EndUnknown:
		end = "after " + end
	}

	duration := formatDuration(o.Duration())
	if o.BeganEarlier() || !o.HasEnd() {
		duration = "at least " + duration
	}
	return []string{start, end, duration, o.describe()}
}

// explainStarts returns the notes on why some of outages began before the log shows them.
func explainStarts(outages []*Outage) []string {
	hasCause := func(cause Cause) bool {
		return slices.ContainsFunc(outages, func(o *Outage) bool { return o.Cause() == cause })
	}

	var notes []string
	if hasCause(Fencing) { // see conformance/upstream/kafka-clean-stop-without-shutdown-record.sh
		notes = append(notes,
			"A crash appears in the log only when the broker is fenced, so such an outage began earlier.",
			"Kafka does not record the controlled shutdown of a broker that leads no partition.")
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
	return "the log does not show " + minISRKey + " " + text.Or(scopes) +
		", so outages below that minimum are not listed"
}
