package finding

import "slices"

// Report is what every checking command finds out. A command that has more to tell, such as
// the outcome for each node, embeds a Report in its own type. The JSON form is stable: fields
// may be added, but not changed.
type Report struct {
	Findings []Finding `json:"findings"`

	// Checked lists the areas in which at least one check had the facts that it needs. It is
	// nil if the command does not divide its checks into areas.
	Checked []Area `json:"checked,omitzero"`

	// NotChecked lists what could not be checked. A check that could not run has not passed.
	NotChecked []Skipped `json:"notChecked,omitzero"`
}

// Area names a group of checks, such as "log directories".
type Area string

// NewReport returns a report with copies of the given lists. The copies are never nil, so
// that JSON output has both lists even if they are empty.
func NewReport(findings []Finding, notChecked []Skipped) Report {
	return Report{
		Findings:   append([]Finding{}, findings...),
		NotChecked: append([]Skipped{}, notChecked...),
	}
}

// Count returns the number of findings of each severity.
func (r Report) Count() (errors, warnings, infos int) {
	var counts [Error + 1]int
	for _, f := range r.Findings {
		counts[f.Severity]++
	}
	return counts[Error], counts[Warning], counts[Info]
}

// Problems counts the findings that are more than advice.
func (r Report) Problems() int {
	errors, warnings, _ := r.Count()
	return errors + warnings
}

// Reaches reports whether a finding has at least the given severity.
func (r Report) Reaches(severity Severity) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity >= severity })
}

// Section is a part of the text form of a report that has more to tell than its findings. A
// package describes such a report as a list of sections, and leaves the findings to the renderer.
type Section struct {
	Text   string // complete lines, in which control characters are already escaped
	Report Report // printed after Text
}
