// This file prepares the findings of a report for the renderer.

package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// roleNotes explain, by rule, how a finding for [ControllerRole] affects each kind of node.
var roleNotes = map[string]string{
	featureLevel.Slug: "A controller or combined node will exit. A broker-only node will log a fault and never " +
		"become ready.",
	replayFailure.Slug: "A controller or combined node will exit. A broker-only node will log a fault and continue.",
	bootstrapLevel.Slug: "A controller that bootstraps a cluster will exit. Broker-only nodes and controllers that " +
		"join an existing cluster do not use this file. Pass --config to check which applies.",
}

// findingsSection returns the findings with their details as evidence. Each of the roleNotes
// appears at most once. The fixes are left out, because the steps of the report replace them.
func (r *Report) findingsSection() finding.Section {
	if len(r.Findings) == 0 {
		return finding.Section{}
	}

	var findings []finding.Finding
	explainedRules := map[string]bool{}
	for _, f := range r.Findings {
		shown := f.withDetails()
		shown.Fix = finding.Fix{}

		note := roleNotes[f.Rule]
		if note != "" && f.Role == ControllerRole && !explainedRules[f.Rule] {
			explainedRules[f.Rule] = true
			shown.Why = note
		}
		findings = append(findings, shown)
	}
	return finding.Section{
		Text:   "\nFindings, in the order that Kafka encounters them\n\n",
		Report: finding.Report{Findings: findings},
	}
}

// withDetails returns the finding with the affected records, the ignored metadata and Kafka's
// messages as evidence.
func (f *Finding) withDetails() finding.Finding {
	shown := f.Finding
	if records := f.affectedRecords(); records != "" {
		shown.Evidence = slices.Concat([]string{"affects " + records}, f.Evidence)
	}
	if f.Rule == recordsIgnored.Slug {
		shown = shown.WithEvidence("the node would start without this metadata:")
	}
	shown = shown.WithEvidence(f.Details...)

	for i, message := range f.Log {
		label := "Kafka will log:"
		if i > 0 {
			label = "or:"
		}
		shown = shown.WithEvidence(fmt.Sprintf("%15s %s", label, message)) // aligns the colons
	}
	return shown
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

	if records := f.affectedRecords(); records != "" {
		parts = append(parts, records)
	}
	return strings.Join(parts, ", "), len(parts) > 0
}

// affectedRecords returns a phrase such as "offset 2" or "3 records", or "" if the finding is
// not about particular records.
func (f *Finding) affectedRecords() string {
	hasRange := f.Offset != nil && f.LastOffset != nil
	switch {
	case hasRange && *f.LastOffset > *f.Offset:
		return fmt.Sprintf("%s at offsets %d to %d", text.Count(f.Count, "record"), *f.Offset, *f.LastOffset)
	case f.Offset != nil:
		return fmt.Sprintf("offset %d", *f.Offset)
	case f.Count > 1:
		return text.Count(f.Count, "record")
	default:
		return ""
	}
}
