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
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
)

// maxNodeRows is the number of rows of the node table above which only errors are listed.
const maxNodeRows = 20

// severityCounts is the number of findings, indexed by severity.
type severityCounts [finding.Error + 1]int

// writeNodeTable writes a row for each file with findings. If there are many such files,
// it lists only those with errors.
func (t *textReport) writeNodeTable(report *validate.Report, width int) {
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

	nodes := table.Table{Columns: []table.Column{
		{Heading: "NODE"},
		{Heading: "ROLES"},
		{Heading: "ERRORS"},
		{Heading: "WARNINGS"},
		{Heading: "INFO"},
		{Heading: "FILE", IsElastic: true},
	}}
	for _, file := range shown {
		nodes.Add(fileRow(file, counts[file.Path])...)
	}
	t.b.WriteString(nodes.Fit(width))
	if omitted := len(files) - len(shown); omitted > 0 {
		t.printf("Not shown: %s with only warnings or suggestions\n", text.Count(omitted, "file"))
	}
	if len(files) > 0 {
		t.b.WriteByte('\n')
	}
}

// fileRow returns the cells of a file in the node table.
func fileRow(file validate.File, counts *severityCounts) []any {
	id := "?"
	if file.NodeID != nil {
		id = strconv.Itoa(int(*file.NodeID))
	}
	roles := cmp.Or(strings.Join(file.Roles, ","), "?")
	return []any{id, roles, counts[finding.Error], counts[finding.Warning], counts[finding.Info], plain(file.Path)}
}

// writeClusterTable shows how the files were grouped if they form more than one cluster.
func (t *textReport) writeClusterTable(clusters []validate.ClusterSummary, width int) {
	if len(clusters) < 2 {
		return
	}

	title := fmt.Sprintf("Checked %d clusters separately (pass --cluster to treat all files as one cluster):\n",
		len(clusters))
	groups := table.Table{Title: title, Indent: "  ", Columns: []table.Column{
		{Heading: "CLUSTER"},
		{Heading: "SIZE"},
		{Heading: "CONTENTS", IsElastic: true},
	}}
	for _, c := range clusters {
		groups.Add(plain(c.Name), text.Count(len(c.Files), "node"), plain(c.Why))
	}
	t.b.WriteString(groups.Fit(width))
	t.b.WriteByte('\n')
}

// writeClusterFiles lists the files of each cluster. It does so even for a single cluster, where
// a spare file may have been mistaken for a node.
func (t *textReport) writeClusterFiles(clusters []validate.ClusterSummary) {
	for _, c := range clusters {
		if len(clusters) == 1 {
			t.b.WriteString("Checked as one cluster:\n")
		} else {
			t.printf("Cluster %s:\n", plain(c.Name))
		}
		for _, file := range c.Files {
			t.printf("  %s\n", plain(file))
		}
		t.b.WriteByte('\n')
	}
}

// writeSummary writes the closing lines. They end with the number of findings, so that the last
// line explains the exit code, unless the run fails for another reason, which then follows.
func (t *textReport) writeSummary(report *validate.Report) {
	files := countFiles(report.Files)
	if files.rejected > 0 {
		t.printf("Kafka would reject %s at startup.\n", text.Count(files.rejected, "configuration"))
	}
	if count := len(report.Suppressed); count > 0 {
		t.printf("Not shown: %s suppressed by %s.\n", text.Count(count, "finding"), describeSuppressors(report))
	}
	if unchecked := describeUnchecked(report); unchecked != "" {
		t.printf("The result is incomplete (%s not checked). See the reasons above.\n", unchecked)
	}

	checked := text.Count(files.read, checkedNoun(report.Files))
	if len(report.Clusters) > 1 {
		checked += " in " + text.Count(len(report.Clusters), "cluster")
	}
	failsWithoutFinding := files.unreadable > 0 || report.FailsAsIncomplete()
	switch {
	case len(report.Findings) == 0 && files.read == 0:
		t.b.WriteString("Nothing was checked.\n")
	case len(report.Findings) == 0 && failsWithoutFinding:
		t.printf("Checked only %s (against %s).\n", checked, describeRelease(report))
	default:
		t.printf("Found %s in %s (checked against %s).\n", describeFindings(report), checked, describeRelease(report))
	}

	if files.unreadable > 0 {
		t.printf("%s could not be read.\n", text.Count(files.unreadable, "file"))
	}
	if report.FailsAsIncomplete() {
		t.b.WriteString("The run failed because not all KRaft nodes were checked.\n")
	}
}

// fileCounts counts the files of a report by their outcome.
type fileCounts struct {
	read       int
	unreadable int
	rejected   int // files that are not ignored, and that Kafka would certainly reject
}

func countFiles(files []validate.File) fileCounts {
	var counts fileCounts
	for _, file := range files {
		if file.Error != "" {
			counts.unreadable++
			continue
		}
		counts.read++
		if file.IsIgnored {
			continue
		}

		// A rejection that rests on an assumption is not certain.
		if verdict := file.Kafka; verdict != nil && !verdict.Accepted && verdict.Assumption == "" {
			counts.rejected++
		}
	}
	return counts
}

// checkedNoun returns what the summary calls the entries of files. They are nodes if any of
// them comes from a manifest, which has an entry FILE#NAME for each of its nodes.
func checkedNoun(files []validate.File) string {
	for _, file := range files {
		if strings.Contains(file.Path, "#") {
			return "node"
		}
	}
	return "file"
}

// describeRelease names the Kafka version that the files were checked against, and its source.
func describeRelease(report *validate.Report) string {
	version := report.Release.String()
	hasOwnVersion := func(file validate.File) bool { return file.Error == "" && file.KafkaVersion != version }

	description := "Kafka " + version
	if slices.ContainsFunc(report.Files, hasOwnVersion) {
		description = "each node's Kafka version"
	}
	if report.ReleaseFrom != "" {
		description += ", detected from " + plain(report.ReleaseFrom)
	}
	return description
}

// describeFindings returns a phrase such as "2 errors and 1 warning".
func describeFindings(report *validate.Report) string {
	errors, warnings, infos := report.Count()

	var phrases []string
	if errors > 0 {
		phrases = append(phrases, text.Count(errors, "error"))
	}
	if warnings > 0 {
		phrases = append(phrases, text.Count(warnings, "warning"))
	}
	if infos > 0 {
		phrases = append(phrases, text.Count(infos, "suggestion"))
	}
	if len(phrases) == 0 {
		return "no problems"
	}
	return text.And(phrases)
}

// suppressorNames maps each value of [validate.Suppressed.By] to its name in the summary.
var suppressorNames = map[string]string{
	"comment":  "kraftctl:ignore comments",
	"flag":     "--ignore",
	"settings": "the kraftctl settings file",
	"baseline": "the --baseline file",
}

// describeSuppressors lists the mechanisms that suppressed findings of the report.
func describeSuppressors(report *validate.Report) string {
	var used []string
	for _, s := range report.Suppressed {
		if name := suppressorNames[s.By]; !slices.Contains(used, name) {
			used = append(used, name)
		}
	}
	return text.And(used)
}
