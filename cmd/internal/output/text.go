package output

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate"
)

// Limits that keep a report about many files readable.
const (
	maxListedNodes  = 10  // nodes that are named for one finding
	maxExcerptWidth = 120 // characters of a source line
)

// Text writes a report in human-readable form: first what fails the run, then the other findings, the
// notes, the rest of what was not checked, and a summary. The block of a finding looks like this:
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
			t.printf("%s %s cannot read the file: %s\n",
				t.place(position(finding.Place{File: file.Path})+":"), t.severity[finding.Error]("error:"),
				plain(file.Error))
			if file.IsInvalid {
				t.printf("If the file is invalid on purpose, add this to %s:\nignore:\n  - %s\n",
					settingsFile(report), plain(report.ExemptionForInvalid(file)))
			}
			t.b.WriteByte('\n')
		}
	}

	fails := func(f finding.Finding) bool { return f.Severity >= o.FailLevel }
	t.writeFindings(sliceutil.Filter(report.Findings, fails))
	t.writeFailingUnchecked(report)
	t.writeFindings(sliceutil.Reject(report.Findings, fails))
	for _, note := range report.Notes {
		t.printf("note: %s\n", plain(note))
	}
	t.writeOtherUnchecked(report)
	t.writeNodeTable(report, o.TableWidth)
	if o.Verbose {
		t.writeClusterTable(report.Clusters, o.TableWidth)
		t.writeClusterFiles(report.Clusters)
	}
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
type findingIdentity struct {
	severity                     finding.Severity
	rule, key, message, why, fix string
}

func identityOf(f finding.Finding) findingIdentity {
	return findingIdentity{
		severity: f.Severity,
		rule:     f.Rule,
		key:      f.Key,
		message:  f.MessageWithEvidence(),
		why:      f.Why,
		fix:      f.Fix.Text,
	}
}

// writeFindings writes one block for each group of identical findings, because one mistake is
// often copied to every node. The most severe come first.
func (t *textReport) writeFindings(findings []finding.Finding) {
	groups := sliceutil.GroupBy(findings, identityOf)
	slices.SortStableFunc(groups, func(a, b []finding.Finding) int { return cmp.Compare(b[0].Severity, a[0].Severity) })
	for _, group := range groups {
		t.writeFinding(group[0], describeNodes(group))
	}
}

// describeNodes returns the line that lists the nodes of identical findings, or "" if there is
// only one node. The node of a properties file is identified by the position alone.
func describeNodes(group []finding.Finding) string {
	var entries []string
	total := 0
	listed := 0
	for _, f := range group {
		count := max(len(f.NodeNames), 1)
		total += count
		if listed >= maxListedNodes {
			continue
		}

		shown := min(count, maxListedNodes-listed)
		listed += shown
		place := position(finding.Place{File: f.File, Line: f.Line})
		switch {
		case len(f.NodeNames) == 0:
			entries = append(entries, place)
		case len(group) == 1:
			entries = append(entries, plain(strings.Join(f.NodeNames[:shown], ", ")))
		default:
			entries = append(entries, plain(strings.Join(f.NodeNames[:shown], ", "))+" ("+place+")")
		}
	}
	if total < 2 {
		return ""
	}

	list := strings.Join(entries, ", ")
	if total > listed {
		list += fmt.Sprintf(" and %d more (use --output json to list all)", total-listed)
	}
	return fmt.Sprintf("applies to %d nodes: %s", total, list)
}
