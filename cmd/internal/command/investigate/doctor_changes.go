package investigate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxListedChanges limits the changes in the text output. The JSON output has all of them.
const maxListedChanges = 5

// formatHistory lists the recent metadata changes that can affect clients, except those that were
// already printed as part of a finding. It wraps the text to width columns.
func formatHistory(history *health.RecentChanges, printed []finding.Finding, width int) string {
	changes := sliceutil.Filter(history.Changes, func(change finding.Change) bool {
		isPrinted := slices.ContainsFunc(printed, func(f finding.Finding) bool {
			return slices.Contains(f.Changes, change)
		})
		return change.Risk != "" && !change.Superseded && !isPrinted
	})
	if len(changes) == 0 {
		return ""
	}
	listed := changes[:min(len(changes), maxListedChanges)]

	heading := "Recent changes in " + text.Escape(history.Source) + " that can affect clients"
	if history.Since != "" {
		heading += ", since " + history.Since
	}

	var b strings.Builder
	b.WriteString(output.Paragraph(heading+" (newest first):", width))
	for _, change := range text.Escaped(listed) {
		b.WriteString(output.Paragraph("  "+change.Time+" "+change.Text, width))
		b.WriteString(output.Paragraph("    possible effect: "+change.Risk, width))
		if change.RevertWarning != "" {
			b.WriteString(output.Paragraph("    before you revert: "+change.RevertWarning, width))
		}
		if change.Revert != "" {
			b.WriteString("    revert: " + change.Revert + "\n")
		}
	}
	if omitted := len(changes) - len(listed); omitted > 0 {
		fmt.Fprintf(&b, "  ... and %d more; use --output json to list all recent changes\n", omitted)
	}
	return b.String() + "\n"
}
