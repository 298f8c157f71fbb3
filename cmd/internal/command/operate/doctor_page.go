// This file assembles the incident page of "doctor --html".

package operate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/status"
	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/timeline/page"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// levelBySeverity determines the color of a finding.
var levelBySeverity = map[finding.Severity]timeline.Level{
	finding.Info:    timeline.Info,
	finding.Warning: timeline.Warn,
	finding.Error:   timeline.Bad,
}

// newPage returns the incident page. A metadata log that cannot be read is reported on the page,
// because the findings matter most in just that situation.
func newPage(app *cli.App, collected *collect.Result, diagnosis *health.Diagnosis) (*page.Page, error) {
	cluster := mainCluster(collected.Clusters)
	incident := newIncident(diagnosis, status.Summarize([]*facts.Cluster{cluster}), app.Now())
	stored := collected.StoredLogs(cluster)

	// Each attempt uses fewer logs than the one before, and explains why the earlier ones failed.
	var document *page.Page
	var failures []string
	read := func(logs []*metalog.Log) (err error) {
		document, err = readPage(incident, logs, failures)
		return err
	}
	succeeded := func(what string, err error) bool {
		if err != nil {
			failures = append(failures, what+": "+release.HideSecrets(err.Error()))
		}
		return err == nil
	}

	hasLeader, err := collected.ReadLeaderLog(cluster, func(leader *metalog.Log) error {
		logs := slices.Concat([]*metalog.Log{leader}, stored)
		if len(logs) > 1 && succeeded("cannot compare the metadata logs", read(logs)) {
			return nil
		}
		return read(logs[:1])
	})
	isDone := hasLeader && succeeded("cannot read the metadata log of the active controller", err)
	isDone = isDone || len(stored) > 1 && succeeded("cannot compare the stored metadata logs", read(stored))
	isDone = isDone || len(stored) > 0 && succeeded("cannot read the newest metadata log", read(stored[:1]))
	if !isDone {
		if err := read(nil); err != nil {
			return nil, err
		}
	}
	return document, nil
}

// mainCluster returns the cluster whose nodes and logs the page shows: the first that has an active
// controller, or else the one with the most nodes. clusters must not be empty.
func mainCluster(clusters []*facts.Cluster) *facts.Cluster {
	if running, ok := sliceutil.Find(clusters, func(c *facts.Cluster) bool { return c.LeaderQuery() != nil }); ok {
		return running
	}
	return slices.MaxFunc(clusters, func(a, b *facts.Cluster) int { return cmp.Compare(len(a.Nodes), len(b.Nodes)) })
}

// readPage returns a page that shows incident with the comparison and the timeline of logs, which
// may be empty. failures explain why other logs are missing.
func readPage(incident page.Incident, logs []*metalog.Log, failures []string) (*page.Page, error) {
	comparison, err := comparisonSection(logs, failures)
	if err != nil {
		return nil, err
	}
	incident.Sections = append(slices.Clip(incident.Sections), comparison)

	var events *timeline.Timeline
	if len(logs) > 0 {
		if events, err = timeline.ReadLatest(logs); err != nil {
			return nil, err
		}
	}
	return page.New(events, &incident)
}

// newIncident returns the parts of the page that need no metadata log.
func newIncident(diagnosis *health.Diagnosis, summary *status.Summary, now time.Time) page.Incident {
	incident := page.Incident{
		Title:    "Kafka incident report",
		Subtitle: "Written by kraftctl doctor at " + now.UTC().Format(time.RFC3339),
		Verdict:  verdictBlock(diagnosis),
		Sections: []page.Section{nodeSection(summary, now)},
	}
	if summary.ClusterID != "" {
		incident.Title += " for cluster " + summary.ClusterID
	}
	if findings := findingSection(diagnosis); len(findings.Blocks) > 0 {
		incident.Sections = slices.Insert(incident.Sections, 0, findings)
	}
	return incident
}

// verdictBlock returns the lines with which the text output begins and ends.
func verdictBlock(diagnosis *health.Diagnosis) page.Block {
	block := page.Block{Level: timeline.Good, Heading: formatSummary(diagnosis) + formatChecked(diagnosis)}
	if last := diagnosis.LastLine(); last != "" {
		block.Lines = []string{block.Heading}
		block.Heading = last
	}
	if first := diagnosis.FirstLines(); diagnosis.Problems() > 0 {
		block.Lines = append(block.Lines, first...)
	} else if len(first) > 0 {
		block.Lines = slices.Concat(first[1:], []string{block.Heading}, block.Lines)
		block.Heading = first[0]
	}

	switch {
	case diagnosis.Problems() > 0:
		block.Level = levelBySeverity[diagnosis.Findings[0].Severity]
	case diagnosis.HasProblems() || diagnosis.Verdict == verdict.Unknown:
		block.Level = timeline.Warn
	case len(diagnosis.NotChecked) > 0:
		block.Level = timeline.Info
	}
	return block
}

