package page

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// This file has what the HTML page shows of an incident: the report above the timeline, and the
// event at which the table opens.

// maxTroublePause is the longest pause between two alarming events of one incident.
const maxTroublePause = 5 * time.Minute

// An Incident is a report that [New] places above the timeline. Its strings are plain text
// that may come from untrusted sources.
type Incident struct {
	Title    string
	Subtitle string
	Verdict  Block
	Sections []Section
}

// A Section is a part of an [Incident], with an optional table that is followed by blocks of text.
type Section struct {
	ID     string // the URL fragment that links to the section
	Title  string
	Table  Table
	Blocks []Block
}

// A Table is omitted if it has no rows.
type Table struct {
	Headings []string
	Rows     []Row
}

// A Row is a row of a [Table].
type Row struct {
	Level timeline.Level // determines the color; may be empty
	Cells []string
}

// A Block is a heading, preformatted lines and a fix, any of which may be empty.
type Block struct {
	Level   timeline.Level // determines the color; may be empty
	Heading string
	Lines   []string
	Fix     finding.Fix

	// IsCollapsed hides the lines until the reader clicks the heading.
	IsCollapsed bool
}

// findStart returns the index of the row at which the table opens, or -1 if there are no rows.
func (p *Page) findStart() int {
	// A report describes the present, which a worse event in the past does not explain.
	if index, ok := findWorst(p.rows); ok && p.text.Incident == nil {
		return index
	}
	return findIncident(p.rows, p.timeline.Chart().Health)
}

// findWorst returns the index of the worst critical row: the first that makes the log unreliable,
// or else the one with the greatest harm. Of equally harmful rows, it returns the latest.
func findWorst(rows []*tableRow) (index int, ok bool) {
	for i, row := range rows {
		if row.level != timeline.Bad {
			continue
		}
		if row.kind.ShowsUnreliableLog() {
			return i, true
		}
		if !ok || compareHarm(row, rows[index]) >= 0 {
			index = i
			ok = true
		}
	}
	return index, ok
}

// harmfulKinds are ordered by increasing harm: the loss of replicas, of availability, and of records.
var harmfulKinds = []timeline.Kind{
	timeline.DirectoryFailed, timeline.UnderMinISR, timeline.PartitionOffline, timeline.LeaderUnclean,
}

// compareHarm compares critical rows by their kind, and then by the number of affected partitions.
func compareHarm(a, b *tableRow) int {
	return cmp.Or(
		cmp.Compare(slices.Index(harmfulKinds, a.kind), slices.Index(harmfulKinds, b.kind)),
		cmp.Compare(a.count, b.count),
	)
}

// findIncident returns the index of the row with which the latest incident began, or -1 if there
// are no rows. If nothing is alarming, it returns the last row.
func findIncident(rows []*tableRow, health []timeline.Health) int {
	for i, row := range rows {
		if row.kind.ShowsUnreliableLog() {
			return i
		}
	}

	// Partitions that were already unhealthy before the first event do not point to any event.
	if since, ok := unhealthySince(health); ok && len(rows) > 0 && since >= rows[0].time {
		for i, row := range rows {
			if row.lastTime >= since && row.isAlarming() {
				return i
			}
		}
	}

	startup := startupLength(rows)
	if index, ok := lastTrouble(rows[startup:], health); ok {
		return startup + index
	}
	return len(rows) - 1
}

// unhealthySince returns the time since which there have been offline or under-replicated
// partitions without interruption. It returns false if all partitions are healthy in the end.
func unhealthySince(samples []timeline.Health) (since int64, ok bool) {
	for _, sample := range slices.Backward(samples) {
		if sample.UnderReplicated == 0 && sample.Offline == 0 {
			break
		}
		since = sample.Time
		ok = true
	}
	return since, ok
}

// startupLength returns the number of rows before the first broker of a new cluster was unfenced.
// Elections are normal while the controllers start one after another.
func startupLength(rows []*tableRow) int {
	if len(rows) == 0 || !rows[0].isFirstElection() {
		return 0
	}
	return max(slices.IndexFunc(rows, func(row *tableRow) bool { return row.kind == timeline.BrokerUnfenced }), 0)
}

// lastTrouble returns the index of the first row in the last run of alarming rows. A run ends with
// a long pause, or with a recovery that leaves all partitions healthy.
func lastTrouble(rows []*tableRow, health []timeline.Health) (index int, ok bool) {
	for i, row := range slices.Backward(rows) {
		isRecovery := row.kind == timeline.BrokerUnfenced || row.kind == timeline.ISRExpanded
		if ok && isRecovery && wasHealthyBefore(health, rows[index].time) {
			break
		}
		if !row.isAlarming() {
			continue
		}
		if ok && rows[index].time-row.lastTime > maxTroublePause.Milliseconds() {
			break
		}
		index = i
		ok = true
	}
	return index, ok
}

// wasHealthyBefore reports whether all partitions were healthy just before a time.
func wasHealthyBefore(samples []timeline.Health, timestamp int64) bool {
	next, _ := slices.BinarySearchFunc(samples, timestamp, func(sample timeline.Health, timestamp int64) int {
		return cmp.Compare(sample.Time, timestamp)
	})
	_, isUnhealthy := unhealthySince(samples[max(next-1, 0):next])
	return !isUnhealthy
}

// isAlarming reports whether r may be part of an incident. The election that creates a cluster is not.
func (r *tableRow) isAlarming() bool {
	return (r.level == timeline.Warn || r.level == timeline.Bad) && !r.isFirstElection()
}

// isFirstElection reports whether r is the election that creates a cluster.
func (r *tableRow) isFirstElection() bool {
	// A running cluster may not serve offset 0.
	return r.kind == timeline.ControllerElected && r.offset <= 1
}
