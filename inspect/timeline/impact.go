package timeline

// This file answers the first questions of a post-mortem: what clients could not do, for how long, and why.

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// These limits let the impact fit into 24 lines of 120 columns.
const (
	maxImpactTopics = 6
	maxImpactFaults = 8
	maxNamesWidth   = 38
	maxFaultWidth   = 110 // of all cells of a row
)

// An impact summarizes the outages of the quorum, partitions and log directories, for the text and the page.
type impact struct {
	Quorum         string // a sentence, or "" if the quorum has no outage
	Topics, Faults impactTable
	Assumption     string // a sentence, or "" if no estimate rests on a default
	NoOutages      string // a sentence that replaces all other fields, or ""
}

// An impactTable is omitted if it has no rows.
type impactTable struct {
	Title    string
	Headings []string
	Rows     [][]string
}

// An outageGroup is the outages that have a topic or a fault in common.
type outageGroup struct {
	topic    string
	outages  []*Outage
	duration time.Duration // overlapping outages count once
}

// newOutageGroup sorts outages by their start, and returns them as a group.
func newOutageGroup(topic string, outages []*Outage) outageGroup {
	slices.SortStableFunc(outages, func(a, b *Outage) int { return cmp.Compare(a.Start, b.Start) })
	var total, coveredUntil int64
	for _, o := range outages {
		total += max(o.End-max(o.Start, coveredUntil), 0)
		coveredUntil = max(coveredUntil, o.End)
	}
	return outageGroup{topic: topic, outages: outages, duration: time.Duration(total) * time.Millisecond}
}

// describeDuration returns a phrase such as "about 12s".
func (g outageGroup) describeDuration() string { return qualifyDuration(g.duration, g.outages...) }

// hasEnded reports whether the log continues after all outages of the group.
func (g outageGroup) hasEnded() bool {
	return !slices.ContainsFunc(g.outages, func(o *Outage) bool { return o.Outcome == NotEnded })
}

// summarize returns the impact of the outages of t. Call it after the events have been read.
func summarize(t *Timeline) *impact {
	outages, omitted := t.Outages()
	if len(outages) == 0 {
		return &impact{NoOutages: describeNoOutages(t)}
	}

	result := new(impact)
	gaps := sliceutil.Filter(outages, func(o *Outage) bool { return o.Kind == QuorumLeaderless })
	if len(gaps) > 0 {
		result.Quorum = fmt.Sprintf("The quorum had no leader for %s in total (%s)",
			newOutageGroup("", gaps).describeDuration(), text.Count(len(gaps), "gap"))
	}

	ofPartitions := sliceutil.Filter(outages, func(o *Outage) bool { return len(o.partitions) > 0 })
	result.Topics = summarizeTopics(ofPartitions, t.HasUnknownMinISR())
	result.Faults = summarizeFaults(sliceutil.Reject(outages, func(o *Outage) bool { return o.Kind == BrokerFenced }))
	if omitted > 0 {
		result.Faults.Title += fmt.Sprintf(" (all totals omit the %s)", text.Count(omitted, "shortest outage"))
	}
	if t.opts.SessionTimeout == 0 && t.outages.hasStalls() {
		result.Assumption = "The estimates assume " + assumedSessionTimeout
	}
	return result
}

// describeNoOutages returns the sentence for a timeline without outages, or "" if it has not looked for any.
func describeNoOutages(t *Timeline) string {
	hasFollowedRecords := t.outages.pausedAt != position{}
	switch {
	case !hasFollowedRecords, len(t.outages.complete) == 0, t.opts.User != "":
		return ""
	case t.opts.IsAll() && len(t.opts.Kinds) == 0:
		return "The log shows no outages in this period"
	default:
		return "The log shows no outages in this period that match the filters"
	}
}

// summarizeTopics returns the topics that had an unavailable partition for the longest time.
func summarizeTopics(outages []*Outage, mayLackOutages bool) impactTable {
	byTopic := map[string][]*Outage{}
	for _, o := range outages {
		for topic := range groupByTopic(o.partitions) {
			if list := byTopic[topic]; len(list) == 0 || list[len(list)-1] != o {
				byTopic[topic] = append(list, o)
			}
		}
	}
	groups := make([]outageGroup, 0, len(byTopic))
	for topic, list := range byTopic {
		groups = append(groups, newOutageGroup(topic, list))
	}

	table := impactTable{Headings: []string{"TOPIC", "PARTITIONS", "TOTAL"}}
	table.Title = describeTopics(len(groups), newOutageGroup("", outages), mayLackOutages)
	for _, g := range keepLongest(groups, maxImpactTopics, &table.Title) {
		total := g.describeDuration()
		if !g.hasEnded() {
			total += ", not ended"
		}
		table.Rows = append(table.Rows, []string{g.topic, strconv.Itoa(g.countPartitions()), total})
	}
	return table
}

// describeTopics returns the headline for all outages of partitions, which affect count topics.
func describeTopics(count int, all outageGroup, mayLackOutages bool) string {
	claim := text.Count(count, "topic") + " had partitions that could not be written with acks=all, for "
	switch {
	case !mayLackOutages:
		return claim + all.describeDuration() + " in total"
	case slices.ContainsFunc(all.outages, (*Outage).IsEstimated):
		return "At least " + claim + all.describeDuration() + " or more"
	default:
		return "At least " + claim + "at least " + formatDuration(all.duration) + " in total"
	}
}

// countPartitions returns the number of different partitions of g.topic in the outages.
func (g outageGroup) countPartitions() int {
	ids := map[int32]bool{}
	for _, o := range g.outages {
		for _, p := range o.partitions {
			if p.topic == g.topic {
				ids[p.partition] = true
			}
		}
	}
	return len(ids)
}

