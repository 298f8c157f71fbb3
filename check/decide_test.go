package check

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// healthyNode returns the facts about one node of a healthy cluster.
func healthyNode(t *testing.T, command Command) *collect.Cluster {
	t.Helper()
	s := scenario{files: map[string]string{"facts.yaml": "nodes: {1: {}}"}}
	return s.facts(t, command)
}

// hazardReport returns a report whose only finding is a hazard.
func hazardReport(rule *finding.Rule, remedy Remedy, affected ...string) Report {
	f := rule.At(finding.Place{}, "harm")
	return Report{
		Report:  finding.Report{Findings: []finding.Finding{f}},
		Hazards: []Hazard{{Finding: f, Remedy: remedy, Affected: affected}},
	}
}

// factChange modifies the facts about a healthy node, or about its first log directory.
type factChange func(*collect.Cluster, *collect.Directory)

func planFormatting(_ *collect.Cluster, dir *collect.Directory) { dir.WillBeFormatted = true }

func otherNode(c *collect.Cluster, _ *collect.Directory) { c.Nodes[0].Settings().NodeID = 2 }

func otherCluster(c *collect.Cluster, _ *collect.Directory) { c.Intent.ClusterID = namedID("other") }

// decisionTest is a call of DecideStart for a healthy node, and its expected result.
type decisionTest struct {
	name         string
	report       Report
	policy       Policy
	change       factChange // may be nil
	want         Action
	wantWarnings int
	wantTokens   int // the number of blockers that offer an override token
}

func TestDecideStart(t *testing.T) {
	failure := Report{Report: finding.Report{Findings: []finding.Finding{NoLeader.At(finding.Place{}, "failure")}}}
	advice := Report{Report: finding.Report{Findings: []finding.Finding{{Severity: finding.Info}}}}
	stray := hazardReport(strayReplica, FixOrOverride, "orders-0")
	waiting := hazardReport(emptyDisk, WaitOrOverride)
	both := Report{Hazards: slices.Concat(waiting.Hazards, stray.Hazards)}

	runDecisionTests(t, []decisionTest{
		{name: "healthy", want: Start},
		{name: "empty disk", change: planFormatting, want: Format},
		{name: "Kafka merely fails", report: failure, want: Start, wantWarnings: 1},
		{name: "strict", report: failure, policy: Policy{Strict: true}, want: Refuse},
		{name: "strict ignores advice", report: advice, policy: Policy{Strict: true}, want: Start},
		{name: "hazard", report: stray, want: Refuse, wantTokens: 1},
		{name: "waiting prevents formatting", report: waiting, change: planFormatting, want: Wait, wantTokens: 1},
		{name: "refusal outranks waiting", report: both, want: Refuse, wantTokens: 2},
	})
}

func TestDecideStartWithAcceptedLosses(t *testing.T) {
	accepted := Policy{HasRecoveryPlan: true, AcceptedLosses: []string{"orders-1", "orders-0"}}

	runDecisionTests(t, []decisionTest{
		{
			name:         "all partitions are accepted",
			report:       hazardReport(disks.LastReplica, FixOrOverride, "orders-0", "orders-1"),
			policy:       accepted,
			want:         Start,
			wantWarnings: 1,
		},
		{
			name:         "the only replica of a tiered partition",
			report:       hazardReport(tieredReplicaLost, FixOrOverride, "orders-0"),
			policy:       accepted,
			want:         Start,
			wantWarnings: 1,
		},
		{
			name:       "one partition is not accepted",
			report:     hazardReport(disks.LastReplica, FixOrOverride, "orders-0", "orders-2"),
			policy:     accepted,
			want:       Refuse,
			wantTokens: 1,
		},
		{
			name:       "another kind of loss",
			report:     hazardReport(strayReplica, FixOrOverride, "orders-0"),
			policy:     accepted,
			want:       Refuse,
			wantTokens: 1,
		},
	})
}

