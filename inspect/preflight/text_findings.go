// This file formats the findings of a report.

package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// The lines of a finding are indented past the column with its effect.
const (
	findingIndent = "           "
	detailIndent  = findingIndent + "  "
)

// effectLabels name the effects in the text report. JSON has the Effect values themselves.
var effectLabels = map[Effect]string{
	Stops:  "fatal",
	Harms:  "unsafe",
	Breaks: "damaged",
	Hides:  "warning",
	Note:   "note",
}

// roleNotes explain, by rule, how a finding for [ControllerRole] affects each kind of node.
var roleNotes = map[string]string{
	featureLevel.Slug: "A controller or combined node will exit. A broker-only node will log a fault and never " +
		"become ready.",
	replayFailure.Slug: "A controller or combined node will exit. A broker-only node will log a fault and continue.",
	bootstrapLevel.Slug: "A controller that bootstraps a cluster will exit. Broker-only nodes and controllers that " +
		"join an existing cluster do not use this file. Pass --config to check which applies.",
}

// writeFindings writes the findings. Each of the roleNotes appears at most once.
func (r *Report) writeFindings(b *strings.Builder) {
	if len(r.Findings) > 0 {
		b.WriteString("\nFindings, in the order that Kafka encounters them\n")
	}

	shownNotes := map[string]bool{}
	for i := range r.Findings {
		f := &r.Findings[i]
		writeFinding(b, f)

		note := roleNotes[f.Rule]
		noteApplies := note != "" && f.Role == ControllerRole
		if noteApplies && !shownNotes[note] {
			shownNotes[note] = true
			fmt.Fprintln(b, findingIndent+note)
		}
	}
}

// writeFinding writes the effect, location and message of f, followed by its indented details.
func writeFinding(b *strings.Builder, f *Finding) {
	fmt.Fprintf(b, "  %-8s ", effectLabels[f.Effect])
	if location, ok := f.location(); ok {
		fmt.Fprintf(b, "%s\n%s", strings.TrimSpace(location+":"), findingIndent)
	}
	fmt.Fprintln(b, f.Message)

	lines := f.Evidence
	if f.Rule == recordsIgnored.Slug {
		lines = append(slices.Clone(lines), "the node would start without this metadata:")
	}
	for _, line := range slices.Concat(lines, f.Details) {
		fmt.Fprintln(b, detailIndent+line)
	}

	if f.Effect == Harms {
		fmt.Fprintln(b, findingIndent+f.Why)
	}
	for i, message := range f.Log {
		label := "Kafka will log:"
		if i > 0 {
			label = "or:"
		}
		fmt.Fprintf(b, "%s%15s %s\n", findingIndent, label, message) // aligns the colons
	}
}

// WithLocation returns the finding for use outside a report. If the finding is about
// particular records, their location is the first line of evidence.
func (f *Finding) WithLocation() finding.Finding {
	located := f.Finding
	if f.Offset != nil || f.Count > 1 {
		location, _ := f.location() // such a finding always has a location
		located.Evidence = slices.Concat([]string{"in " + location}, f.Evidence)
	}
	return located
}

// location returns the file name and the affected records, as in "bootstrap.checkpoint,
// offset 2". It returns false if the finding has neither.
func (f *Finding) location() (string, bool) {
	var parts []string
	if f.File != "" {
		baseName := f.File[strings.LastIndexByte(f.File, '/')+1:]
		parts = append(parts, baseName)
	}

	hasRange := f.Offset != nil && f.LastOffset != nil
	switch {
	case hasRange && *f.LastOffset > *f.Offset:
		parts = append(parts, fmt.Sprintf("%s at offsets %d to %d",
			text.Count(f.Count, "record"), *f.Offset, *f.LastOffset))
	case f.Offset != nil:
		parts = append(parts, fmt.Sprintf("offset %d", *f.Offset))
	case f.Count > 1:
		parts = append(parts, text.Count(f.Count, "record"))
	}

	return strings.Join(parts, ", "), len(parts) > 0
}
