package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	maxDetailedFindings = 6  // findings that are printed with their reason and fix
	maxListedFindings   = 18 // findings that are printed at all
)

// printDiagnosis writes the text output: the findings, the skipped checks, a summary, and
// the recent changes.
func printDiagnosis(app *cli.App, diagnosis *check.Diagnosis) error {
	findings := diagnosis.Findings
	listed := findings[:min(maxListedFindings, len(findings))]
	detailed := listed[:min(maxDetailedFindings, len(listed))]
	brief := listed[len(detailed):]

	var b strings.Builder
	b.WriteString(output.Findings(withRelatedHeadings(detailed), output.Colored(app.Out, app.LookupEnv)))
	for _, f := range brief {
		fmt.Fprintf(&b, "%s: %s: %s [%s]\n", text.Escape(f.File), f.Severity, text.Escape(f.Message), f.Rule)
		for _, line := range f.Evidence {
			fmt.Fprintf(&b, "  %s\n", text.Escape(line))
		}
	}
	if omitted := len(findings) - len(listed); omitted > 0 {
		fmt.Fprintf(&b, "... and %d more; use --output json to list all findings\n", omitted)
	}

	for _, skipped := range text.Escaped(diagnosis.NotChecked) {
		fmt.Fprintf(&b, "not checked: %s\n  reason: %s\n", skipped.What, skipped.Because)
	}

	b.WriteString(formatSummary(diagnosis))
	for _, history := range diagnosis.Histories {
		b.WriteString(formatHistory(history, detailed, diagnosis.SuspectsChange()))
	}
	return cli.Text(b.String())(app.Out)
}

// withRelatedHeadings returns a copy of findings in which each list of related findings has
// a heading. That list is printed right after the evidence, so the heading is added as the
// last line of evidence.
func withRelatedHeadings(findings []finding.Finding) []finding.Finding {
	result := slices.Clone(findings)
	for i, f := range result {
		if len(f.Related) > 0 {
			result[i] = f.WithEvidence("related to this problem:")
		}
	}
	return result
}

// formatSummary returns the line with the number of problems and the checked areas.
func formatSummary(diagnosis *check.Diagnosis) string {
	problems := diagnosis.Problems()

	var summary string
	switch {
	case problems > 0:
		summary = "Found " + text.Count(problems, "problem")
	case diagnosis.Unqueried: // no running node or controller could be queried
		summary = "No problems found in the files"
	default:
		summary = "No problems found"
	}
	if problems > 1 {
		summary += ", listed root cause first"
	}

	switch {
	case diagnosis.SuspectsChange() && problems == 0:
		summary += ", but a recent change to the cluster could make clients fail"
	case diagnosis.SuspectsChange():
		summary += "; in addition, a recent change to the cluster could make clients fail"
	}

	checked := sliceutil.Map(diagnosis.Checked, func(area check.Area) string { return string(area) })
	return fmt.Sprintf("%s (checked: %s)\n", summary, strings.Join(checked, ", "))
}
