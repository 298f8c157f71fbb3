// This file writes the tables and the summary at the end of a text report.

package output

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
)

// Limits that keep a report about many files readable.
const (
	maxNodeRows    = 20 // rows of the node table, above which only errors are listed
	maxClusterRows = 10 // rows of the cluster table
)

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

// nodeRow returns the tab-separated cells of a file in the node table.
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
