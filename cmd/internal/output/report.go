// Package output formats what the commands print:
//
//   - [Renderer] turns the findings of any command into text.
//   - [Reporters] write the report of the linter as text for a terminal, as JSON for scripts,
//     and in the formats of code hosting and CI systems.
//   - [Explanation] and [Topic] print the documentation that is part of the binary.
//   - [SafeWriter], [Highlighted] and [Wrapped] escape, color and wrap terminal output.
//
// A reporter writes only to the io.Writer that it is given and does not inspect the
// process's environment; the caller decides whether to use colors (see [Colored]). The same
// report always produces the same bytes.
package output

import (
	"io"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// Options control how a report is written.
type Options struct {
	// Color enables ANSI colors in text output.
	Color bool
	// Verbose adds the table of clusters to text output.
	Verbose bool
	// TableWidth is the width to which the tables in text output are fitted, or 0.
	TableWidth int
	// Version is the version of kraftctl, which SARIF output includes.
	Version string
	// FailLevel is the lowest severity that fails the run. JUnit output marks findings
	// below that level as skipped.
	FailLevel finding.Severity
	// WorkingDir and RepositoryDir are absolute paths, with which the formats for CI services locate a
	// file in its repository. If RepositoryDir is empty, the repository is the Git checkout that
	// contains the file, or else the working directory.
	WorkingDir, RepositoryDir string
}

// Names lists the values of --output in the order in which the help shows them.
var Names = []string{"text", "json", "jsonl", "sarif", "junit", "github", "gitlab"}

// Reporters maps each of [Names] to the function that writes a report in that format.
var Reporters = map[string]func(out io.Writer, report *validate.Report, o Options) error{
	"text":   Text,
	"json":   JSON,
	"jsonl":  JSONLines,
	"sarif":  SARIF,
	"junit":  JUnit,
	"github": GitHub,
	"gitlab": GitLab,
}

// unreadableRule is the rule ID of the finding that represents an unreadable file.
const unreadableRule = "unreadable"

// allFindings returns the findings of a report for formats that can express nothing but
// findings. Unreadable files come first, and things that were not checked come last.
func allFindings(report *validate.Report) []finding.Finding {
	var all []finding.Finding
	for _, file := range report.Files {
		if file.Error != "" {
			message := "cannot read the file: " + file.Error
			if file.IsInvalid {
				message += ". If the file is invalid on purpose, add this entry to the ignore list in " +
					settingsFile(report) + ": " + report.ExemptionForInvalid(file)
			}
			all = append(all, finding.Finding{
				Rule:     unreadableRule,
				Severity: finding.Error,
				Message:  message,
				Place:    finding.Place{File: file.Path, Line: 1},
			})
		}
	}
	all = append(all, report.Findings...)
	return append(all, uncheckedFindings(report)...)
}

// groupByFile groups all findings by path. The paths are in the order of the report's
// files, followed by other files that have findings, such as a meta.properties.
func groupByFile(report *validate.Report) (paths []string, findings map[string][]finding.Finding) {
	findings = map[string][]finding.Finding{}
	addPath := func(path string) {
		if _, seen := findings[path]; !seen {
			findings[path] = nil
			paths = append(paths, path)
		}
	}

	for _, file := range report.Files {
		addPath(file.Path)
	}
	for _, f := range allFindings(report) {
		addPath(f.File)
		findings[f.File] = append(findings[f.File], f)
	}
	return paths, findings
}

// fullMessage returns the message, evidence, related positions, reason and fix of a finding
// on separate lines.
func fullMessage(f finding.Finding) string {
	lines := append([]string{f.Message}, f.Evidence...)
	for _, related := range f.Related {
		lines = append(lines, position(related.Place)+": "+related.Message)
	}
	if f.Why != "" {
		lines = append(lines, "why: "+f.Why)
	}
	if !f.Fix.IsEmpty() {
		lines = append(lines, "fix: "+fixLines(f.Fix))
	}
	return strings.Join(lines, "\n")
}

// position formats a place as FILE[:LINE[:COLUMN]], which editors and terminals turn into
// a link.
func position(place finding.Place) string {
	// The position starts a line, and GitHub Actions runs a line that starts with "::".
	s := plain(place.File)
	if strings.HasPrefix(strings.TrimSpace(s), "::") {
		s = "./" + s
	}
	if place.Line > 0 {
		s += ":" + strconv.Itoa(place.Line)
		if place.Column > 0 {
			s += ":" + strconv.Itoa(place.Column)
		}
	}
	return s
}

// plain replaces control characters and invalid UTF-8 with a dot, so that text cannot move
// the cursor. A tab becomes one space, which keeps carets on the next line aligned.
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
