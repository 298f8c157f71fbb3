package doctor

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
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
func printDiagnosis(app *cli.App, diagnosis *health.Diagnosis) error {
	renderer := app.Renderer()
	renderer.MaxDetailed = maxDetailedFindings
	renderer.MaxListed = maxListedFindings
	renderer.RelatedHeading = "related to this problem:"
	detailed := renderer.Detailed(diagnosis.Findings)

	var b strings.Builder
	b.WriteString(renderer.Report(diagnosis.Report))
	b.WriteString(formatSummary(diagnosis))
	for _, history := range diagnosis.Histories {
		b.WriteString(formatHistory(history, detailed, diagnosis.SuspectsChange()))
	}
	return cli.Text(b.String())(app.Out)
}

// formatSummary returns the line with the number of problems and the checked areas.
func formatSummary(diagnosis *health.Diagnosis) string {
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

	checked := sliceutil.Map(diagnosis.Checked, func(area finding.Area) string { return string(area) })
	return fmt.Sprintf("%s (checked: %s)\n", summary, strings.Join(checked, ", "))
}
