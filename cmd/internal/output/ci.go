package output

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// object is a JSON object.
type object = map[string]any

var githubCommands = [...]string{finding.Info: "notice", finding.Warning: "warning", finding.Error: "error"}

// What the runner of GitHub Actions decodes in the data and in the properties of a workflow command
// (actions/toolkit, packages/core/src/command.ts).
var (
	githubData     = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	githubProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// GitHub writes workflow commands, which GitHub Actions shows as annotations beside the lines.
func GitHub(out io.Writer, report *validate.Report, _ Options) error {
	var b strings.Builder
	for _, f := range everything(report) {
		fmt.Fprintf(&b, "::%s file=%s", githubCommands[f.Severity], githubProperty.Replace(filepath.ToSlash(f.File)))
		if f.Line > 0 {
			fmt.Fprintf(&b, ",line=%d", f.Line)
		}
		if f.Line > 0 && f.Column > 0 {
			fmt.Fprintf(&b, ",col=%d", f.Column)
		}
		fmt.Fprintf(&b, ",title=%s::%s\n", githubProperty.Replace(f.Rule), githubData.Replace(advice(f)))
	}
	_, err := io.WriteString(out, b.String())
	return err
}

var gitlabSeverities = [...]string{finding.Info: "info", finding.Warning: "minor", finding.Error: "critical"}

// GitLab writes a code quality report, which GitLab shows in merge requests.
func GitLab(out io.Writer, report *validate.Report, _ Options) error {
	issues := []object{}
	for _, f := range everything(report) {
		issues = append(issues, object{
			"description": f.MessageWithEvidence(), "check_name": f.Rule, "fingerprint": fingerprint(f), "severity": gitlabSeverities[f.Severity],
			"location": object{"path": filepath.ToSlash(f.File), "lines": object{"begin": max(1, f.Line)}},
		})
	}
	return encode.JSON(out, "  ").Encode(issues)
}

// fingerprint stays the same while lines move: it is made of the rule, the file, the key and the message.
func fingerprint(f finding.Finding) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{f.Rule, filepath.ToSlash(f.File), f.Key, f.MessageWithEvidence()}, "\x00")))
	return hex.EncodeToString(sum[:16])
}

type junitReport struct {
	XMLName xml.Name `xml:"testsuites"`
	Name    string   `xml:"name,attr"`
	junitCounts
	Suites []junitSuite `xml:"testsuite"`
}

type junitSuite struct {
	Name string `xml:"name,attr"`
	junitCounts
	Cases []junitCase `xml:"testcase"`
}

type junitCounts struct {
	Tests    int `xml:"tests,attr"`
	Failures int `xml:"failures,attr"`
	Errors   int `xml:"errors,attr"` // always 0, and wanted by some readers
	Skipped  int `xml:"skipped,attr"`
}

type junitCase struct {
	Name      string       `xml:"name,attr"`
	ClassName string       `xml:"classname,attr"`
	File      string       `xml:"file,attr"`
	Line      int          `xml:"line,attr,omitempty"`
	Failure   *junitDetail `xml:"failure"`
	Skipped   *junitDetail `xml:"skipped"`
}

type junitDetail struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr,omitempty"`
	Text    string `xml:",chardata"`
}

// JUnit writes a suite for each file: a failure for each finding at the fail level, a skipped case for one below it, and
// one passed case for a file without findings.
func JUnit(out io.Writer, report *validate.Report, o Options) error {
	all := junitReport{Name: "kraftctl validate"}
	paths, findings := byFile(report)
	for _, path := range paths {
		suite := junitSuite{Name: path}
		for _, f := range findings[path] {
			suite.add(f, o.FailLevel)
		}
		if len(suite.Cases) == 0 {
			suite.Cases = append(suite.Cases, junitCase{Name: "no findings", ClassName: path, File: path})
		}
		suite.Tests = len(suite.Cases)
		all.Tests += suite.Tests
		all.Failures += suite.Failures
		all.Skipped += suite.Skipped
		all.Suites = append(all.Suites, suite)
	}
	return writeXML(out, all)
}

