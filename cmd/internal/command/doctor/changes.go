package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxListedChanges limits the changes in the text output. The JSON output has all of them.
const maxListedChanges = 8

// formatHistory lists the recent changes that are still in effect, except those that were
// printed with one of the findings. hasSuspect is true if a finding already names the change
// to start with.
func formatHistory(history *forecast.RecentChanges, printed []finding.Finding, hasSuspect bool) string {
	changes := slices.DeleteFunc(slices.Clone(history.Changes), func(change finding.Change) bool {
		isPrinted := slices.ContainsFunc(printed, func(f finding.Finding) bool {
			return slices.Contains(f.Changes, change)
		})
		return isPrinted || change.Superseded
	})
	if len(changes) == 0 {
		return ""
	}

	// A rolling restart must not push the changes that an operator made out of the list.
	slices.SortStableFunc(changes, func(a, b finding.Change) int { return routineRank(a) - routineRank(b) })
	listed := changes[:min(len(changes), maxListedChanges)]

	var b strings.Builder
	b.WriteString("\nRecent changes in " + text.Escape(history.Source))
	if history.Since != "" {
		b.WriteString(" since " + history.Since)
	}
	b.WriteString(" (newest first, broker registrations last):\n")

	for _, change := range text.Escaped(listed) {
		fmt.Fprintf(&b, "  %s %s\n", change.Time, change.Text)
		if change.Risk != "" {
			fmt.Fprintf(&b, "    possible effect: %s\n", change.Risk)
		}
		if change.Revert != "" {
			fmt.Fprintf(&b, "    revert: %s\n", change.Revert)
		}
	}

	if omitted := len(changes) - len(listed); omitted > 0 {
		fmt.Fprintf(&b, "  ... and %d more; use --output json to list all recent changes\n", omitted)
	}
	hasRisk := slices.ContainsFunc(listed, func(change finding.Change) bool { return change.Risk != "" })
	if hasRisk && !hasSuspect {
		b.WriteString("If clients are failing, start with the newest change that has a possible effect.\n")
	}
	return b.String()
}

// routineRank is 1 for the registration of a broker that has merely started, and otherwise 0.
func routineRank(change finding.Change) int {
	if change.Kind == string(timeline.BrokerRegistered) && change.Risk == "" {
		return 1
	}
	return 0
}