func TestDecideStartWithOverrideToken(t *testing.T) {
	stray := hazardReport(strayReplica, FixOrOverride, "orders-0")
	waiting := hazardReport(emptyDisk, WaitOrOverride)
	foreign := hazardReport(OtherCluster, FixOnly)
	both := Report{Hazards: slices.Concat(waiting.Hazards, stray.Hazards)}

	// The tokens are issued for the healthy node, before a test changes the facts.
	allow := func(report Report) Policy {
		cluster := healthyNode(t, Ensure)
		return Policy{Allow: []string{overrideToken(cluster, report.Hazards[0], cluster.Time)}}
	}

	// printed is the policy of an operator who passes the token offered for the stray replica.
	refusal := DecideStart(healthyNode(t, Ensure), &stray, Policy{})
	printed := Policy{Allow: []string{refusal.Blockers[0].Token}}

	daysLater := func(days int) factChange {
		return func(c *collect.Cluster, _ *collect.Directory) { c.Time = c.Time.AddDate(0, 0, days) }
	}
	hasRun := func(c *collect.Cluster, _ *collect.Directory) { c.Nodes[0].MetadataLog.Value.EndOffset++ }
	otherDisk := func(_ *collect.Cluster, dir *collect.Directory) { dir.Meta.Value.DirectoryID = &clusterid.ID{1} }

	runDecisionTests(t, []decisionTest{
		{name: "token today", report: stray, policy: printed, want: Start, wantWarnings: 1},
		{name: "token tomorrow", report: stray, policy: printed, change: daysLater(1), want: Start, wantWarnings: 1},
		{
			name:         "token with strict",
			report:       stray,
			policy:       Policy{Strict: true, Allow: printed.Allow},
			want:         Start,
			wantWarnings: 1,
		},
		{name: "token ends waiting", report: waiting, policy: allow(waiting), want: Start, wantWarnings: 1},
		{
			name:         "token for one of two hazards",
			report:       both,
			policy:       printed,
			want:         Wait,
			wantWarnings: 1,
			wantTokens:   1,
		},
		{
			name:       "token after two days",
			report:     stray,
			policy:     printed,
			change:     daysLater(2),
			want:       Refuse,
			wantTokens: 1,
		},
		{name: "token of another node", report: stray, policy: printed, change: otherNode, want: Refuse, wantTokens: 1},
		{
			name:       "token of other cluster",
			report:     stray,
			policy:     printed,
			change:     otherCluster,
			want:       Refuse,
			wantTokens: 1,
		},
		{name: "token of another rule", report: stray, policy: allow(waiting), want: Refuse, wantTokens: 1},
		{
			name:       "token of another partition",
			report:     hazardReport(strayReplica, FixOrOverride, "orders-1"),
			policy:     printed,
			want:       Refuse,
			wantTokens: 1,
		},
		{
			name:       "token after the node has run",
			report:     stray,
			policy:     printed,
			change:     hasRun,
			want:       Refuse,
			wantTokens: 1,
		},
		{name: "token of another disk", report: stray, policy: printed, change: otherDisk, want: Refuse, wantTokens: 1},
		{name: "forged token for FixOnly", report: foreign, policy: allow(foreign), want: Refuse},
	})
}

// TestDecideStartWithFailedGuard covers a check for hazards that could not run.
func TestDecideStartWithFailedGuard(t *testing.T) {
	unguarded := Report{FailedGuards: []FailedGuard{{Subject: "the replicas"}}}
	unreadable := func(_ *collect.Cluster, dir *collect.Directory) { dir.Meta.Certainty = collect.Unknown }
	noLog := func(_ *collect.Cluster, dir *collect.Directory) { dir.HasMetadataLog = false }

	runDecisionTests(t, []decisionTest{
		{name: "failed guard", report: unguarded, want: Start, wantWarnings: 1},
		{name: "failed guard, strict", report: unguarded, policy: Policy{Strict: true}, want: Refuse},
		{
			name:       "failed guard, recovery",
			report:     unguarded,
			policy:     Policy{HasRecoveryPlan: true},
			want:       Refuse,
			wantTokens: 1,
		},
		{name: "failed guard, unreadable", report: unguarded, change: unreadable, want: Refuse, wantTokens: 1},
		{name: "failed guard, other node", report: unguarded, change: otherNode, want: Refuse, wantTokens: 1},
		{name: "failed guard, other cluster", report: unguarded, change: otherCluster, want: Refuse, wantTokens: 1},
		{name: "failed guard, empty disk", report: unguarded, change: planFormatting, want: Refuse, wantTokens: 1},
		{name: "failed guard, no metadata log", report: unguarded, change: noLog, want: Refuse, wantTokens: 1},
	})
}

