package page

// This file links each statement of the timeline's summary to its period, and adds the events that a reader
// must not miss.

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	maxVisibleTopics = 8   // so that the summary fits on the first screen
	maxFoldedTopics  = 500 // the filter finds the others

	// maxVisibleIncidents saves the browser from laying out rows that the script is about to remove.
	maxVisibleIncidents = 20
)

// summaryText is a [timeline.Summary] with links.
type summaryText struct {
	Headline  string
	Histories []link // empty unless the logs have diverged
	Facts     []fact
	Limits    string

	TopicHeadings                  []string
	Topics, MoreTopics             []linkedRow
	MoreTopicsTitle, TopicOmission string

	IncidentHeadings []string
	Incidents        []incidentRow
	IncidentOmission string
}

// A fact is a sentence of the summary.
type fact struct {
	Level timeline.Level // determines the color; may be empty
	Link  link
}

// A linkedRow is a row of a table whose first cell is a link.
type linkedRow struct {
	Link  link
	Cells []string // the other cells
}

// An incidentRow also has what the filters need.
type incidentRow struct {
	Link     link
	Cells    []string
	From, To int64
	TopicSet int
	Nodes    []int32
	IsHidden bool
}

// newSummary returns the summary of t, whose events are rows. It adds the sets of the incidents to topics.
func newSummary(t *timeline.Timeline, rows []*tableRow, topics *topicTable) *summaryText {
	words := t.Summary()
	report := t.Outages()
	summary := &summaryText{
		Headline:         words.Headline,
		Histories:        linkHistories(t, rows),
		Facts:            findAlarms(rows),
		Limits:           words.Limits,
		TopicHeadings:    words.Topics.Headings,
		IncidentHeadings: words.Incidents.Headings,
		Incidents:        linkIncidents(words.Incidents.Rows, report.Incidents(outage.MaxListed), topics),
		IncidentOmission: words.Incidents.Omission,
	}

	if len(summary.Incidents) > 0 {
		summary.Facts = append(summary.Facts, describeLongest(summary.Incidents))
	}
	if report.Gaps > 0 {
		gap := report.LongestGap()
		summary.Facts = append(summary.Facts, fact{Link: newPeriodLink(words.Quorum, gap.Start, gap.End)})
	}

	all := words.Topics.Rows
	listed := linkTopics(all[:min(len(all), maxVisibleTopics+maxFoldedTopics)], report)
	summary.Topics = listed[:min(len(listed), maxVisibleTopics)]
	summary.MoreTopics = listed[len(summary.Topics):]
	summary.MoreTopicsTitle = text.Count(len(all)-len(summary.Topics), "more topic")
	if omitted := len(all) - len(listed); omitted > 0 {
		summary.TopicOmission = fmt.Sprintf("and %s, which --output json lists", text.Count(omitted, "more topic"))
	}
	return summary
}

// linkTopics links the leading rows of the table of topics to the period from each topic's first outage to
// its last.
func linkTopics(rows [][]string, report *outage.Report) []linkedRow {
	type period struct{ from, to int64 }
	periods := map[string]*period{}
	for _, total := range report.Topics[:len(rows)] {
		periods[total.Topic] = &period{}
	}
	for _, o := range report.Outages(outage.MaxListed) {
		for _, topic := range o.Topics() {
			p, isListed := periods[topic]
			if !isListed {
				continue
			}
			if p.from == 0 || o.Start < p.from {
				p.from = o.Start
			}
			p.to = max(p.to, o.End)
		}
	}

	linked := make([]linkedRow, len(rows))
	for i, cells := range rows {
		topic := report.Topics[i].Topic
		target := link{Text: topic}
		if p := periods[topic]; p.from > 0 {
			target = newPeriodLink(topic, p.from, p.to)
		}
		linked[i] = linkedRow{Link: target.with("topic", topic), Cells: cells[1:]}
	}
	return linked
}

// linkIncidents links the row of each incident to its period.
func linkIncidents(rows [][]string, incidents []*outage.Incident, topics *topicTable) []incidentRow {
	linked := make([]incidentRow, len(rows))
	for i, incident := range incidents {
		e := &incident.Evidence
		brokers := slices.Concat(e.ShutDown, e.Fenced, e.LostDirectory, e.Restarted, e.Links.Leaders, e.Links.Followers)
		slices.Sort(brokers)
		linked[i] = incidentRow{
			Link:     newPeriodLink(rows[i][0], incident.Start(), incident.End()),
			Cells:    rows[i][1:],
			From:     incident.Start(),
			To:       incident.End(),
			TopicSet: topics.addSet(incident.Topics(), nil),
			Nodes:    slices.Compact(brokers),
			IsHidden: i >= maxVisibleIncidents,
		}
	}
	return linked
}

// describeLongest returns the sentence about the longest of incidents, which must not be empty.
func describeLongest(incidents []incidentRow) fact {
	longest := incidents[0]
	for _, incident := range incidents {
		if incident.To-incident.From > longest.To-longest.From {
			longest = incident
		}
	}

	subject := "The longest incident"
	if len(incidents) == 1 {
		subject = "The incident"
	}
	upTo := longest.Cells[0]
	evidence := longest.Cells[len(longest.Cells)-1]
	sentence := fmt.Sprintf("%s (%s, up to %s): %s", subject, longest.Link.Text, upTo, evidence)
	return fact{Link: newPeriodLink(sentence, longest.From, longest.To)}
}

// linkHistories links each of several histories to its first event.
func linkHistories(t *timeline.Timeline, rows []*tableRow) []link {
	if len(t.Histories) < 2 {
		return nil
	}

	links := make([]link, len(t.Histories))
	for i, history := range t.Histories {
		name := "history of " + label(t, history.Copies)
		if i > 0 {
			name += fmt.Sprintf(" (starting at offset %d)", history.Offset)
		}
		links[i] = link{Text: name}
		if first, ok := sliceutil.Find(rows, func(row *tableRow) bool { return row.history == i }); ok {
			links[i] = newEventLink(name, first)
		}
	}
	return links
}

// findAlarms returns a sentence for each kind of event that can mean lost records. The outages do not
// show such a loss.
func findAlarms(rows []*tableRow) []fact {
	var facts []fact
	for _, kind := range []timeline.Kind{timeline.TwoLeaders, timeline.Damage, timeline.LeaderUnclean} {
		found := sliceutil.Filter(rows, func(row *tableRow) bool { return row.kind == kind })
		if len(found) == 0 {
			continue
		}

		sentence := found[0].text
		if kind == timeline.LeaderUnclean {
			sentence = describeElections(found)
		} else if len(found) > 1 {
			sentence += fmt.Sprintf(" (and %s)", text.Count(len(found)-1, "similar event"))
		}

		target := newEventLink(sentence, found[0])
		if len(found) > 1 {
			target = target.with("kind", string(kind))
		}
		facts = append(facts, fact{Level: timeline.Bad, Link: target})
	}
	return facts
}

// describeElections sums up rows of unclean elections. Like an incident, it counts one for each partition.
func describeElections(rows []*tableRow) string {
	format := func(row *tableRow) string { return time.UnixMilli(row.time).UTC().Format(time.RFC3339) }

	count := 0
	for _, row := range rows {
		count += row.count
	}
	first := format(rows[0])
	when := "at " + first
	if last := format(rows[len(rows)-1]); last != first {
		when = "from " + first + " to " + last
	}
	return fmt.Sprintf("%s %s; topic records may be lost", text.Count(count, "unclean election"), when)
}