// findingSection lists all findings and the skipped checks, in the words of the text output.
func findingSection(diagnosis *health.Diagnosis) page.Section {
	renderer := output.Renderer{Verbose: true, RelatedHeading: relatedHeading}
	section := page.Section{ID: "findings", Title: "Findings"}
	for _, f := range diagnosis.Findings {
		withoutFix := f
		withoutFix.Fix = finding.Fix{} // the page has its own layout for a fix
		lines := splitLines(renderer.Findings([]finding.Finding{withoutFix}))
		block := page.Block{Level: levelBySeverity[f.Severity], Heading: lines[0], Lines: lines[1:], Fix: f.Fix}
		section.Blocks = append(section.Blocks, block)
	}

	if !diagnosis.Timeline.IsZero() {
		suggestion := page.Block{Lines: []string{introduceTimeline(diagnosis)}, Command: diagnosis.Timeline}
		section.Blocks = append(section.Blocks, suggestion)
	}
	if decisive := mergeByReason(diagnosis.DecisiveSkips()); len(decisive) > 0 && diagnosis.Problems() == 0 {
		section.Blocks = append(section.Blocks, skippedBlocks(renderer, decisive)...)
	}
	if len(diagnosis.NotChecked) > 0 {
		section.Blocks = append(section.Blocks, page.Block{
			Heading:     text.Count(len(diagnosis.NotChecked), "check") + " could not run",
			Parts:       skippedBlocks(renderer, diagnosis.NotChecked),
			IsCollapsed: true,
		})
	}
	return section
}

// skippedBlocks returns a block for each skipped check, so that the commands of its fix can be copied.
func skippedBlocks(renderer output.Renderer, notChecked []finding.Skipped) []page.Block {
	return sliceutil.Map(notChecked, func(skipped finding.Skipped) page.Block {
		withoutFix := skipped
		withoutFix.Fix = finding.Fix{}
		return page.Block{Lines: splitLines(renderer.NotChecked([]finding.Skipped{withoutFix})), Fix: skipped.Fix}
	})
}

// nodeSection shows the overview of "kraftctl status", with a row for every node.
func nodeSection(summary *status.Summary, now time.Time) page.Section {
	section := page.Section{ID: "overview", Title: "Nodes", Table: page.Table{Headings: nodeHeadings}}
	for _, node := range summary.Nodes {
		row := page.Row{Cells: nodeRow(node)}
		if node.HasProblem() {
			row.Level = timeline.Bad
		}
		section.Table.Rows = append(section.Table.Rows, row)
	}

	overview := formatCluster(text.Escaped(summary), now)
	if summary.LeaderID == status.NoLeader || summary.Verdict == verdict.Unknown {
		overview += text.Sentence(summary.Conclusion())
	}
	section.Blocks = []page.Block{{Lines: splitLines(overview)}}
	return section
}

// comparisonSection shows how logs differ. It leaves out the conclusion of "inspect compare": the
// findings already advise on starting nodes, and are based on more facts.
func comparisonSection(logs []*metalog.Log, failures []string) (page.Section, error) {
	section := page.Section{ID: "comparison", Title: "Comparison of the metadata logs"}
	for _, failure := range failures {
		section.Blocks = append(section.Blocks, page.Block{Level: timeline.Warn, Lines: []string{failure}})
	}
	if len(logs) < 2 {
		note := fmt.Sprintf("Not compared, because doctor read %s. Pass the log directories of at least two nodes.",
			text.Count(len(logs), "metadata log"))
		section.Blocks = append(section.Blocks, page.Block{Lines: []string{note}})
		return section, nil
	}

	logCopies, err := copies.Read(logs)
	if err != nil {
		return section, err
	}
	report, err := compare.Copies(logCopies, compare.Options{NoStates: true})
	if err != nil {
		return section, err
	}

	section.Table.Headings = compare.Headings()
	for _, c := range report.Copies {
		row := page.Row{Cells: c.Row()}
		if c.Relation == compare.Diverged || c.Relation == compare.Damaged {
			row.Level = timeline.Bad
		}
		section.Table.Rows = append(section.Table.Rows, row)
	}
	section.Blocks = append(section.Blocks, page.Block{Lines: splitLines(report.DifferenceText())})
	return section, nil
}

// splitLines returns the lines of s, without any leading or trailing empty lines.
func splitLines(s string) []string {
	return strings.Split(strings.Trim(s, "\n"), "\n")
}
