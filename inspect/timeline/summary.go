package timeline

// This file answers the first questions of a post-mortem: which writes may have failed, for how long, and
// what the log shows about that time.

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// These limits let a short summary fit into 24 lines.
const (
	maxSummaryTopics    = 6
	maxSummaryIncidents = MaxListedOutages
	maxNamesWidth       = 24
	maxNamedBrokers     = 5
)

// A Summary describes the outages of a timeline in words, for the text and the page. Any part can be empty.
type Summary struct {
	Headline          string
	Topics, Incidents SummaryTable
	Quorum            string
	Limits            string // the assumed timeouts, and what the log does not show
}

// A SummaryTable is omitted if it has no rows.
type SummaryTable struct {
	Headings []string
	Rows     [][]string
	Omission string // a sentence about the rows that are left out, or ""
}

// A scope tells what a reading of the log has covered.
type scope struct {
	timeouts outage.Timeouts // as far as they are known

	partitionKinds int  // how many of the three kinds of outages of partitions are selected
	isSearched     bool // the reading has looked for outages
	isFiltered     bool
	endsBeforeLog  bool
	hasDiverged    bool

	lacksMinISR, hasEarlyRecords, hasUnreadableRecords bool
}

// partitionOutageKinds are the kinds of outages that make up the incidents.
var partitionOutageKinds = []outage.Kind{outage.PartitionStalled, outage.PartitionOffline, outage.UnderMinISR}

// summarize describes a report. If isShort is true, the tables have only the longest topics and incidents.
func summarize(report *outage.Report, s scope, isShort bool) *Summary {
	topicLimit := report.TopicCount
	incidentLimit := outage.MaxListed
	if isShort {
		topicLimit = maxSummaryTopics
		incidentLimit = maxSummaryIncidents
	}

	summary := &Summary{
		Headline:  describeImpact(report, s),
		Topics:    summarizeTopics(report, topicLimit),
		Incidents: summarizeIncidents(report, incidentLimit),
		Quorum:    describeGaps(report),
	}
	for _, table := range []*SummaryTable{&summary.Topics, &summary.Incidents} {
		if isShort && table.Omission != "" {
			table.Omission += "; pass --limit 0 to list all"
		}
	}
	if summary.Headline != "" || report.OutageCount > 0 && s.hasUnreadableRecords {
		summary.Limits = describeLimits(s)
	}
	return summary
}

// describeImpact returns the headline, or "" if the reading has not looked for the outages of partitions.
func describeImpact(report *outage.Report, s scope) string {
	hasAllKinds := s.partitionKinds == len(partitionOutageKinds)
	if report.IncidentCount == 0 {
		if !s.isSearched || report.OutageCount > 0 && !hasAllKinds {
			return ""
		}
		return describeNoIncidents(report, s)
	}

	headline := "Writes with acks=all may have failed for"
	if !hasAllKinds {
		headline = "The selected kinds of outages lasted"
	}
	headline += fmt.Sprintf(" up to %s in %s",
		formatDuration(report.UpTo), text.Count(report.IncidentCount, "incident"))
	if s.lacksMinISR {
		headline += ", plus any time below an unknown " + minISRKey
	}

	recorded := formatDuration(report.Recorded)
	switch report.Recorded {
	case 0:
		recorded = "none"
	case report.UpTo:
		recorded = "all"
	}
	return headline + "; the log records " + recorded + " of that time"
}

// describeNoIncidents returns the headline of a search that has found no outage of partitions.
func describeNoIncidents(report *outage.Report, s scope) string {
	outages := "outages"
	if report.OutageCount > 0 {
		outages = "outages of partitions"
	}

	headline := "The log shows no " + outages + " in this period"
	if s.endsBeforeLog {
		// Only its last record shows a stall, so the rest of the log can show one in this period.
		headline = "The records of this period show no " + outages
	}
	if s.isFiltered {
		headline += " that match the filters"
	}
	return headline
}

