package start

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/diagnose/start/replicas"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/scenario"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// healthyNode returns the facts about one node of a healthy cluster.
func healthyNode(t *testing.T) *facts.Cluster {
	t.Helper()
	cluster := scenario.Files{"facts.yaml": "nodes: {1: {}}"}.Cluster(t)
	scenario.LimitToEnsure(cluster)
	return cluster
}

// hazardReport returns a report whose only finding is a hazard.
func hazardReport(rule *finding.Rule, remedy check.Remedy, affected ...string) check.Report {
	f := rule.At(finding.Place{}, "harm")
	return check.Report{
		Report:  finding.Report{Findings: []finding.Finding{f}},
		Hazards: []check.Hazard{{Finding: f, Remedy: remedy, Affected: affected}},
	}
}

// factChange modifies the facts about a healthy node, or about its first log directory.
type factChange func(*facts.Cluster, *facts.Directory)

func planFormatting(_ *facts.Cluster, dir *facts.Directory) { dir.WillBeFormatted = true }

func otherNode(c *facts.Cluster, _ *facts.Directory) { c.Nodes[0].Settings().NodeID = 2 }

func otherCluster(c *facts.Cluster, _ *facts.Directory) {
	c.Intent.ClusterID = scenario.NamedID("other")
}

// decisionTest is a call of DecideStart for a healthy node, and its expected result.
type decisionTest struct {
	name         string
	report       check.Report
	policy       Policy
	change       factChange // may be nil
	want         Action
	wantWarnings int
	wantTokens   int // the number of blockers that offer an override token
}

func TestDecideStart(t *testing.T) {
	failure := check.Report{
		Report: finding.Report{Findings: []finding.Finding{clusterrules.NoLeader.At(finding.Place{}, "failure")}},
	}
	advice := check.Report{Report: finding.Report{Findings: []finding.Finding{{Severity: finding.Info}}}}
	stray := hazardReport(replicas.StrayReplica, check.FixOrOverride, "orders-0")
	waiting := hazardReport(clusterrules.EmptyDisk, check.WaitOrOverride)
	both := check.Report{Hazards: slices.Concat(waiting.Hazards, stray.Hazards)}
	accepting := func(strays ...string) Policy { return Policy{AcceptedStrays: strays} }

	runDecisionTests(t, []decisionTest{
		{name: "healthy", want: Start},
		{name: "empty disk", change: planFormatting, want: Format},
		{name: "Kafka merely fails", report: failure, want: Start, wantWarnings: 1},
		{name: "strict", report: failure, policy: Policy{Strict: true}, want: Refuse},
		{name: "strict ignores advice", report: advice, policy: Policy{Strict: true}, want: Start},
		{name: "hazard", report: stray, want: Refuse, wantTokens: 1},
		{name: "planned stray", report: stray, policy: accepting("orders-0"), want: Start, wantWarnings: 1},
		{name: "unplanned stray", report: stray, policy: accepting("orders-1"), want: Refuse, wantTokens: 1},
		{name: "waiting prevents formatting", report: waiting, change: planFormatting, want: Wait, wantTokens: 1},
		{name: "refusal outranks waiting", report: both, want: Refuse, wantTokens: 2},
	})
}

func TestDecideStartWithAcceptedLosses(t *testing.T) {
	accepted := Policy{IsRecovering: true, AcceptedLosses: []string{"orders-1", "orders-0"}}

	runDecisionTests(t, []decisionTest{
		{
			name:         "all partitions are accepted",
			report:       hazardReport(replicadiff.LastReplica, check.FixOrOverride, "orders-0", "orders-1"),
			policy:       accepted,
			want:         Start,
			wantWarnings: 1,
		},
		{
			name:         "the only replica of a tiered partition",
			report:       hazardReport(partitions.TieredReplicaLost, check.FixOrOverride, "orders-0"),
			policy:       accepted,
			want:         Start,
			wantWarnings: 1,
		},
		{
			name:       "one partition is not accepted",
			report:     hazardReport(replicadiff.LastReplica, check.FixOrOverride, "orders-0", "orders-2"),
			policy:     accepted,
			want:       Refuse,
			wantTokens: 1,
		},
		{
			name:       "another kind of loss",
			report:     hazardReport(replicas.StrayReplica, check.FixOrOverride, "orders-0"),
			policy:     accepted,
			want:       Refuse,
			wantTokens: 1,
		},
	})
}

func TestDecideStartWithOverrideToken(t *testing.T) {
	stray := hazardReport(replicas.StrayReplica, check.FixOrOverride, "orders-0")
	waiting := hazardReport(clusterrules.EmptyDisk, check.WaitOrOverride)
	foreign := hazardReport(&rules.ClusterIDDiffers.Rule, check.FixOnly)
	both := check.Report{Hazards: slices.Concat(waiting.Hazards, stray.Hazards)}

	// The tokens are issued for the healthy node, before a test changes the facts.
	allow := func(report check.Report) Policy {
		cluster := healthyNode(t)
		return Policy{Allow: []string{overrideToken(cluster, report.Hazards[0], cluster.Time)}}
	}

	// printed is the policy of an operator who passes the token offered for the stray replica.
	refusal := DecideStart(healthyNode(t), &stray, Policy{})
	printed := Policy{Allow: []string{refusal.Blockers[0].Token}}

	daysLater := func(days int) factChange {
		return func(c *facts.Cluster, _ *facts.Directory) { c.Time = c.Time.AddDate(0, 0, days) }
	}
	hasRun := func(c *facts.Cluster, _ *facts.Directory) { c.Nodes[0].MetadataLog.Value.EndOffset++ }
	otherDisk := func(_ *facts.Cluster, dir *facts.Directory) { dir.Meta.Value.DirectoryID = &clusterid.ID{1} }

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
			report:     hazardReport(replicas.StrayReplica, check.FixOrOverride, "orders-1"),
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
	unguarded := check.Report{FailedGuards: []check.FailedGuard{{Subject: "the replicas"}}}
	unreadable := func(_ *facts.Cluster, dir *facts.Directory) { dir.Meta.Certainty = facts.Unknown }
	noLog := func(_ *facts.Cluster, dir *facts.Directory) { dir.HasMetadataLog = false }

	runDecisionTests(t, []decisionTest{
		{name: "failed guard", report: unguarded, want: Start, wantWarnings: 1},
		{name: "failed guard, strict", report: unguarded, policy: Policy{Strict: true}, want: Refuse},
		{
			name:       "failed guard, recovery",
			report:     unguarded,
			policy:     Policy{IsRecovering: true},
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
			cluster := healthyNode(t)
			if test.change != nil {
				test.change(cluster, cluster.Nodes[0].Directories[0])
			}

			got := DecideStart(cluster, &test.report, test.policy)
			description := fmt.Sprintf("%+v", got)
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
