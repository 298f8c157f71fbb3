// This file is the only place where findings, and the checks that could not run, become text
// for a terminal.

package output

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Renderer formats the report of any checking command. It replaces control characters. The
// zero Renderer prints every finding in full, without colors.
type Renderer struct {
	Colored bool

	// Verbose lists every check that could not run; see [Renderer.NotChecked].
	Verbose bool

	// MaxDetailed is the number of findings that are printed with their reason and fix, and
	// MaxListed is the number that are printed at all. 0 means that there is no limit.
	MaxDetailed, MaxListed int

	// IsBrief, unless it is nil, selects further findings to print without their reason and fix.
	IsBrief func(finding.Finding) bool

	// IsEssential, unless it is nil, selects findings to print in full regardless of these limits.
	IsEssential func(finding.Finding) bool

	// MaxRelated limits the related places of each finding. 0 means that there is no limit.
	MaxRelated int

	// MaxCommandLength is the number of characters above which the fix of a finding refers to --verbose
	// instead of printing a command. 0 means that there is no limit.
	MaxCommandLength int

	// Width is the number of columns to which text is wrapped, or 0 for no wrapping. Commands
	// are never wrapped.
	Width int

	// RelatedHeading is printed before the related places of a finding, unless it is empty.
	RelatedHeading string
}

// Report formats the findings, followed by what was not checked.
func (r Renderer) Report(report finding.Report) string {
	return r.Findings(report.Findings) + r.NotChecked(report.NotChecked)
}

// Sections formats the sections in order. A blank line after the findings of a section is
// left to the next section.
func (r Renderer) Sections(sections []finding.Section) string {
	var b strings.Builder
	for _, section := range sections {
		b.WriteString(section.Text)
		if report := r.Report(section.Report); report != "" {
			b.WriteString(strings.TrimRight(report, "\n") + "\n")
		}
	}
	return b.String()
}

// Findings formats each finding as a block, as [Text] shows.
func (r Renderer) Findings(findings []finding.Finding) string {
	listed := r.listed(findings)

	t := textReport{palette: newPalette(r.Colored), width: r.Width}
	for i, f := range listed {
		if !r.isDetailed(i, f) {
			t.writeHeadline(f)
			t.writeEvidence(f)
			continue
		}

		if r.MaxRelated > 0 && len(f.Related) > r.MaxRelated {
			f = f.WithEvidence(fmt.Sprintf("%d of %d related findings (see --verbose):", r.MaxRelated, len(f.Related)))
			f.Related = f.Related[:r.MaxRelated]
		}
		if r.MaxCommandLength > 0 {
			f.Fix = withoutLongCommands(f.Fix, r.MaxCommandLength)
		}

		// The related places follow the evidence.
		if r.RelatedHeading != "" && len(f.Related) > 0 {
			f = f.WithEvidence(r.RelatedHeading)
		}
		t.writeFinding(f, "")
	}
	if omitted := len(findings) - len(listed); omitted > 0 {
		t.printf("... and %d more; use --output json to list all findings\n", omitted)
	}
	return t.b.String()
}

// Detailed returns the findings that [Renderer.Findings] prints in full.
func (r Renderer) Detailed(findings []finding.Finding) []finding.Finding {
	var detailed []finding.Finding
	for i, f := range r.listed(findings) {
		if r.isDetailed(i, f) {
			detailed = append(detailed, f)
		}
	}
	return detailed
}

// isDetailed reports whether the finding at an index is printed in full. A prohibition always is.
func (r Renderer) isDetailed(index int, f finding.Finding) bool {
	isBrief := r.MaxDetailed > 0 && index >= r.MaxDetailed || r.IsBrief != nil && r.IsBrief(f)
	return !isBrief || r.isEssential(f)
}

func (r Renderer) isEssential(f finding.Finding) bool {
	return len(f.Forbids) > 0 || r.IsEssential != nil && r.IsEssential(f)
}

// listed returns the findings that are printed at all.
func (r Renderer) listed(findings []finding.Finding) []finding.Finding {
	var listed []finding.Finding
	for i, f := range findings {
		if r.MaxListed == 0 || i < r.MaxListed || r.isEssential(f) {
			listed = append(listed, f)
		}
	}
	return listed
}

// NotChecked formats the checks that could not run. An entry has its reason and fix if it changes
// the verdict or the next step: it leaves a whole node unchecked, has a fix, or is among decisive.
// The other entries share one line, unless r is verbose.
func (r Renderer) NotChecked(notChecked []finding.Skipped, decisive ...finding.Skipped) string {
	t := textReport{palette: newPalette(r.Colored), width: r.Width}
	var others []string
	for _, skipped := range notChecked {
		isDecisive := skipped.IsNode() || !skipped.Fix.IsEmpty() || slices.ContainsFunc(decisive, skipped.Duplicates)
		if !r.Verbose && !isDecisive {
			others = append(others, text.Escape(skipped.What))
			continue
		}
		t.writeParagraph(text.Escapef("not checked: %s", skipped.What))
		t.writeParagraph(text.Escapef("  reason: %s", skipped.Because))
		t.writeFix(skipped.Fix)
	}

	if len(others) > 0 {
		const defaultWidth = 120
		t.writeParagraph(summarizeSkipped(others, cmp.Or(r.Width, defaultWidth)))
	}
	return t.b.String()
}

