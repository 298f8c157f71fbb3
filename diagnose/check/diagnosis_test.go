package check_test

import (
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// refersToDoctor matches the commands whose reports end with "To get the fix, run: kraftctl doctor".
var refersToDoctor = regexp.MustCompile(`^kraftctl inspect (compare|verify)\b`)

// TestDiagnosisOfEveryScenario checks what doctor prints after it has grouped the findings.
func TestDiagnosisOfEveryScenario(t *testing.T) {
	for _, s := range loadScenarios(t) {
		t.Run(s.path, func(t *testing.T) {
			cluster := s.facts(t, "doctor")
			diagnosis := health.Diagnose([]*facts.Cluster{cluster})
			checkLastLine(t, diagnosis, check.Run(cluster, health.Checks()).Hazards)

			for _, skipped := range diagnosis.NotChecked {
				fixes.CheckSkipped(t, skipped)
			}

			allowed := finding.ApplyProhibitions(diagnosis.Findings)
			for i, f := range diagnosis.Findings {
				fixes.Check(t, f)
				for _, command := range f.Commands() {
					if refersToDoctor.MatchString(command.String()) {
						t.Errorf("the fix of %s runs %q, which refers back to doctor", f.Rule, command)
					}
				}
				if !f.Fix.Equal(allowed[i].Fix) {
					t.Errorf("another finding prohibits a step of %s: %s", f.Rule, f.Fix)
				}
				isSameFault := func(other finding.Finding) bool {
					isAboutRole := other.Rule == "voter-behind" || other.Rule == "broker-down"
					return isAboutRole && f.NodeID != nil && other.NodeID != nil && *f.NodeID == *other.NodeID
				}
				if f.Rule == "node-down" && slices.ContainsFunc(diagnosis.Findings, isSameFault) {
					t.Errorf("%s is reported twice: %v", f.Message, diagnosis.Findings)
				}
			}
		})
	}
}

// TestFindingsAreBuiltOnce checks that doctor prints each rule, headline and fix as a check has reported it.
func TestFindingsAreBuiltOnce(t *testing.T) {
	for _, s := range loadScenarios(t) {
		cluster := s.facts(t, "doctor")
		report := check.Run(cluster, health.Checks())

		// Only these can change the options of a fix.
		mayChangeFixes := len(report.Preconditions) > 0 || !slices.EqualFunc(report.Findings,
			finding.ApplyProhibitions(report.Findings), func(a, b finding.Finding) bool { return a.Fix.Equal(b.Fix) })

		for _, printed := range health.Diagnose([]*facts.Cluster{cluster}).Findings {
			isOriginal := func(f finding.Finding) bool {
				return f.Rule == printed.Rule && f.Message == printed.Message && f.Severity == printed.Severity &&
					f.Why == printed.Why && (mayChangeFixes || reflect.DeepEqual(f.Options, printed.Options))
			}
			if !slices.ContainsFunc(report.Findings, isOriginal) {
				t.Errorf("%s: doctor prints %v with the fix %q, want one of %v",
					s.path, printed, printed.Fix, report.Findings)
			}
		}
	}
}

// TestHealthChecksAreIndependent runs the health checks in random orders. A check that depended on
// another one, or an order of findings that depended on the list, would change a report.
func TestHealthChecksAreIndependent(t *testing.T) {
	const shuffles = 4

	for _, s := range loadScenarios(t) {
		t.Run(s.path, func(t *testing.T) {
			t.Parallel()
			cluster := s.facts(t, "doctor")
			checks := health.Checks()
			want := check.Run(cluster, checks)

			random := rand.New(rand.NewPCG(1, uint64(len(s.path))))
			for i := range sampling.Repetitions(shuffles) {
				if i == 0 {
					slices.Reverse(checks.Health) // swaps every pair
				} else {
					random.Shuffle(len(checks.Health), reflect.Swapper(checks.Health))
				}
				if got := check.Run(cluster, checks); !isSameReport(t, got, want) {
					t.Fatalf("in the order %v, the report is:\n%s\nwant:\n%s",
						sliceutil.Map(checks.Health, functionName), describeReport(t, got), describeReport(t, want))
				}
			}
		})
	}
}

func isSameReport(t *testing.T, a, b *check.Report) bool {
	return reflect.DeepEqual(a.Findings, b.Findings) && slices.Equal(a.Checked, b.Checked) &&
		a.NeedsSecondLook == b.NeedsSecondLook && describeReport(t, a) == describeReport(t, b)
}

// checkLastLine checks that the last line repeats the first finding, and that no fault is listed before a
// certain hazard.
func checkLastLine(t *testing.T, diagnosis *health.Diagnosis, hazards []check.Hazard) {
	t.Helper()
	if diagnosis.Problems() == 0 {
		return
	}

	first := diagnosis.Findings[0]
	if got := diagnosis.LastLine(); got != "Start with: "+first.Message || first.Severity == finding.Info {
		t.Errorf("the last line is %q, want the first problem of %v", got, diagnosis.Findings)
	}

	isHazard := func(f finding.Finding) bool {
		hasRule := func(hazard check.Hazard) bool { return hazard.Rule == f.Rule }
		return f.Severity == finding.Error && slices.ContainsFunc(hazards, hasRule)
	}
	if slices.ContainsFunc(diagnosis.Findings, isHazard) && !diagnosis.ProtectsData(first) {
		t.Errorf("the first finding is %s, want one that protects data among %v", first.Rule, diagnosis.Findings)
	}
}

func TestCrashedBrokerIsComparedBeforeItStarts(t *testing.T) {
	for _, s := range loadScenarios(t) {
		if !strings.HasSuffix(s.path, "crash-peers-unseen.txtar") {
			continue
		}
		for _, isClean := range []bool{false, true} {
			cluster := s.facts(t, "doctor")
			cluster.Partial = true
			cluster.Nodes[0].Directories[0].CleanShutdown = isClean
			fix := health.Diagnose([]*facts.Cluster{cluster}).Findings[0].Fix.String()
			before, _, starts := strings.Cut(fix, "Start node 1.")
			if !starts || strings.Contains(before, "Compare the replicas") == isClean {
				t.Errorf("clean shutdown: %t; the fix is %q, want a comparison only after a crash", isClean, fix)
			}
		}
		return
	}
	t.Fatal("the scenario is missing")
}

// TestStartWithoutLeaderNeedsAllNodes passes only one node of a cluster that has no leader.
func TestStartWithoutLeaderNeedsAllNodes(t *testing.T) {
	loseDisk := func(n *facts.Node) {
		noState := &facts.Metadata{Image: image.New()}
		n.MetadataLog = facts.Observe(&facts.MetadataLog{EndEpoch: -1, State: noState})
		n.Directories[0].UsedByBroker = false
		n.Directories[0].Contents = facts.Observe(&facts.Contents{})
	}
	tests := []struct {
		name   string
		change func(*facts.Node)
		want   string
	}{
		{"intact", func(*facts.Node) {}, "a recovery has replaced a node, first pass all nodes"},
		{"empty", loseDisk, "node 1 may have lost a disk"},
		{"empty and waiting", func(n *facts.Node) { loseDisk(n); makeWaiting(n) }, "Kafka is not running on node 1"},
		{"crashed", func(n *facts.Node) { n.Directories[0].CleanShutdown = false; makeWaiting(n) }, "fuser -k"},
	}
	for _, test := range tests {
		cluster := doctorFacts(t, "crash-peers-unseen")
		cluster.Partial = true
		cluster.Nodes = cluster.Nodes[:1]
		cluster.Nodes[0].Directories[0].CleanShutdown = true
		noLeader := facts.Reason{Cause: facts.NoLeader, Message: "no quorum leader responded"}
		cluster.Quorums = []*facts.QuorumQuery{{Status: facts.NotKnown[*quorum.Status](noLeader)}}
		test.change(cluster.Nodes[0])

		starts := 0
		for _, f := range health.Diagnose([]*facts.Cluster{cluster}).Findings {
			before, _, isStart := strings.Cut(f.Fix.String(), "Start ")
			if !isStart {
				continue
			}
			starts++
			if !strings.Contains(before, test.want) {
				t.Errorf("%s: the fix is %q, want %q before the start", test.name, f.Fix, test.want)
			}
		}
		if starts == 0 {
			t.Errorf("%s: no fix starts a node", test.name)
		}
	}
}
