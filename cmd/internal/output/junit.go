// This file writes reports in JUnit's XML format.

package output

import (
	"encoding/xml"
	"fmt"
	"io"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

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

	nameUses map[string]int
}

type junitCounts struct {
	Tests    int `xml:"tests,attr"`
	Failures int `xml:"failures,attr"`
	Errors   int `xml:"errors,attr"` // always 0, but some readers require it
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

// JUnit writes a test suite for each file. A finding at or above o.FailLevel is a failed
// test, and any other finding is a skipped test. A file without findings has one passed test.
func JUnit(out io.Writer, report *validate.Report, o Options) error {
	all := junitReport{Name: "kraftctl validate"}
	paths, findings := groupByFile(report)
	for _, path := range paths {
		suite := junitSuite{Name: path, nameUses: map[string]int{}}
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

	document, err := xml.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "%s%s\n", xml.Header, document)
	return err
}

// add adds the test case of a finding to the suite.
func (s *junitSuite) add(f finding.Finding, failLevel finding.Severity) {
	fails := f.Severity >= failLevel
	if f.Rule == validate.NotCheckedRule {
		fails = f.Severity == finding.Error // --fail-level does not apply
	}

	// GitLab shows only the first of the test cases that have the same name.
	name := fmt.Sprintf("%s line %d", f.Rule, f.Line)
	s.nameUses[name]++
	if uses := s.nameUses[name]; uses > 1 {
		name += fmt.Sprintf(" (%d)", uses)
	}

	testCase := junitCase{
		Name:      name,
		ClassName: f.File,
		File:      f.File,
		Line:      f.Line,
	}
	if fails {
		testCase.Failure = &junitDetail{
			Message: f.MessageWithEvidence(),
			Type:    f.Severity.String(),
			Text:    position(f.Place) + ": " + fullMessage(f),
		}
		s.Failures++
	} else {
		testCase.Skipped = &junitDetail{Message: f.MessageWithEvidence()}
		s.Skipped++
	}
	s.Cases = append(s.Cases, testCase)
}
