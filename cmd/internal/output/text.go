package output

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
)

// Limits that keep a report about many files readable.
const (
	maxRepetitions  = 3   // identical findings that are shown separately
	maxNodeRows     = 20  // rows of the node table, above which only errors are listed
	maxClusterRows  = 10  // rows of the cluster table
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
				t.place(plain(file.Path)+":"), t.severity[finding.Error]("error:"), plain(file.Error))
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
		isRepetitive = isRepetitive || len(positions[id]) > maxRepetitions
	}

	// In a long report, errors go to the end, which stays visible in the terminal.
	if isRepetitive {
		findings = slices.Clone(findings)
		slices.SortStableFunc(findings, func(a, b finding.Finding) int { return cmp.Compare(a.Severity, b.Severity) })
	}

	for _, f := range findings {
		occurrences := positions[identityOf(f)]
		switch {
		case len(occurrences) <= maxRepetitions:
			t.writeFinding(f, nil)
		case occurrences[0] == position(f.Place):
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
		t.printf("  %s %s %s\n", t.dim("recent change:"), plain(change.Time), plain(change.Text))
		if change.Revert != "" && !strings.Contains(f.Fix, change.Revert) {
			t.printf("    %s %s\n", t.dim("revert:"), plain(change.Revert))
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
func (t *textReport) writeExcerpt(place finding.Place, key string) {
	line := []rune(plain(strings.TrimRight(place.Excerpt, "\r\n")))
	if len(line) == 0 {
		return
	}

	start := min(max(place.Column-1, 0), len(line)-1)
	length := place.Length
	if length == 0 {
		length = tokenLength(string(line[:start]), string(line[start:]), key)
	}
	shown, start := shortenLine(line, start)
	length = max(1, min(length, maxExcerptWidth-start))

	number := fmt.Sprintf("%4d", place.Line)
	gutter := strings.Repeat(" ", len(number))
	carets := t.severity[finding.Error](strings.Repeat("^", length))
	t.printf("  %s %s\n", t.dim(number+" |"), shown)
	t.printf("  %s %s%s\n", t.dim(gutter+" |"), strings.Repeat(" ", start), carets)
}

// shortenLine cuts a long line to about maxExcerptWidth characters around the index focus.
// It returns the shortened line and the index of the same character in it.
func shortenLine(line []rune, focus int) (string, int) {
	prefix := ""
	if focus > maxExcerptWidth/2 && len(line) > maxExcerptWidth {
		const context = maxExcerptWidth / 3
		line = line[focus-context:]
		prefix = "…"
		focus = context + utf8.RuneCountInString(prefix)
	}
	if len(line) > maxExcerptWidth {
		return prefix + string(line[:maxExcerptWidth]) + "…", focus
	}
	return prefix + string(line), focus
}

// tokenLength returns the number of characters in the key, list element or value with which
// rest begins. The part of the line before rest determines which of these it is.
func tokenLength(before, rest, key string) int {
	if key != "" && strings.HasPrefix(rest, key) {
		return utf8.RuneCountInString(key)
	}

	before = strings.TrimSpace(before)
	terminators := " \\"
	switch {
	case before == "":
		terminators = " =:"
	case strings.HasSuffix(before, ","):
		terminators = " ,\\"
	}
	if end := strings.IndexAny(rest, terminators); end > 0 {
		rest = rest[:end]
	}
	return utf8.RuneCountInString(rest)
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

// severityCounts is the number of findings, indexed by severity.
type severityCounts [finding.Error + 1]int

// writeNodeTable writes a row for each file with findings. If there are many such files,
// it lists only those with errors.
func (t *textReport) writeNodeTable(report *validate.Report) {
	counts := map[string]*severityCounts{}
	for _, f := range report.Findings {
		if counts[f.File] == nil {
			counts[f.File] = &severityCounts{}
		}
		counts[f.File][f.Severity]++
	}

	files := sliceutil.Filter(report.Files, func(file validate.File) bool {
		return file.Error == "" && counts[file.Path] != nil
	})
	shown := files
	if len(files) > maxNodeRows {
		shown = sliceutil.Filter(files, func(file validate.File) bool { return counts[file.Path][finding.Error] > 0 })
	}

	text.Table(&t.b, "", "NODE\tROLES\tERRORS\tWARNINGS\tINFO\tFILE", shown, func(file validate.File) string {
		return nodeRow(file, counts[file.Path])
	})
	if omitted := len(files) - len(shown); omitted > 0 {
		t.printf("Not shown: %s with only warnings or suggestions\n", text.Count(omitted, "file"))
	}
	if len(files) > 0 {
		t.b.WriteByte('\n')
	}
}

func nodeRow(file validate.File, counts *severityCounts) string {
	id := "?"
	if file.NodeID != nil {
		id = strconv.Itoa(int(*file.NodeID))
	}
	roles := cmp.Or(strings.Join(file.Roles, ","), "?")
	return fmt.Sprintf("%s\t%s\t%d\t%d\t%d\t%s",
		id, roles, counts[finding.Error], counts[finding.Warning], counts[finding.Info], plain(file.Path))
}

// writeClusterTable shows how the files were grouped if they form more than one cluster.
func (t *textReport) writeClusterTable(clusters []validate.ClusterSummary) {
	if len(clusters) < 2 {
		return
	}

	title := fmt.Sprintf("Checked %d clusters separately (pass --cluster to treat all files as one cluster):\n",
		len(clusters))
	shown := clusters[:min(len(clusters), maxClusterRows)]
	text.Table(&t.b, title, "  CLUSTER\tSIZE\tCONTENTS", shown, func(c validate.ClusterSummary) string {
		return fmt.Sprintf("  %s\t%s\t%s", plain(c.Name), text.Count(len(c.Files), "node"), plain(c.Why))
	})
	if omitted := len(clusters) - len(shown); omitted > 0 {
		t.printf("  and %d more\n", omitted)
	}
	t.b.WriteByte('\n')
}

// writeSummary writes the closing lines: what was found, and what was not checked or shown.
func (t *textReport) writeSummary(report *validate.Report) {
	if len(report.Files) == 0 {
		t.writeNoNodeFound(report)
		return
	}

	var unread, rejected int
	noun := "file"
	for _, file := range report.Files {
		// A manifest can define several nodes, each of which appears as FILE#NAME.
		if strings.Contains(file.Path, "#") {
			noun = "node"
		}
		switch {
		case file.Kafka == nil:
			unread++
		case !file.Kafka.Accepted && file.Kafka.Assumption == "":
			rejected++
		}
	}

	if unread == len(report.Files) && len(report.Findings) == 0 {
		t.b.WriteString("Nothing was checked.\n")
	} else {
		checked := text.Count(len(report.Files)-unread, noun)
		t.printf("Found %s in %s (checked against %s).\n", countFindings(report), checked, describeRelease(report))
	}
	if rejected > 0 {
		t.printf("Kafka would reject %s at startup.\n", text.Count(rejected, "configuration"))
	}
	if unread > 0 {
		t.printf("%s could not be read.\n", text.Count(unread, "file"))
	}
	if len(report.NotChecked) > 0 {
		t.printf("The result is incomplete (%s not checked). The notes above give the reasons.\n",
			countUnchecked(report))
	}
	t.b.WriteString(Incomplete(report))
	if count := len(report.Suppressed); count > 0 {
		t.printf("Not shown: %s suppressed by %s.\n", text.Count(count, "finding"), describeSuppressors(report))
	}
}

// describeRelease names the Kafka version that the files were checked against, and its source.
func describeRelease(report *validate.Report) string {
	version := report.Release.String()
	hasOwnVersion := func(file validate.File) bool { return file.Kafka != nil && file.KafkaVersion != version }

	description := "Kafka " + version
	if slices.ContainsFunc(report.Files, hasOwnVersion) {
		description = "each node's Kafka version"
	}
	if report.ReleaseFrom != "" {
		description += ", detected from " + plain(report.ReleaseFrom)
	}
	return description
}

// countFindings returns a phrase such as "2 errors and 1 warning".
func countFindings(report *validate.Report) string {
	var counts []string
	add := func(n int, noun string) {
		if n > 0 {
			counts = append(counts, text.Count(n, noun))
		}
	}

	errors, warnings, infos := report.Count()
	add(errors, "error")
	add(warnings, "warning")
	add(infos, "suggestion")
	if len(counts) == 0 {
		return "no problems"
	}
	return text.And(counts)
}

// describeSuppressors lists the mechanisms that suppressed findings of the report.
func describeSuppressors(report *validate.Report) string {
	names := map[string]string{
		"comment":  "kraftctl:ignore comments",
		"flag":     "--ignore",
		"settings": "the kraftctl settings file",
		"baseline": "the --baseline file",
	}
	var used []string
	for _, s := range report.Suppressed {
		if name := names[s.By]; !slices.Contains(used, name) {
			used = append(used, name)
		}
	}
	return text.And(used)
}
