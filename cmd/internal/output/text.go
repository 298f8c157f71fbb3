package output

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// Limits that keep a report about many files readable.
const (
	maxRepetitions  = 3   // identical findings that are shown separately
	maxExcerptWidth = 120 // characters of a source line
)

// Text writes a report in human-readable form: a block for each finding, followed by notes
// and a summary. A block looks like this:
//
//	b2.properties:4:1: error: controller.quorum.voters differs … [voters-differ]
//	   4 | controller.quorum.voters=1@c1:9093
//	     | ^^^^^^^^^^^^^^^^^^^^^^^^
//	  b1.properties:4: the same key of most files
//	   4 | controller.quorum.voters=1@c1:9093,2@c2:9093
//	  why: …
//	  fix: …
func Text(out io.Writer, report *validate.Report, o Options) error {
	t := textReport{palette: newPalette(o.Color)}
	for _, file := range report.Files {
		if file.Error != "" {
			t.printf("%s %s cannot read the file: %s\n\n",
				t.place(position(finding.Place{File: file.Path})+":"), t.severity[finding.Error]("error:"),
				plain(file.Error))
		}
	}
	t.writeFindings(report.Findings)
	if report.Upgrade != nil {
		t.writeUpgrade(report.Upgrade)
	}
	for _, note := range report.Notes {
		t.printf("note: %s\n", plain(note))
	}
	t.writeNodeTable(report)
	t.writeClusterTable(report.Clusters)
	t.writeSummary(report)

	_, err := out.Write(t.b.Bytes())
	return err
}

// Findings formats each finding as a block, as [Text] does.
func Findings(findings []finding.Finding, colored bool) string {
	t := textReport{palette: newPalette(colored)}
	for _, f := range findings {
		t.writeFinding(f, nil)
	}
	return t.b.String()
}

// textReport accumulates human-readable output.
type textReport struct {
	palette
	b bytes.Buffer
}

func (t *textReport) printf(format string, args ...any) {
	fmt.Fprintf(&t.b, format, args...)
}

// findingIdentity is equal for findings that differ only in their position.
type findingIdentity struct{ rule, key, message string }

func identityOf(f finding.Finding) findingIdentity {
	return findingIdentity{rule: f.Rule, key: f.Key, message: f.MessageWithEvidence()}
}

// writeFindings writes a block for each finding. A finding that occurs more than
// maxRepetitions times gets a single block, because one mistake may have been copied into
// hundreds of files.
func (t *textReport) writeFindings(findings []finding.Finding) {
	positions := map[findingIdentity][]string{}
	isRepetitive := false
	for _, f := range findings {
		id := identityOf(f)
		positions[id] = append(positions[id], position(f.Place))
		if len(positions[id]) > maxRepetitions {
			isRepetitive = true
		}
	}

	// A report with repeated findings tends to be long. Move its errors to the end, which
	// stays visible in the terminal.
	ordered := findings
	if isRepetitive {
		ordered = slices.Clone(findings)
		slices.SortStableFunc(ordered, func(a, b finding.Finding) int { return cmp.Compare(a.Severity, b.Severity) })
	}

	for _, f := range ordered {
		occurrences := positions[identityOf(f)]
		switch {
		case len(occurrences) <= maxRepetitions:
			t.writeFinding(f, nil)
		case occurrences[0] == position(f.Place):
			// The first occurrence stands for all the others.
			t.writeFinding(f, occurrences[1:])
		}
	}
}

// writeFinding writes the block of a finding. The otherPositions are further occurrences
// that get no block of their own.
func (t *textReport) writeFinding(f finding.Finding, otherPositions []string) {
	severity := t.severity[f.Severity](f.Severity.String() + ":")
	t.printf("%s %s %s %s\n", t.place(position(f.Place)+":"), severity, plain(f.Message), t.rule("["+f.Rule+"]"))
	t.writeExcerpt(f.Place, f.Key)
	for _, line := range f.Evidence {
		t.printf("  %s\n", plain(line))
	}

	for _, related := range f.Related {
		t.printf("  %s %s\n", t.place(position(related.Place)+":"), plain(related.Message))
		t.writeExcerpt(related.Place, f.Key)
	}
	if count := len(otherPositions); count > 0 {
		examples := strings.Join(otherPositions[:min(count, maxRepetitions)], ", ")
		t.printf("  also found in %d other places, including %s\n", count, examples)
	}
	for _, change := range f.Changes {
		t.printf("  %s %s %s\n", t.dim("possibly related change:"), plain(change.Time), plain(change.Text))
		isPartOfFix := strings.Contains(f.Fix, change.Revert)
		if change.Revert != "" && !isPartOfFix {
			t.printf("    %s %s\n", t.dim("revert that change only if it was a mistake:"), plain(change.Revert))
		}
	}

	if f.Why != "" {
		t.printf("  %s %s\n", t.dim("why:"), plain(f.Why))
	}
	if f.Fix != "" {
		t.printf("  %s %s\n", t.dim("fix:"), plain(f.Fix))
	}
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
	shown, caretOffset := shortenLine(line, start)
	columnsLeft := maxExcerptWidth - caretOffset
	caretCount := max(1, min(length, columnsLeft))

	number := fmt.Sprintf("%4d", place.Line)
	gutter := strings.Repeat(" ", len(number))
	carets := t.severity[finding.Error](strings.Repeat("^", caretCount))
	t.printf("  %s %s\n", t.dim(number+" |"), shown)
	t.printf("  %s %s%s\n", t.dim(gutter+" |"), strings.Repeat(" ", caretOffset), carets)
}

// shortenLine cuts a long line to about maxExcerptWidth characters that include line[focus],
// and marks each cut with an ellipsis. shownFocus is the index of that character in shown.
func shortenLine(line []rune, focus int) (shown string, shownFocus int) {
	if len(line) <= maxExcerptWidth {
		return string(line), focus
	}

	const (
		ellipsis        = "…"
		keptBeforeFocus = maxExcerptWidth / 3
	)
	start := 0
	prefix := ""
	if focus > maxExcerptWidth/2 {
		start = focus - keptBeforeFocus
		prefix = ellipsis
	}
	end := min(start+maxExcerptWidth, len(line))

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

// writeUpgrade writes the findings and changed defaults that --upgrade-to predicts.
func (t *textReport) writeUpgrade(upgrade *validate.Upgrade) {
	if len(upgrade.Findings) == 0 && len(upgrade.Defaults) == 0 {
		t.printf("An upgrade to Kafka %s would not cause any new findings.\n\n", upgrade.To)
		return
	}

	t.printf("After an upgrade to Kafka %s:\n\n", upgrade.To)
	for _, f := range upgrade.Findings {
		t.writeFinding(f, nil)
	}
	if len(upgrade.Defaults) == 0 {
		return
	}

	t.printf("These keys are not set in the files and have a different default in Kafka %s:\n", upgrade.To)
	for _, change := range upgrade.Defaults {
		t.printf("  the default of %s changes from %s to %s\n",
			change.Key, cmp.Or(plain(change.From), "(none)"), cmp.Or(plain(change.To), "(none)"))
	}
	t.b.WriteByte('\n')
}