// keepLongest returns up to limit groups, longest first. It adds to title if there are more.
func keepLongest(groups []outageGroup, limit int, title *string) []outageGroup {
	slices.SortFunc(groups, func(a, b outageGroup) int {
		if order := cmp.Or(cmp.Compare(b.duration, a.duration), strings.Compare(a.topic, b.topic)); order != 0 {
			return order
		}
		return compareStarts(a, b) // too slow for topics, thousands of which can share one outage
	})
	if len(groups) > limit {
		*title += fmt.Sprintf("; the longest %d", limit)
	}
	return groups[:min(len(groups), limit)]
}

func compareStarts(a, b outageGroup) int {
	if order := cmp.Compare(a.outages[0].Start, b.outages[0].Start); order != 0 {
		return order
	}
	return compareOutages(a.outages[0], b.outages[0])
}

// A fault identifies the record that shows why outages began.
type fault struct {
	cause  Cause
	broker int32
	offset int64
	isGap  bool
}

func faultOf(o *Outage) fault {
	origin := cmp.Or(o.fault, o.trigger)
	return fault{cause: origin.cause, broker: origin.broker, offset: origin.offset, isGap: o.Kind == QuorumLeaderless}
}

// summarizeFaults returns the faults with the longest outages, in order of time.
func summarizeFaults(outages []*Outage) impactTable {
	var groups []outageGroup
	for _, list := range sliceutil.GroupBy(outages, faultOf) {
		groups = append(groups, newOutageGroup("", list))
	}

	table := impactTable{Headings: []string{"START", "DURATION", "FAULT", "UNAVAILABLE"}}
	table.Title = text.Count(len(groups), "fault") + " caused the outages"
	groups = keepLongest(groups, maxImpactFaults, &table.Title)
	slices.SortFunc(groups, compareStarts)

	var startWidth, durationWidth, faultWidth int
	for _, g := range groups {
		start := g.describeStart()
		duration := g.describeDuration()
		fault := g.describeFault()
		table.Rows = append(table.Rows, []string{start, duration, fault})
		startWidth = max(startWidth, len(start))
		durationWidth = max(durationWidth, len(duration), len("DURATION"))
		faultWidth = max(faultWidth, len(fault))
	}
	namesWidth := min(maxFaultWidth-startWidth-durationWidth-faultWidth, maxNamesWidth)
	for i, g := range groups {
		table.Rows[i] = append(table.Rows[i], g.describeVictims(namesWidth))
	}
	return table
}

// describeStart returns the time at which the first outage of the group began.
func (g outageGroup) describeStart() string {
	first := g.outages[0]
	if first.Start <= 0 {
		return "-"
	}
	start := time.UnixMilli(first.Start).UTC()
	if first.isClipped {
		// The format omits the milliseconds, and an upper bound must be rounded up.
		return "before " + start.Add(time.Second-time.Millisecond).Format(time.RFC3339)
	}
	return start.Format(time.RFC3339)
}

// describeFault returns a phrase such as "controlled shutdown of broker 1".
func (g outageGroup) describeFault() string {
	f := faultOf(g.outages[0])
	isAbrupt := slices.ContainsFunc(g.outages, func(o *Outage) bool { return cmp.Or(o.fault, o.trigger).isAbrupt })
	switch {
	case f.isGap:
		return describeHandover(f.broker, g.outages[0].election.Leader)
	case f.cause == Fencing && isAbrupt:
		return brokerName(f.broker) + " stopped responding"
	case f.cause == Fencing:
		return "crash or clean stop of " + brokerName(f.broker)
	case f.cause == causeNotShown:
		return "not in the records that were read"
	case f.cause != "":
		return causeNames[f.cause] + " of " + brokerName(f.broker)
	case f.broker != unknownNode:
		return brokerName(f.broker) + " left the ISR"
	default:
		return "not recorded"
	}
}

// describeHandover names the leaders before and after a gap in the quorum. It does not name a reason,
// because the log has the same records after a crash and after a planned restart.
func describeHandover(previous, next int32) string {
	switch {
	case next < 0:
		return "election of a controller"
	case previous < 0:
		return fmt.Sprint("election of controller ", next)
	case previous == next:
		return fmt.Sprint("re-election of controller ", next)
	default:
		return fmt.Sprintf("controller %d replaced controller %d", next, previous)
	}
}

// describeVictims names what was unavailable, or counts the topics if their names exceed width.
func (g outageGroup) describeVictims(width int) string {
	topics := map[string]bool{}
	for _, o := range g.outages {
		for topic := range groupByTopic(o.partitions) {
			topics[topic] = true
		}
	}
	switch first := g.outages[0]; {
	case first.Kind == QuorumLeaderless:
		return "the quorum"
	case len(topics) == 0:
		return "log directory " + first.Directory.String()
	}

	names := slices.Sorted(maps.Keys(topics))
	for count := min(len(names), width); count > 0; count-- {
		list := strings.Join(names[:count], ", ")
		if count < len(names) {
			list += " and " + text.Count(len(names)-count, "more topic")
		}
		if len(list) <= width {
			return list
		}
	}
	return text.Count(len(names), "topic")
}

// writeText writes the impact as comment lines.
func (i *impact) writeText(out io.Writer) {
	if i.NoOutages != "" {
		fmt.Fprintln(out, "#", i.NoOutages)
	}
	if i.Quorum != "" {
		fmt.Fprintln(out, "#", i.Quorum)
	}
	for _, section := range []impactTable{i.Topics, i.Faults} {
		listed := commentTable("# "+section.Title, section.Headings...)
		for _, row := range section.Rows {
			listed.AddStrings(row)
		}
		fmt.Fprint(out, listed)
	}
	if i.Assumption != "" {
		fmt.Fprintln(out, "#", i.Assumption)
	}
}
