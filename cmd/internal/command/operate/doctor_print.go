package operate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	maxDetailedFindings = 6    // findings that are printed with their reason and fix
	maxListedFindings   = 18   // findings that are printed at all
	maxRelatedFindings  = 8    // findings that are listed under their cause
	maxSeparateSkips    = 4    // skipped checks that are listed without merging them
	maxCommandLength    = 1000 // characters; a longer command would fill the screen
)

// relatedHeading precedes the other findings that a finding has caused.
const relatedHeading = "related to this problem:"

// pipedWidth is the number of columns of a report that is not written to a terminal. Such a report
// is read in a ticket, a pager or a CI log, which do not wrap lines at spaces.
const pipedWidth = 100

// printDiagnosis writes the text output: the findings, the skipped checks, the timeline command,
// and last the verdict, which is what remains visible on a terminal.
func printDiagnosis(app *cli.App, diagnosis *health.Diagnosis) error {
	width := cmp.Or(app.Width, output.Width(app.Out, app.LookupEnv), output.RequestedWidth(app.LookupEnv), pipedWidth)

	renderer := app.Renderer()
	renderer.Width = width
	findings := diagnosis.Findings
	if renderer.Verbose {
		renderer.RelatedHeading = relatedHeading
	} else {
		renderer.MaxDetailed = maxDetailedFindings
		renderer.MaxListed = maxListedFindings
		renderer.MaxRelated = maxRelatedFindings
		renderer.MaxCommandLength = maxCommandLength
		renderer.IsBrief = diagnosis.CanWait
		renderer.IsEssential = diagnosis.ProtectsData
		findings = diagnosis.BriefFindings()
	}

	var b strings.Builder
	for _, line := range diagnosis.FirstLines() {
		b.WriteString(output.Paragraph(text.Escape(line), width))
	}
	b.WriteString(renderer.Findings(findings))
	b.WriteString(formatNotChecked(renderer, diagnosis))
	b.WriteString(formatTimeline(diagnosis))

	// The checked areas qualify a clean report. After a problem, they only take up space.
	summary := formatSummary(diagnosis)
	var lines []string
	switch {
	case renderer.Verbose || diagnosis.Problems() == 0:
		lines = append(lines, summary+formatChecked(diagnosis))
	case len(renderer.Detailed(diagnosis.Findings)) < len(diagnosis.Findings):
		lines = append(lines, summary+" (--verbose shows every fix)")
	case diagnosis.Scope == health.OfRunningCluster:
		lines = append(lines, summary)
	}
	if last := diagnosis.LastLine(); last != "" {
		lines = append(lines, last)
	}
	for _, line := range lines {
		b.WriteString(output.Paragraph(text.Escape(line), width))
	}
	return cli.Text(b.String())(app.Out)
}

// formatTimeline suggests the timeline command, if there is one. The command is never wrapped.
func formatTimeline(diagnosis *health.Diagnosis) string {
	command := text.Escape(diagnosis.Timeline.String())
	switch {
	case diagnosis.Timeline.IsZero():
		return ""
	case !diagnosis.HasFault():
		return introduceTimeline(diagnosis) + " " + command + "\n"
	default:
		return introduceTimeline(diagnosis) + "\n  " + command + "\n\n"
	}
}

// introduceTimeline returns the words that precede the timeline command.
func introduceTimeline(diagnosis *health.Diagnosis) string {
	if diagnosis.HasFault() {
		return "To see what happened before the fault, run:"
	}
	return "If clients fail, see what changed:"
}

// formatNotChecked explains the skipped checks that matter, and summarizes the others.
func formatNotChecked(renderer output.Renderer, diagnosis *health.Diagnosis) string {
	if renderer.Verbose {
		return renderer.NotChecked(diagnosis.NotChecked)
	}

	decisive := diagnosis.DecisiveSkips()
	var others []finding.Skipped
	for _, skipped := range diagnosis.NotChecked {
		if !slices.ContainsFunc(decisive, skipped.Duplicates) {
			others = append(others, skipped)
		}
	}
	decisive = mergeByReason(decisive)
	return renderer.NotChecked(slices.Concat(decisive, others), decisive...)
}

// mergeByReason shortens a long list of skipped checks to one entry for each reason. All timeouts
// count as one reason. A slow cluster has so many that they would push the findings off the screen.
func mergeByReason(notChecked []finding.Skipped) []finding.Skipped {
	if len(notChecked) <= maxSeparateSkips {
		return notChecked
	}

	var merged []finding.Skipped
	for _, skipped := range notChecked {
		index := slices.IndexFunc(merged, func(first finding.Skipped) bool {
			hasSameReason := first.Because == skipped.Because || first.NeedsMoreTime && skipped.NeedsMoreTime
			return hasSameReason && first.Fix.Equal(skipped.Fix)
		})
		if index < 0 {
			merged = append(merged, skipped)
			continue
		}

		first := &merged[index]
		first.What += "; " + skipped.What
		if first.Because != skipped.Because {
			first.Because = "the servers did not respond in time; " + kafka.TimeoutHint
		}
	}
	return merged
}

// formatSummary returns the line with the number of problems and the verdict.
func formatSummary(diagnosis *health.Diagnosis) string {
	isRunning := diagnosis.Scope == health.OfRunningCluster
	found := "Found " + text.Count(diagnosis.Problems(), "problem")
	switch problems := diagnosis.Problems(); {
	case problems > 0 && isRunning && diagnosis.Verdict == verdict.Unknown:
		return found + "; cannot tell whether the cluster is healthy"
	case problems > 0 && isRunning && diagnosis.HasProblems():
		return found + "; the cluster is " + string(diagnosis.Verdict)
	case problems > 0:
		return found
	case diagnosis.HasProblems():
		return "Found no fault to repair, but " + diagnosis.Assessment.Conclusion()
	case diagnosis.Verdict == verdict.Unknown && isRunning:
		return "Cannot tell whether the cluster is healthy"
	case diagnosis.Verdict == verdict.Unknown:
		return "Cannot tell whether there are problems"
	case isRunning:
		return "No problems found"
	case diagnosis.Scope == health.OfPods:
		return "No problems found, but Kafka itself was not queried"
	default:
		return "No problems found in these files"
	}
}

// formatChecked returns the checked areas as a suffix for the summary.
func formatChecked(diagnosis *health.Diagnosis) string {
	if len(diagnosis.Checked) == 0 {
		return ""
	}
	return fmt.Sprintf(" (checked: %s)", strings.Join(text.Strings(diagnosis.Checked), ", "))
}
