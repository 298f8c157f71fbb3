// This file reports the files, nodes and settings that a run could not check.

package output

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/find"
)

// describeUnchecked returns a phrase such as "2 files and 1 node", or "" if the result is complete.
func describeUnchecked(report *validate.Report) string {
	counts := map[string]int{}
	for _, skipped := range sliceutil.Reject(report.NotChecked, isOtherFormat) {
		// Kind is "node", a kind of file such as "shell script", or empty for part of a node.
		switch skipped.Kind {
		case "":
			counts["item"]++
		case filekind.Node.Noun:
			counts["node"]++
		default:
			counts["file"]++
		}
	}

	var phrases []string
	for _, noun := range []string{"file", "node", "item"} {
		if counts[noun] > 0 {
			phrases = append(phrases, text.Count(counts[noun], noun))
		}
	}
	if len(phrases) == 0 {
		return ""
	}
	return text.And(phrases)
}

// settingsFile returns the file that the exemptions of a report belong in.
func settingsFile(report *validate.Report) string {
	return plain(cmp.Or(report.SettingsFile, validate.SettingsName))
}

func isOtherFormat(skipped finding.Skipped) bool { return skipped.IsOtherFormat }

// explainsFailure reports whether an entry of NotChecked is a reason why the run fails.
func explainsFailure(report *validate.Report, skipped finding.Skipped) bool {
	return report.FailsFor(skipped) || report.FailsWithoutNode()
}

// writeFailingUnchecked writes the unchecked files and nodes that fail the run, and how to make it pass.
func (t *textReport) writeFailingUnchecked(report *validate.Report) {
	failing := sliceutil.Filter(report.NotChecked, func(s finding.Skipped) bool { return explainsFailure(report, s) })
	entries := find.GroupSkipped(failing)
	for i, entry := range entries {
		if !entry.IsCurable && !entry.Fix.IsEmpty() && !report.FailsWithoutNode() {
			entries[i].Fix = entry.Fix.Finally().Thenf("Exempt what kraftctl cannot check, as shown below.")
		}
	}
	t.b.WriteString(Renderer{Verbose: true}.NotChecked(entries))
	t.writeExemptions(report)
}

// writeOtherUnchecked writes what was not checked, but does not fail the run. The files in formats that
// the linter never reads get one line for each kind.
func (t *textReport) writeOtherUnchecked(report *validate.Report) {
	others := sliceutil.Reject(report.NotChecked, func(s finding.Skipped) bool { return explainsFailure(report, s) })
	t.b.WriteString(Renderer{Verbose: true}.NotChecked(find.GroupSkipped(sliceutil.Reject(others, isOtherFormat))))

	withoutFix := func(s finding.Skipped) finding.Skipped { return s.WithFix(finding.Fix{}) }
	for _, entry := range find.GroupSkipped(sliceutil.Map(sliceutil.Filter(others, isOtherFormat), withoutFix)) {
		t.printf("not checked: %s, in a format that kraftctl does not read\n", plain(entry.What))
	}
}

// writeExemptions writes the settings with which the unchecked files would not fail the run.
func (t *textReport) writeExemptions(report *validate.Report) {
	const maxEntries = 10

	failing := sliceutil.Filter(report.NotChecked, report.FailsFor)
	entries := sliceutil.SortedSet(sliceutil.Map(failing, report.ExemptionFor))
	if len(entries) == 0 || report.FailsWithoutNode() {
		return // a run without any node would still fail
	}

	// The lines are not indented, so that they can be pasted below other settings, even below another list.
	t.printf("To exempt what cannot be checked, add this to %s:\nignore:\n", settingsFile(report))
	for _, entry := range entries[:min(len(entries), maxEntries)] {
		t.printf("  - %s\n", plain(entry))
	}
	if omitted := len(entries) - maxEntries; omitted > 0 {
		t.printf("  # and %s; to exempt a directory, use path in place of file\n", text.Count(omitted, "more file"))
	}
	t.b.WriteByte('\n')
}

// uncheckedFindings describes what was not checked, for formats that have only findings.
// The findings are errors only if they fail the run.
func uncheckedFindings(report *validate.Report) []finding.Finding {
	var all []finding.Finding
	for _, skipped := range report.NotChecked {
		f := finding.Finding{
			Rule:     validate.NotCheckedRule,
			Severity: finding.Info,
			Message:  skipped.What + " was not checked: " + skipped.Because,
			Place:    finding.Place{File: skipped.File, Line: 1},
		}
		if !skipped.Fix.IsEmpty() {
			f.Message = strings.TrimSuffix(f.Message, ".") + ". " + skipped.Fix.Text
		}
		if report.FailsFor(skipped) {
			f.Severity = finding.Error
			f.Message = fmt.Sprintf("%s. To exempt the file, add this entry to the ignore list in %s: %s",
				strings.TrimSuffix(f.Message, "."), settingsFile(report), report.ExemptionFor(skipped))
		}
		all = append(all, f)
	}

	if report.FailsWithoutNode() {
		reason := "no node configuration was found in the given paths"
		if len(report.NotChecked) > 0 {
			reason = "see the other messages for what was skipped"
		}
		all = append(all, finding.Finding{
			Rule:     validate.NotCheckedRule,
			Severity: finding.Error,
			Message:  "this run did not check any Kafka node; " + reason,
			Place:    finding.Place{File: "."},
		})
	}
	return all
}
