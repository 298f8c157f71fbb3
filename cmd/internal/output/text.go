package output

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// Limits that keep a report about many files readable.
const (
	maxRepetitions  = 3   // identical findings that are shown separately
	maxExcerptWidth = 120 // characters of a source line
)

// Text writes a report in human-readable form: a block for each finding, followed by notes,
// what was not checked, and a summary. A block looks like this:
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
	t.b.WriteString(Renderer{}.NotChecked(validate.GroupSkipped(report.NotChecked)))
	t.writeNodeTable(report)
	t.writeClusterTable(report.Clusters)
	t.writeSummary(report)

	_, err := out.Write(t.b.Bytes())
	return err
}

// textReport accumulates human-readable output.
type textReport struct {
	palette
	width int // see [Renderer.Width]
	b     bytes.Buffer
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
