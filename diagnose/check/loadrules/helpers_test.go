package loadrules_test

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// A judgedLog is a survey with the finding for each obstacle.
type judgedLog struct {
	*survey.Result
	Findings []judgedObstacle
}

type judgedObstacle struct {
	survey.Obstacle
	Rule    string
	Finding finding.Finding
}

// judge describes the obstacles in result, and checks the form of each fix.
func judge(t *testing.T, result *survey.Result) *judgedLog {
	t.Helper()
	judged := &judgedLog{Result: result}
	for _, o := range result.Obstacles {
		f := loadrules.Describe(result, o)
		fixes.Check(t, f)
		judged.Findings = append(judged.Findings, judgedObstacle{Obstacle: o, Rule: f.Rule, Finding: f})
	}
	return judged
}

// An option modifies the options of a check. A nil option has no effect.
type option func(*survey.Options)

// withConfig supplies a node configuration that the release accepts.
func withConfig(node config.Node) option {
	return func(opts *survey.Options) {
		opts.Config = &config.Verdict{Node: &node}
	}
}

// withVoters supplies a configuration with the given IDs in controller.quorum.voters.
func withVoters(ids ...int32) option {
	var node config.Node
	for _, id := range ids {
		node.Voters = append(node.Voters, config.Voter{ID: id})
	}
	return withConfig(node)
}

// check checks the log directory at the root of fsys against a Kafka version.
func check(t *testing.T, fsys fs.FS, version string, options ...option) *judgedLog {
	t.Helper()
	return checkAt(t, fsys, ".", version, options...)
}

// checkAt checks the log directory dir against a Kafka version. It also verifies the
// state that survey.Take returns.
func checkAt(t *testing.T, fsys fs.FS, dir, version string, options ...option) *judgedLog {
	t.Helper()
	log := openLog(t, fsys, dir)
	opts := survey.Options{Release: parseRelease(t, version)}
	for _, apply := range options {
		if apply != nil {
			apply(&opts)
		}
	}

	report, prediction, err := survey.Take(log, opts)
	if err != nil {
		t.Fatal(err)
	}
	assertStateIsComplete(t, log, prediction)
	return judge(t, report)
}

// openLog returns the only metadata log under dir. If there is none, it opens dir itself.
func openLog(t *testing.T, fsys fs.FS, dir string) *metalog.Log {
	t.Helper()
	found, err := metalog.Find(fsys, dir, dir)
	if err != nil {
		t.Fatalf("Find(%q): %v", dir, err)
	}
	if len(found) > 1 {
		t.Fatalf("Find(%q) = %v, want at most one log", dir, found)
	}
	if len(found) == 1 {
		return found[0].Log
	}

	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatalf("OpenLog(%q): %v", dir, err)
	}
	return log
}

func parseRelease(t *testing.T, version string) release.Release {
	t.Helper()
	rel, err := release.Parse(version)
	if err != nil {
		t.Fatal(err)
	}
	return rel
}

// firstWithEffect returns the first finding with the given effect, or nil.
func firstWithEffect(r *judgedLog, effect survey.Effect) *judgedObstacle {
	for i := range r.Findings {
		if r.Findings[i].Effect == effect {
			return &r.Findings[i]
		}
	}
	return nil
}

// requireFinding returns the first finding of a rule, and ends the test if there is none.
func requireFinding(t *testing.T, r *judgedLog, rule string) *judgedObstacle {
	t.Helper()
	for i := range r.Findings {
		if r.Findings[i].Rule == rule {
			return &r.Findings[i]
		}
	}
	t.Fatalf("the report has no finding %s:\n%s", rule, textOf(r))
	return nil
}

// hasFinding reports whether the report has a finding of the rule.
func hasFinding(r *judgedLog, rule string) bool {
	return slices.ContainsFunc(r.Findings, func(f judgedObstacle) bool { return f.Rule == rule })
}

// summarizeFindings lists the effect, rule and offset (if any) of each finding, as in
// "stops quorum-state-unsupported, ignored record-type-unsupported @2".
func summarizeFindings(r *judgedLog) string {
	var summaries []string
	for _, f := range r.Findings {
		summary := string(f.Effect) + " " + f.Rule
		if f.Offset != nil {
			summary += fmt.Sprintf(" @%d", *f.Offset)
		}
		summaries = append(summaries, summary)
	}
	return strings.Join(summaries, ", ")
}

// assertFindings compares all findings with want, in the format of summarizeFindings.
func assertFindings(t *testing.T, r *judgedLog, want string) {
	t.Helper()
	if got := summarizeFindings(r); got != want {
		t.Errorf("findings on Kafka %s = %q, want %q:\n%s", r.Release, got, want, textOf(r))
	}
}

func assertVerdict(t *testing.T, r *judgedLog, want survey.Verdict) {
	t.Helper()
	if r.Verdict != want {
		t.Errorf("verdict on Kafka %s = %s, want %s:\n%s", r.Release, r.Verdict, want, textOf(r))
	}
}

// assertEffect checks the effect of the first finding of a rule.
func assertEffect(t *testing.T, r *judgedLog, rule string, want survey.Effect) {
	t.Helper()
	if got := requireFinding(t, r, rule).Effect; got != want {
		t.Errorf("effect of %s on Kafka %s = %s, want %s:\n%s", rule, r.Release, got, want, textOf(r))
	}
}

// requireFatal returns the first fatal finding, and ends the test if there is none.
func requireFatal(t *testing.T, r *judgedLog) *judgedObstacle {
	t.Helper()
	fatal := firstWithEffect(r, survey.Stops)
	if fatal == nil {
		t.Fatalf("the report has no fatal finding:\n%s", textOf(r))
	}
	return fatal
}

// assertFatalMessage checks the first Kafka log message of the first fatal finding.
// If want is empty, there must be no fatal finding.
func assertFatalMessage(t *testing.T, r *judgedLog, want string) {
	t.Helper()
	got := ""
	if fatal := firstWithEffect(r, survey.Stops); fatal != nil {
		got = fatal.Log[0]
	}
	if got != want {
		t.Errorf("fatal message on Kafka %s = %q, want %q:\n%s", r.Release, got, want, textOf(r))
	}
}

// assertTextContains checks that the report contains each part, ignoring line breaks and
// alignment.
func assertTextContains(t *testing.T, r *judgedLog, parts ...string) {
	t.Helper()
	flat := strings.Join(strings.Fields(textOf(r)), " ")
	for _, p := range parts {
		if !strings.Contains(flat, p) {
			t.Errorf("the report does not contain %q:\n%s", p, textOf(r))
		}
	}
}

func assertTextOmits(t *testing.T, r *judgedLog, part string) {
	t.Helper()
	if strings.Contains(textOf(r), part) {
		t.Errorf("the report unexpectedly contains %q:\n%s", part, textOf(r))
	}
}

// findingsText lists the findings that a user sees.
func findingsText(r *judgedLog) string {
	report := finding.Report{Findings: loadrules.DescribeAll(r.Result)}
	return golden.Sections([]finding.Section{{Report: report}})
}

// textOf lists the findings, and the facts that are not part of them.
func textOf(r *judgedLog) string {
	lines := []string{findingsText(r), "initial records: " + r.Reads.Bootstrap}
	for _, o := range r.Obstacles {
		lines = append(lines, o.Log...)
	}
	return strings.Join(lines, "\n")
}