// summarizeSkipped returns a line that names as many items as fit in width, and counts the rest.
func summarizeSkipped(items []string, width int) string {
	format := func(named []string) string {
		list := strings.Join(named, "; ")
		switch omitted := len(items) - len(named); {
		case len(named) == 0:
			list = text.Count(omitted, "item")
		case omitted > 0:
			list += fmt.Sprintf("; %d more", omitted)
		}
		return "not checked: " + list + " (see --verbose)"
	}

	var named []string
	for _, item := range items {
		if longer := append(slices.Clip(named), item); utf8.RuneCountInString(format(longer)) <= width {
			named = longer
		}
	}
	return format(named)
}

func (t *textReport) writeParagraph(line string) { t.b.WriteString(Paragraph(line, t.width)) }

// writeHeadline writes the first line of a finding.
func (t *textReport) writeHeadline(f finding.Finding) {
	place := ""
	if f.File != "" {
		place = t.place(position(f.Place)+":") + " "
	}
	severity := t.severity[f.Severity](f.Severity.String() + ":")
	t.writeParagraph(fmt.Sprintf("%s%s %s %s", place, severity, plain(f.Message), t.rule("["+f.Rule+"]")))
}

func (t *textReport) writeEvidence(f finding.Finding) {
	for _, line := range f.Evidence {
		t.writeParagraph("  " + plain(line))
	}
}

// writeFinding writes the block of a finding. Unless it is empty, nodes is the line that
// lists the nodes to which the finding applies.
func (t *textReport) writeFinding(f finding.Finding, nodes string) {
	t.writeHeadline(f)
	t.writeExcerpt(f.Place, f.Key)
	t.writeEvidence(f)

	for _, related := range f.Related {
		t.writeParagraph(fmt.Sprintf("  %s %s", t.place(position(related.Place)+":"), plain(related.Message)))
		t.writeExcerpt(related.Place, f.Key)
	}
	if nodes != "" {
		t.writeParagraph("  " + nodes)
	}

	if f.Why != "" {
		t.writeParagraph("  " + t.dim("why:") + " " + plain(f.Why))
	}
	t.writeFix(f.Fix)
	t.b.WriteByte('\n')
}

// writeExcerpt writes the source line of a place, with carets below the relevant part.
// key is the configuration key of the finding, or empty.
func (t *textReport) writeExcerpt(place finding.Place, key string) {
	line := []rune(plain(strings.TrimRight(place.Excerpt, "\r\n")))
	if len(line) == 0 {
		return
	}

	// Columns start at 1, and may be missing or lie beyond the end of the line.
	start := min(max(place.Column-1, 0), len(line)-1)
	length := place.Length
	if length == 0 {
		length = tokenLength(string(line[:start]), string(line[start:]), key)
	}
	width := t.excerptWidth()
	shown, caretOffset := shortenLine(line, start, width)
	columnsLeft := width - caretOffset
	caretCount := max(1, min(length, columnsLeft))

	number := fmt.Sprintf("%4d", place.Line)
	gutter := strings.Repeat(" ", len(number))
	carets := t.severity[finding.Error](strings.Repeat("^", caretCount))
	t.printf("  %s %s\n", t.dim(number+" |"), shown)
	t.printf("  %s %s%s\n", t.dim(gutter+" |"), strings.Repeat(" ", caretOffset), carets)
}

// excerptWidth returns the number of characters that are shown of a source line.
func (t *textReport) excerptWidth() int {
	if t.width == 0 {
		return maxExcerptWidth
	}
	const margins = len("  1234 | ") + 2 // the line number, and an ellipsis at each end
	return min(max(t.width-margins, minTextWidth), maxExcerptWidth)
}

// shortenLine cuts a long line to about width characters that include line[focus],
// and marks each cut with an ellipsis. shownFocus is the index of that character in shown.
func shortenLine(line []rune, focus, width int) (shown string, shownFocus int) {
	if len(line) <= width {
		return string(line), focus
	}

	const ellipsis = "…"
	keptBeforeFocus := width / 3
	start := 0
	prefix := ""
	if focus > width/2 {
		start = focus - keptBeforeFocus
		prefix = ellipsis
	}
	end := min(start+width, len(line))

	shown = prefix + string(line[start:end])
	if end < len(line) {
		shown += ellipsis
	}
	return shown, utf8.RuneCountInString(prefix) + focus - start
}

// tokenLength returns the number of characters in the key, list element or value at the start
// of s. before is the part of the line that precedes s, and key is the key of the finding.
func tokenLength(before, s, key string) int {
	if key != "" && strings.HasPrefix(s, key) {
		return utf8.RuneCountInString(key)
	}

	// A backslash continues the value on the next line.
	var terminators string
	switch preceding := strings.TrimSpace(before); {
	case preceding == "": // a key
		terminators = " =:"
	case strings.HasSuffix(preceding, ","): // a list element
		terminators = " ,\\"
	default: // a value
		terminators = " \\"
	}
	if end := strings.IndexAny(s, terminators); end > 0 {
		return utf8.RuneCountInString(s[:end])
	}
	return utf8.RuneCountInString(s)
}
