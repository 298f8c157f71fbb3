package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxListedChanges limits the changes in the text output. The JSON output has all of them.
const maxListedChanges = 8

// formatHistory lists the recent metadata changes that are still in effect, except those
// that were already printed as part of a finding. hasSuspect is true if a finding already
// names a change as the possible cause, so that no advice on where to start is needed.
func formatHistory(history *health.RecentChanges, printed []finding.Finding, hasSuspect bool) string {
	changes := changesToList(history.Changes, printed)
	if len(changes) == 0 {
		return ""
	}
	listed := changes[:min(len(changes), maxListedChanges)]

	var b strings.Builder
	b.WriteString("\nRecent changes in " + text.Escape(history.Source))
	if history.Since != "" {
		b.WriteString(" since " + history.Since)
	}
	b.WriteString(" (newest first; broker registrations are at the end):\n")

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
		b.WriteString("If clients are failing, first check the newest change marked \"possible effect\".\n")
	}
	return b.String()
}

// changesToList returns the changes that are neither superseded nor part of a printed
// finding. Routine broker registrations come last, because a rolling restart would
// otherwise push an operator's changes out of the list.
func changesToList(changes []finding.Change, printed []finding.Finding) []finding.Change {
	var notable, routine []finding.Change
	for _, change := range changes {
		isPrinted := slices.ContainsFunc(printed, func(f finding.Finding) bool {
			return slices.Contains(f.Changes, change)
		})
		if isPrinted || change.Superseded {
			continue
		}

		isRoutine := change.Kind == string(timeline.BrokerRegistered) && change.Risk == ""
		if isRoutine {
			routine = append(routine, change)
		} else {
			notable = append(notable, change)
		}
	}
	return slices.Concat(notable, routine)
}