func (s *junitSuite) add(f finding.Finding, failLevel finding.Severity) {
	c := junitCase{Name: fmt.Sprintf("%s line %d", f.Rule, f.Line), ClassName: f.File, File: f.File, Line: f.Line}
	fails := f.Severity >= failLevel
	if f.Rule == validate.NotCheckedRule {
		fails = f.Severity == finding.Error // --fail-on-unchecked decides, not --fail-level
	}
	if fails {
		c.Failure = &junitDetail{f.MessageWithEvidence(), f.Severity.String(), position(f.Place) + ": " + advice(f)}
		s.Failures++
	} else {
		c.Skipped = &junitDetail{Message: f.MessageWithEvidence()}
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

type checkstyleReport struct {
	XMLName xml.Name         `xml:"checkstyle"`
	Version string           `xml:"version,attr"`
	Files   []checkstyleFile `xml:"file"`
}

type checkstyleFile struct {
	Name   string            `xml:"name,attr"`
	Errors []checkstyleError `xml:"error"`
}

type checkstyleError struct {
	Line     int    `xml:"line,attr"`
	Column   int    `xml:"column,attr,omitempty"`
	Severity string `xml:"severity,attr"`
	Message  string `xml:"message,attr"`
	Source   string `xml:"source,attr"`
}

// Checkstyle writes the XML of the Java tool of that name (format 4.3), which many build servers read.
func Checkstyle(out io.Writer, report *validate.Report, _ Options) error {
	all := checkstyleReport{Version: "4.3"}
	paths, findings := byFile(report)
	for _, path := range paths {
		file := checkstyleFile{Name: path}
		for _, f := range findings[path] {
			file.Errors = append(file.Errors, checkstyleError{f.Line, f.Column, f.Severity.String(), advice(f), "kraftctl." + f.Rule})
		}
		all.Files = append(all.Files, file)
	}
	return writeXML(out, all)
}

func writeXML(out io.Writer, document any) error {
	text, err := xml.MarshalIndent(document, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "%s%s\n", xml.Header, text)
	return err
}

const home = "https://github.com/kraftctl/kraftctl"

var sarifLevels = [...]string{finding.Info: "note", finding.Warning: "warning", finding.Error: "error"}

// SARIF writes a SARIF 2.1.0 log (OASIS, errata 01) with one run. The rules that found something are described in it; accepted findings
// are results with a suppression. A library for it would cost every command its schema validator at start-up.
func SARIF(out io.Writer, report *validate.Report, o Options) error {
	rules, results, notes := sarifRules{}, []object{}, []object{}
	for _, f := range report.Findings {
		results = append(results, rules.result(f))
	}
	for _, f := range report.Suppressed {
		result, kind := rules.result(f.Finding), "external"
		if f.By == "comment" {
			kind = "inSource"
		}
		result["suppressions"] = []object{{"kind": kind, "justification": f.Reason}}
		results = append(results, result)
	}
	for _, f := range everything(report) {
		if f.Rule != validate.NotCheckedRule && f.Rule != "unreadable" {
			continue
		}
		notes = append(notes, object{"level": sarifLevels[f.Severity], "message": sarifText(f.MessageWithEvidence()), "locations": []object{locate(finding.Place{File: f.File})}})
	}
	return encode.JSON(out, "  ").Encode(object{
		"$schema": "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json",
		"version": "2.1.0",
		"runs": []object{{
			"tool":        object{"driver": object{"name": "kraftctl", "version": o.Version, "informationUri": home, "rules": rules}},
			"columnKind":  "unicodeCodePoints",
			"invocations": []object{{"executionSuccessful": !report.Unreadable(), "toolExecutionNotifications": notes}},
			"results":     results,
		}},
	})
}

func sarifText(text string) object { return object{"text": text} }

// sarifRules are the descriptions of rules.
type sarifRules []object

// find returns the index of a rule, which it adds if need be.
func (s *sarifRules) find(slug string) int {
	if i := slices.IndexFunc(*s, func(rule object) bool { return rule["id"] == slug }); i >= 0 {
		return i
	}
	what, why, fix, level := slug, "", "", "warning"
	if rule, ok := finding.Lookup(slug); ok {
		what, why, fix, level = rule.What, rule.Why, rule.Fix, sarifLevels[rule.Severity]
	}
	*s = append(*s, object{
		"id": slug, "helpUri": RulePage(slug), "defaultConfiguration": object{"level": level},
		"shortDescription": sarifText(what), "fullDescription": sarifText(what + " " + why), "help": sarifText(why + " Fix: " + fix),
	})
	return len(*s) - 1
}

// RulePage returns the address of a rule's documentation.
func RulePage(slug string) string { return home + "/blob/main/docs/rules/" + slug + ".md" }

func (s *sarifRules) result(f finding.Finding) object {
	related := []object{}
	for i, other := range f.Related {
		l := locate(other.Place)
		l["id"], l["message"] = i+1, sarifText(other.Message)
		related = append(related, l)
	}
	return object{
		"ruleId": f.Rule, "ruleIndex": s.find(f.Rule), "level": sarifLevels[f.Severity], "message": sarifText(f.MessageWithEvidence() + "\n" + f.Why + "\nFix: " + f.Fix),
		"locations": []object{locate(f.Place)}, "relatedLocations": related, "partialFingerprints": object{"kraftctl/v1": fingerprint(f)},
	}
}

func locate(p finding.Place) object {
	at := object{"artifactLocation": object{"uri": artifactURI(p.File)}}
	if p.Line > 0 {
		at["region"] = object{"startLine": p.Line, "startColumn": max(1, p.Column), "snippet": sarifText(plain(p.Excerpt))}
	}
	return object{"physicalLocation": at}
}

// artifactURI returns a path as a URI reference: relative paths stay relative, absolute ones become file URIs.
func artifactURI(path string) string {
	if path == "-" {
		return "stdin"
	}
	u := url.URL{Path: filepath.ToSlash(path)}
	if filepath.IsAbs(path) {
		u.Scheme = "file"
		u.Path = "/" + strings.TrimPrefix(u.Path, "/")
	}
	return u.String()
}
