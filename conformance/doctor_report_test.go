//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// This file runs "kraftctl doctor" and reads its findings.

// A doctorFinding is a finding in the JSON output of doctor.
type doctorFinding struct {
	Rule, Severity, Message, File, Fix string
	Evidence, RiskyProcedures          []string
	FixOptions                         []finding.Option
	NodeID                             *int
}

// A doctorReport is the output of "kraftctl doctor --output json".
type doctorReport struct {
	Verdict    string
	Findings   []doctorFinding
	NotChecked []struct{ What, Because string }
}

// noFindings is the result of firstFinding for a report without findings or a bad verdict.
const noFindings = "nothing found"

// firstFinding returns the rule, headline and evidence of the first finding, separated by
// colons.
func (d *doctorReport) firstFinding() string {
	switch {
	case len(d.Findings) == 0 && d.Verdict != "" && d.Verdict != "healthy":
		return "no finding, but the verdict " + d.Verdict
	case len(d.Findings) == 0:
		return noFindings
	}
	f := d.Findings[0]
	return strings.Join(append([]string{f.Rule, f.Message}, f.Evidence...), ": ")
}

// runDoctor runs doctor on the configuration files of the nodes and returns the JSON
// report. It logs the text report, and verifies that the exit code matches the findings
// and that the JSON contains no password.
func runDoctor(t *testing.T, nodes []*node, args ...string) *doctorReport {
	t.Helper()
	dir := t.TempDir()
	const settings = "ignore:\n" +
		"  - {rule: log-dir-in-tmp, reason: a test}\n" +
		"  - {rule: key-not-yet-supported, reason: a test}\n"
	mustWriteFile(t, filepath.Join(dir, ".kraftctl.yaml"), settings, 0o600)

	args = append([]string{"doctor", "--kafka-version", "4.3"}, args...)
	for _, n := range nodes {
		args = append(args, "-c", n.conf)
	}
	t.Log(runCommand(t, dir, kraftctl(t), args...).stdout)

	got := runCommand(t, dir, kraftctl(t), append(args, "--output", "json")...)
	if strings.Contains(got.stdout, storePassword) {
		t.Error("the output of doctor contains a password")
	}

	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of doctor: %v\n%v", err, got)
	}
	wantCode := exitOK
	hasProblem := slices.ContainsFunc(report.Findings, func(f doctorFinding) bool { return f.Severity != "info" })
	switch {
	case hasProblem || report.Verdict == "degraded" || report.Verdict == "unhealthy":
		wantCode = exitProblem
	case report.Verdict == "unknown": // for example, a broker is unfenced just before it listens
		wantCode = exitUsage
	}
	if got.code != wantCode {
		t.Fatalf("doctor: want exit code %d, got %v", wantCode, got)
	}
	return &report
}

// waitForCleanReport waits until doctor has no findings and skips no checks.
func waitForCleanReport(t *testing.T, nodes []*node) {
	t.Helper()
	eventually(t, "doctor finds nothing", func() error {
		report := runDoctor(t, nodes)
		if len(report.Findings) > 0 || len(report.NotChecked) > 0 {
			return fmt.Errorf("%s; not checked: %v", report.firstFinding(), report.NotChecked)
		}
		return nil
	})
}

// waitForFirstFinding waits until doctor's first finding starts with prefix, and returns
// that finding. If prefix is noFindings, it returns the zero value.
func waitForFirstFinding(t *testing.T, nodes []*node, prefix string, args ...string) doctorFinding {
	t.Helper()
	var report *doctorReport
	eventually(t, "doctor first reports "+prefix, func() error {
		report = runDoctor(t, nodes, args...)
		if !strings.HasPrefix(report.firstFinding(), prefix) {
			return errors.New(report.firstFinding())
		}
		return nil
	})
	if len(report.Findings) == 0 {
		return doctorFinding{}
	}
	return report.Findings[0]
}
