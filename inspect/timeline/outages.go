package timeline

// This file selects the kinds of outages, and describes single outages.

import (
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// outageKinds maps the kind of each outage to another kind that selects it, such as that of the event that ends it.
var outageKinds = map[outage.Kind]Kind{
	outage.QuorumLeaderless: ControllerElected,
	outage.PartitionStalled: PartitionStalled,
	outage.PartitionOffline: PartitionOnline,
	outage.UnderMinISR:      MinISRRestored,
	outage.BrokerFenced:     BrokerUnfenced,
	outage.DirectoryFailed:  DirectoryAdded,
}

// listsOutages reports whether o selects the outages of a kind.
func (o *Options) listsOutages(kind outage.Kind) bool {
	if o.OmitsOutages || o.hasExactKinds || kind == outage.QuorumLeaderless && !o.IsAll() {
		return false
	}
	return o.wants(Kind(kind)) || o.wants(outageKinds[kind])
}

// trackerOptions returns the options that select the same outages as o.
func (o *Options) trackerOptions() outage.Options {
	opts := outage.Options{Fold: o.Fold, Timeouts: o.Timeouts, Limit: o.MaxOutages}
	for kind := range outageKinds {
		if o.listsOutages(kind) {
			opts.Kinds = append(opts.Kinds, kind)
		}
	}
	return opts
}

// OutageHeadings are the headings of [OutageCells].
var OutageHeadings = []string{"START", "END", "DURATION", "OUTAGE"}

// OutageCells returns an outage as a row of a table. The last cell is the description.
func OutageCells(o *outage.Outage) []string {
	start := formatKnownTime(o.Start)
	if o.IsClipped {
		start = "before " + start
	}

	end := formatKnownTime(o.End)
	switch o.Outcome {
	case outage.NotEnded:
		end = "not ended"
	case outage.EndUnknown:
		end = "after " + end
	}

	duration := formatDuration(o.Duration())
	if o.IsUpperBound() {
		duration = "up to " + duration
	} else if o.Kind == outage.BrokerFenced && o.BeganEarlier() {
		// A crashed broker is down before its fencing. Unlike a partition, it has no row for that time.
		duration = "at least " + duration
	}
	return []string{start, end, duration, describeOutage(o)}
}

// OutageTitle returns the title of a list that has some of all outages.
func OutageTitle(listed, all int) string {
	title := text.Count(all, "outage")
	switch {
	case listed < all:
		return fmt.Sprintf("%s; the longest of each kind (%d omitted)", title, all-listed)
	case listed > 1:
		return title + ", longest first"
	default:
		return title
	}
}

var causeNames = map[outage.Cause]string{
	outage.ControlledShutdown: "controlled shutdown",
	outage.Fencing:            "fencing",
	outage.DirectoryFailure:   "failed log directory",
}

// describeOutage returns a sentence such as "partition a-0 was offline (controlled shutdown of broker 1)".
func describeOutage(o *outage.Outage) string {
	switch o.Kind {
	case outage.QuorumLeaderless:
		leader := "a controller"
		if o.Election.Leader >= 0 {
			leader = fmt.Sprint("controller ", o.Election.Leader)
		}
		return fmt.Sprintf("the quorum had no leader until %s was elected in epoch %d", leader, o.Election.Epoch)
	case outage.BrokerFenced:
		description := brokerName(o.Broker) + " was unavailable"
		if o.Cause() != "" {
			description += " (" + causeNames[o.Cause()] + ")"
		}
		return description + describeOutcome(o.Outcome, "unregistered")
	case outage.DirectoryFailed:
		return fmt.Sprintf("log directory %s of broker %d was offline", o.Directory, o.Broker) +
			describeOutcome(o.Outcome, "removed")
	}

	description := describeOutagePartitions(o)
	verb := " were "
	if o.PartitionCount() == 1 {
		verb = " was "
	}
	switch o.Kind {
	case outage.PartitionStalled:
		description += " may have stalled"
	case outage.UnderMinISR:
		description += verb + fmt.Sprintf("below %s=%d", minISRKey, o.MinISR)
	default:
		description += verb + "offline"
	}
	if o.Cause() != "" {
		description += " (" + causeNames[o.Cause()] + " of " + brokerName(o.Broker) + ")"
	} else if o.Kind == outage.PartitionStalled {
		description += " (" + brokerName(o.Broker) + " left the ISR)"
	}
	return description + describeOutcome(o.Outcome, "deleted")
}

// describeOutagePartitions returns a phrase such as "2 partitions (a-0, a-1)".
func describeOutagePartitions(o *outage.Outage) string {
	var examples []partitionChange
	for topic, id := range o.Partitions() {
		examples = append(examples, partitionChange{topic: topic, partition: id})
		if len(examples) == maxExamples {
			break
		}
	}
	return string(appendPartitions(nil, examples, o.PartitionCount(), len(o.Topics())))
}

// describeOutcome returns the end of a description. removal is the word for [outage.Removed].
func describeOutcome(outcome outage.Outcome, removal string) string {
	switch outcome {
	case outage.WentOffline:
		return ", then offline"
	case outage.WentUnderMinISR:
		return ", then below " + minISRKey
	case outage.Removed:
		return ", then " + removal
	default:
		return ""
	}
}

// OutageRanges returns the partition numbers of each of the topics of o, such as "0-11,14".
func OutageRanges(o *outage.Outage) []string {
	changes := make([]partitionChange, 0, o.PartitionCount())
	for topic, id := range o.Partitions() {
		changes = append(changes, partitionChange{topic: topic, partition: id})
	}
	var ranges []string
	for _, partitions := range groupByTopic(changes) {
		ranges = append(ranges, string(appendRanges(nil, partitions, partitionID)))
	}
	return ranges
}

// formatDuration formats a duration with a precision that suits its length.
func formatDuration(d time.Duration) string {
	switch {
	case d >= time.Minute:
		d = d.Round(time.Second)
	case d >= time.Second:
		d = d.Round(time.Second / 10)
	}
	return d.String()
}