// runDecisionTests runs each test as a subtest.
func runDecisionTests(t *testing.T, tests []decisionTest) {
	t.Helper()

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := healthyNode(t, Ensure)
			if test.change != nil {
				test.change(cluster, cluster.Nodes[0].Directories[0])
			}

			got := DecideStart(cluster, &test.report, test.policy)
			description := describeDecision(got)
			if got.Action != test.want {
				t.Errorf("Action = %s, want %s; decision:\n%s", got.Action, test.want, description)
			}
			if len(got.Warnings) != test.wantWarnings {
				t.Errorf("got %d warnings, want %d; decision:\n%s", len(got.Warnings), test.wantWarnings, description)
			}

			tokens := 0
			for _, blocker := range got.Blockers {
				if blocker.Token != "" {
					tokens++
				}
			}
			if tokens != test.wantTokens {
				t.Errorf("got %d override tokens, want %d; decision:\n%s", tokens, test.wantTokens, description)
			}
		})
	}
}

// TestFrameworkHandlesUncertainty checks what becomes of a hazard if the facts that its
// check needs are assumed or unknown, or if the check panics.
func TestFrameworkHandlesUncertainty(t *testing.T) {
	harm := func(p *pass, n *node) {
		f := strayReplica.At(finding.Place{}, "harm")
		p.hazard(Hazard{Finding: f})
		p.exit(n, f, "")
	}
	type result struct {
		errors, warnings, hazards, skipped, failedGuards int
		outcome                                          Outcome
	}

	tests := []struct {
		name      string
		certainty collect.Certainty
		cause     collect.Cause
		run       func(*pass, *node)
		want      result
	}{
		{name: "observed", certainty: collect.Observed, run: harm, want: result{errors: 1, hazards: 1, outcome: Exits}},
		{name: "assumed", certainty: collect.Assumed, run: harm, want: result{warnings: 1, outcome: Starts}},
		{
			name:      "unknown",
			certainty: collect.Unknown,
			cause:     collect.NotAvailable,
			run:       harm,
			want:      result{skipped: 1, outcome: Starts},
		},
		{
			name:      "read error",
			certainty: collect.Unknown,
			cause:     collect.LocalError,
			run:       harm,
			want:      result{skipped: 1, failedGuards: 1, outcome: Starts},
		},
		{
			name:      "not collected",
			certainty: collect.Unknown,
			cause:     collect.NotCollected,
			run:       harm,
			want:      result{outcome: Starts},
		},
		{
			name:      "panic",
			certainty: collect.Observed,
			run:       func(*pass, *node) { panic("bug") },
			want:      result{skipped: 1, failedGuards: 1, outcome: Starts},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := healthyNode(t, Preflight)
			cluster.Version.Certainty = test.certainty
			cluster.Version.Reason.Cause = test.cause

			// A later check must run in every case, without inheriting the assumption.
			laterCheckRan := false
			report := runChecks(cluster, Preflight, []*check{
				{needs: collect.KindVersion, findsHazards: true, eachNode: test.run},
				{cluster: func(p *pass) { laterCheckRan = p.assumption == "" }},
			})

			got := result{
				hazards:      len(report.Hazards),
				skipped:      len(report.NotChecked),
				failedGuards: len(report.FailedGuards),
				outcome:      report.Nodes[0].Outcome,
			}
			for _, f := range report.Findings {
				if f.Severity == finding.Error {
					got.errors++
				} else {
					got.warnings++
				}
			}
			if got != test.want {
				t.Errorf("runChecks() = %+v, want %+v", got, test.want)
			}
			if !laterCheckRan {
				t.Error("the later check did not run, or inherited the assumption")
			}
		})
	}
}

// FuzzRunOnJSON verifies that whatever decodes can be checked and encoded again.
func FuzzRunOnJSON(f *testing.F) {
	for _, s := range loadScenarios(f) {
		data, err := json.Marshal(s.facts(f, Preflight))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Add([]byte(`{"nodes":[{"config":{"kafkaVersion":"4.3"}}]}`))

	f.Fuzz(func(t *testing.T, data []byte) {
		var cluster collect.Cluster
		if json.Unmarshal(data, &cluster) != nil {
			return
		}
		for _, command := range scenarioCommands {
			for _, skipped := range Run(&cluster, command).NotChecked {
				// Run recovers from a panic in a check. The input can also contain this text.
				const panicText = "runtime error"
				if strings.Contains(skipped.Because, panicText) && !strings.Contains(string(data), panicText) {
					t.Errorf("the check of %s panicked: %s", skipped.What, skipped.Because)
				}
			}
		}
		if _, err := json.Marshal(&cluster); err != nil {
			t.Errorf("cannot encode the decoded facts again: %v", err)
		}
	})
}