// describeLimits returns the sentences that must accompany every claim about outages.
func describeLimits(s scope) string {
	timeouts := s.timeouts.OrDefaults()
	setting := func(key string, value, known time.Duration) string {
		phrase := fmt.Sprintf("%s=%d", key, value.Milliseconds())
		if known == 0 {
			phrase += " (default)"
		}
		return phrase
	}

	var hidden []string
	if s.hasDiverged {
		hidden = append(hidden, "outages in the logs that have diverged from the most advanced log")
	}
	if s.hasUnreadableRecords {
		hidden = append(hidden, "outages in unreadable records")
	}
	if s.hasEarlyRecords {
		hidden = append(hidden, "some stalls in the records that no snapshot precedes")
	}
	if s.endsBeforeLog {
		hidden = append(hidden, "a stall in this period that Kafka noticed later (to find it, select a later end)")
	}
	hidden = append(hidden, "a leader that hangs but keeps its session",
		"a fault that Kafka did not notice, such as a short pause")
	if !s.endsBeforeLog {
		hidden = append(hidden, "the time after the last record")
	}

	return fmt.Sprintf("Assumes %s and %s. Not shown: %s.",
		setting("broker.session.timeout.ms", timeouts.Session, s.timeouts.Session),
		setting("replica.lag.time.max.ms", timeouts.Lag, s.timeouts.Lag), strings.Join(hidden, "; "))
}

// describeGaps returns the sentence about the quorum, or "" if it has no outage.
func describeGaps(report *outage.Report) string {
	if report.Gaps == 0 {
		return ""
	}
	longest := report.LongestGap()
	sentence := "The quorum had no leader for up to " + formatDuration(report.Leaderless)
	start := formatStart(longest.Start, longest.IsClipped)
	if report.Gaps == 1 {
		return sentence + " in 1 gap, from " + start
	}
	return fmt.Sprintf("%s in %d gaps; the longest lasted up to %s, from %s",
		sentence, report.Gaps, formatDuration(longest.Duration()), start)
}

// summarizeTopics lists up to limit of the totals.
func summarizeTopics(report *outage.Report, limit int) SummaryTable {
	totals := report.Topics
	table := SummaryTable{Headings: []string{"TOPIC", "PARTITIONS", "UP TO", "RECORDED"}}
	for _, total := range totals[:min(len(totals), limit)] {
		table.Rows = append(table.Rows, []string{
			total.Topic, strconv.Itoa(total.Partitions), formatBound(total.UpTo, total.IsOngoing),
			formatDuration(total.Recorded),
		})
	}
	if omitted := report.TopicCount - len(table.Rows); omitted > 0 {
		table.Omission = fmt.Sprintf("and %s, each for up to %s",
			text.Count(omitted, "more topic"), formatDuration(totals[limit].UpTo))
	}
	return table
}

// summarizeIncidents lists up to limit of the longest incidents, in order of time.
func summarizeIncidents(report *outage.Report, limit int) SummaryTable {
	table := SummaryTable{Headings: []string{"START", "UP TO", "TOPICS", "WHAT THE LOG SHOWS"}}
	for _, incident := range report.Incidents(limit) {
		table.Rows = append(table.Rows, []string{
			formatStart(incident.Start(), incident.IsClipped),
			formatBound(incident.UpTo(), incident.Outcome == outage.NotEnded),
			describeTopics(incident, report.TopicCount),
			describeIncident(incident),
		})
	}
	if omitted := report.IncidentCount - len(table.Rows); omitted > 0 {
		table.Omission = "and " + text.Count(omitted, "shorter incident")
	}
	return table
}

func formatBound(upTo time.Duration, isOngoing bool) string {
	if isOngoing {
		return formatDuration(upTo) + ", not ended"
	}
	return formatDuration(upTo)
}

