package check_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/golden"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// scenarioFile is a file in testdata/scenarios; see package scenario. Each of
// its sections is an input file, or is named after a command and holds the expected result.
type scenarioFile struct {
	path    string
	archive *txtar.Archive
	files   scenario.Files
}

// scenarioCommands maps the first word of a section's name to the checks that it runs.
var scenarioCommands = map[string]func() check.Suite{
	"ensure":    start.NodeChecks,
	"preflight": start.ClusterChecks,
	"doctor":    health.Checks,
}

// facts returns the cluster that a command sees in the scenario.
func (s *scenarioFile) facts(t testing.TB, command string) *facts.Cluster {
	t.Helper()
	return asSeenBy(command, s.files.Cluster(t))
}

// asSeenBy changes cluster to what a command collects and assumes, and returns it.
func asSeenBy(command string, cluster *facts.Cluster) *facts.Cluster {
	switch command {
	case "ensure":
		scenario.LimitToEnsure(cluster)
	case "preflight":
		cluster.Premises.VersionMayChange = true
	case "doctor":
		cluster.Premises.MayBeCopies = true
	}
	return cluster
}

// allChecks returns every check that a command runs.
func allChecks() check.List {
	var all check.List
	for _, command := range slices.Sorted(maps.Keys(scenarioCommands)) {
		isNew := func(c *check.Check) bool { return !slices.Contains(all, c) }
		all = append(all, scenarioCommands[command]().Filter(isNew).All()...)
	}
	return all
}

// isCommand reports whether this package tests a section. TestScenarioReports in the package of
// the doctor command tests the printed report.
func isCommand(section string) bool {
	return !scenario.IsInput(section) && section != scenario.ReportSection
}

// loadScenarios parses all files in testdata/scenarios.
func loadScenarios(t testing.TB) []*scenarioFile {
	t.Helper()

	paths, err := filepath.Glob("testdata/scenarios/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		t.Fatal("found no scenarios")
	}

	var scenarios []*scenarioFile
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		s := &scenarioFile{path: path, archive: archive, files: scenario.InputsOf(archive)}
		if len(archive.Comment) == 0 {
			t.Fatalf("%s must begin with a comment", path)
		}
		if len(s.files) == len(archive.Files) {
			t.Fatalf("%s has only input files, want at least one command", path)
		}
		scenarios = append(scenarios, s)
	}
	return scenarios
}

