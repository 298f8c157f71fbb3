// Package output writes reports of the linter in the forms people and programs read: text for a terminal, JSON for
// scripts, and the formats of code hosts and build servers.
//
// A reporter writes to an io.Writer it is given and knows nothing of the process it runs in; whether to colour is
// decided by the caller (see Colored). Reporters are deterministic: the same report gives the same bytes.
package output

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// Options say how a report is written.
type Options struct {
	Color     bool
	Version   string
	FailLevel finding.Severity // the least severity that fails the run; JUnit counts what is below it as skipped
}

// Names are the forms that --output has, in the order help shows them.
var Names = []string{"text", "json", "jsonl", "sarif", "junit", "github", "gitlab", "checkstyle"}

// Reporters write a report in the forms. Their errors are those of the writer.
var Reporters = map[string]func(out io.Writer, report *validate.Report, o Options) error{
	"text": Text, "json": JSON, "jsonl": JSONLines, "sarif": SARIF,
	"junit": JUnit, "github": GitHub, "gitlab": GitLab, "checkstyle": Checkstyle,
}

// plain is text without the control characters that could move a terminal's cursor; a tab becomes a blank, so that a
// caret below stands right.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t':
			return ' '
		case unicode.IsControl(r):
			return '·'
		}
		return r
	}, strings.ToValidUTF8(text, "·"))
}

// byFile groups findings by their file, in the order of the report's files; a file that is no source, such as a
// meta.properties, comes behind them.
func byFile(report *validate.Report) (paths []string, findings map[string][]finding.Finding) {
	findings = map[string][]finding.Finding{}
	seen := map[string]bool{}
	add := func(path string) {
		if !seen[path] {
			seen[path] = true
			paths = append(paths, path)
		}
	}
	for _, f := range report.Files {
		add(f.Path)
	}
	for _, f := range everything(report) {
		add(f.File)
		findings[f.File] = append(findings[f.File], f)
	}
	return paths, findings
}

// everything returns the findings of a report, before them one for each file that could not be read, and behind them one for all else that was not
// checked.
func everything(report *validate.Report) []finding.Finding {
	var all []finding.Finding
	for _, f := range report.Files {
		if f.Error != "" {
			all = append(all, finding.Finding{
				Rule: "unreadable", Severity: finding.Error,
				Message: "cannot read the file: " + f.Error, Place: finding.Place{File: f.Path, Line: 1},
			})
		}
	}
	all = append(all, report.Findings...)
	return append(all, uncheckedFindings(report)...)
}

// advice returns the message with why and how to fix it, one to a line.
func advice(f finding.Finding) string {
	lines := append([]string{f.Message}, f.Evidence...)
	for _, r := range f.Related {
		lines = append(lines, position(r.Place)+": "+r.Message)
	}
	if f.Why != "" {
		lines = append(lines, "why: "+f.Why)
	}
	if f.Fix != "" {
		lines = append(lines, "fix: "+f.Fix)
	}
	return strings.Join(lines, "\n")
}

// document is the JSON contract of "kraftctl validate --output json"; fields are added, never changed.
type document struct {
	Version int     `json:"version"`
	Summary summary `json:"summary"`
	*validate.Report
}

type summary struct {
	Errors   int `json:"errorCount"`
	Warnings int `json:"warningCount"`
	Infos    int `json:"infoCount"`
}

func newSummary(report *validate.Report) summary {
	errors, warnings, infos := report.Count()
	return summary{errors, warnings, infos}
}

// JSON writes the report as one indented JSON document.
func JSON(out io.Writer, report *validate.Report, _ Options) error {
	return encode.JSON(out, "  ").Encode(document{1, newSummary(report), report})
}

// JSONLines writes the parts of the JSON document one to a line: files, findings, and at last the summary. The type of each says which it is.
func JSONLines(out io.Writer, report *validate.Report, _ Options) (err error) {
	write := func(kind string, part any) {
		var line bytes.Buffer
		if err == nil {
			err = encode.JSON(&line, "").Encode(part)
		}
		if err == nil {
			_, err = fmt.Fprintf(out, `{"type":%q,%s`, kind, line.Bytes()[len("{"):])
		}
	}
	for _, f := range report.Files {
		write("file", f)
	}
	for _, f := range report.Findings {
		write("finding", f)
	}
	for _, f := range report.Suppressed {
		write("suppressed", f)
	}
	for _, s := range report.NotChecked {
		write("notChecked", s)
	}
	for _, note := range report.Notes {
		write("note", map[string]string{"text": note})
	}
	if report.Upgrade != nil {
		write("upgrade", report.Upgrade)
	}
	write("summary", newSummary(report))
	return err
}