// formatStart formats the start of a period, in whole seconds.
func formatStart(millis int64, isClipped bool) string {
	if millis <= 0 {
		return "-"
	}
	start := time.UnixMilli(millis).UTC()
	if isClipped {
		// The format omits the milliseconds, and this bound must be rounded up.
		return "before " + start.Add(time.Second-time.Millisecond).Format(time.RFC3339)
	}
	return start.Format(time.RFC3339)
}

// describeTopics names the topics of an incident, or counts them if the names are too long. affected is
// the number of topics in all incidents.
func describeTopics(incident *outage.Incident, affected int) string {
	count := incident.TopicCount()
	if count < maxNamesWidth {
		if list := strings.Join(incident.Topics(), ", "); count == 1 || len(list) <= maxNamesWidth {
			return list
		}
	}
	if count == affected {
		return fmt.Sprint("all ", affected)
	}
	return fmt.Sprint(count, " of ", affected)
}

// describeIncident lists what the log shows during an incident. It names no cause, because the log has the
// same records after a crash, a pause and a lost connection.
func describeIncident(incident *outage.Incident) string {
	e := &incident.Evidence
	var clauses []string
	add := func(brokers []int32, ofOne, ofSeveral string) {
		if len(brokers) == 1 {
			clauses = append(clauses, nameBrokers(brokers)+" "+ofOne)
		} else if len(brokers) > 1 {
			clauses = append(clauses, nameBrokers(brokers)+" "+ofSeveral)
		}
	}

	if e.Leaderless > 0 {
		clauses = append(clauses, "no quorum leader for up to "+formatDuration(e.Leaderless))
	}
	add(e.ShutDown, "began a controlled shutdown", "began controlled shutdowns")
	add(e.LostDirectory, "lost a log directory", "lost log directories")
	if len(e.Links.Followers) > 0 {
		clauses = append(clauses, describeLinks(&e.Links))
	}
	add(e.Fenced, "was fenced", "were fenced")
	add(without(e.Restarted, e.ShutDown), "restarted", "restarted")
	if e.UncleanElections > 0 {
		clauses = append(clauses, text.Count(e.UncleanElections, "unclean election"))
	}

	switch {
	case len(clauses) > 0:
		return strings.Join(clauses, "; ")
	case incident.IsClipped:
		return "the start is not in the records that were read"
	default:
		return "partitions were offline or below " + minISRKey
	}
}

// describeLinks names the brokers that are part of every removal from an ISR, on either side.
func describeLinks(links *outage.BrokenLinks) string {
	switch {
	case links.IsMutual() && len(links.Common) == 1:
		return nameBrokers(links.Common) + " and other brokers dropped each other from their ISRs"
	case links.IsMutual():
		return nameBrokers(links.Common) + " dropped each other from their ISRs"
	case len(links.Leaders) == 1 && slices.Contains(links.Common, links.Leaders[0]):
		return fmt.Sprintf("%s dropped %s from its ISRs", nameBrokers(links.Leaders), nameBrokers(links.Followers))
	default:
		return nameBrokers(links.Followers) + " left the ISR"
	}
}

// nameBrokers is like brokerNames, but only counts many brokers.
func nameBrokers(ids []int32) string {
	if len(ids) > maxNamedBrokers {
		return text.Count(len(ids), "broker")
	}
	return brokerNames(ids)
}

// writeText writes the summary as comment lines.
func (s *Summary) writeText(out io.Writer) {
	writeLine := func(indent, line string) {
		if line != "" {
			fmt.Fprintln(out, indent+line)
		}
	}

	writeLine("# ", s.Headline)
	for _, section := range []SummaryTable{s.Topics, s.Incidents} {
		listed := commentTable(section.Headings...)
		for _, row := range section.Rows {
			listed.AddStrings(row)
		}
		fmt.Fprint(out, listed)
		writeLine(listed.Indent, section.Omission)
	}
	writeLine("# ", s.Quorum)
	writeLine("# ", s.Limits)
}