// TestScenarios compares the result of each command in each scenario with the expected
// text.
func TestScenarios(t *testing.T) {
	for _, s := range loadScenarios(t) {
		t.Run(strings.TrimSuffix(filepath.Base(s.path), ".txtar"), func(t *testing.T) {
			for i, section := range s.archive.Files {
				if !isCommand(section.Name) {
					continue
				}
				got := s.run(t, section.Name, check.Run)
				if golden.Updating() {
					s.archive.Files[i].Data = []byte(got)
				} else if got != string(section.Data) {
					t.Errorf("%s: %s printed:\n%s\nwant:\n%s", s.path, section.Name, got, section.Data)
				}
			}

			if golden.Updating() {
				if err := os.WriteFile(s.path, txtar.Format(s.archive), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// TestEveryCheckHasAScenario fails if a listed check reports no finding in any scenario, and
// always proves its conditions.
func TestEveryCheckHasAScenario(t *testing.T) {
	hasReported := map[*check.Check]bool{}
	run := func(cluster *facts.Cluster, checks check.Suite) *check.Report {
		o := observe(cluster, checks)
		for c := range o.findings {
			hasReported[c] = true
		}
		for c, hasDoubts := range o.doubts {
			hasReported[c] = hasReported[c] || hasDoubts
		}
		return o.report
	}

	for _, s := range loadScenarios(t) {
		for _, section := range s.archive.Files {
			if isCommand(section.Name) {
				s.run(t, section.Name, run)
			}
		}
	}

	for _, c := range allChecks() {
		if !hasReported[c] {
			t.Errorf("%s reports no finding in any scenario", functionName(c))
		}
	}
}

// functionName returns the name of the function that implements a check.
func functionName(c *check.Check) string {
	function := reflect.ValueOf(c.EachNode)
	if c.Cluster != nil {
		function = reflect.ValueOf(c.Cluster)
	}
	return filepath.Base(runtime.FuncForPC(function.Pointer()).Name())
}

// run returns the result of a command line such as "ensure --strict".
func (s *scenarioFile) run(
	t *testing.T, commandLine string, run func(*facts.Cluster, check.Suite) *check.Report,
) string {
	words := strings.Fields(commandLine)
	command := words[0]
	checks, ok := scenarioCommands[command]
	if !ok {
		t.Fatalf("section %q is neither an input file nor a command", commandLine)
	}
	cluster := s.facts(t, command)
	if command == "doctor" {
		// The scenario shows the findings before doctor groups them.
		fixes.CheckReport(t, health.Diagnose([]*facts.Cluster{s.facts(t, command)}).Findings)
	}
	if command != "ensure" {
		return describeReport(t, run(cluster, checks()))
	}

	// ensure queries the controllers only if a check needs them.
	live := cluster.LiveMetadata
	cluster.LiveMetadata = facts.Fact[*facts.Metadata]{}
	report := run(cluster, checks())
	query := ""
	if report.NeedsControllers {
		if !live.Known() && live.Reason.Cause == facts.NotCollected {
			t.Fatalf("%s: ensure queries the controllers, so facts.yaml must have liveMetadata", s.path)
		}
		query = "queried the controllers\n"
		cluster.LiveMetadata = live
		report = run(cluster, checks())
	}

	decision := start.DecideStart(cluster, report, parsePolicy(t, words[1:]))
	fixes.CheckReport(t, decision.Findings())
	if len(decision.Blockers) == 0 {
		fixes.CheckStartAllowed(t, decision.Findings())
	}
	return describeReport(t, report) + query + describeDecision(decision)
}

// parsePolicy parses the flags in the name of an ensure section.
func parsePolicy(t *testing.T, flags []string) start.Policy {
	var policy start.Policy
	for _, flag := range flags {
		switch name, value, _ := strings.Cut(flag, "="); name {
		case "--strict":
			policy.Strict = true
		case "--allow":
			policy.Allow = append(policy.Allow, value)
		case "--recovery-plan":
			policy.IsRecovering = true
			policy.AcceptedLosses = strings.FieldsFunc(value, func(r rune) bool { return r == ',' })
		default:
			t.Fatalf("invalid flag %q: must be --strict, --allow=TOKEN or --recovery-plan", flag)
		}
	}
	return policy
}

// describeReport formats a report as it appears in the sections of a scenario.
func describeReport(t *testing.T, report *check.Report) string {
	// A prohibition must not hide a faulty step from the test.
	for _, f := range report.Findings {
		fixes.CheckReport(t, []finding.Finding{f})
	}
	findings := check.Merge([]*check.Report{report}).Findings
	fixes.CheckReport(t, findings)

	var out strings.Builder
	for _, f := range findings {
		out.WriteString(describeFinding(f))
	}
	for _, skipped := range report.NotChecked {
		fixes.CheckSkipped(t, skipped)
		fmt.Fprintf(&out, "not checked: %s: %s\n", skipped.What, skipped.Because)
	}

	var outcomes []string
	for _, n := range report.Nodes {
		outcomes = append(outcomes, fmt.Sprintf("node %d %s", n.NodeID, n.Outcome))
	}
	if report.Leader != nil {
		outcomes = append(outcomes, fmt.Sprintf("leader %d", report.Leader.NodeID))
	}
	fmt.Fprintln(&out, strings.TrimSpace("outcome: "+strings.Join(outcomes, ", ")))
	return out.String()
}

func describeFinding(f finding.Finding) string {
	lines := []string{fmt.Sprintf("%s: %s: %s [%s]", f.Place, f.Severity, f.Message, f.Rule)}
	lines = append(lines, f.Evidence...)
	lines = append(lines, "fix: "+f.Fix.Text)
	return strings.Join(lines, "\n  ") + "\n"
}

func describeDecision(decision start.Decision) string {
	description := fmt.Sprintf("decision: %s\n", decision.Action)
	if len(decision.AwaitedBrokers) > 0 {
		description += fmt.Sprintf("  after a limited wait for brokers %v\n", decision.AwaitedBrokers)
	}
	for _, blocker := range decision.Blockers {
		override := "no override"
		if blocker.Token != "" {
			override = "--allow=" + blocker.Token
		}
		description += fmt.Sprintf("  blocked by %s (%s)\n", blocker.Rule, override)
	}
	for _, warning := range decision.Warnings {
		description += fmt.Sprintf("  warns of %s\n", warning.Rule)
	}
	return description
}
