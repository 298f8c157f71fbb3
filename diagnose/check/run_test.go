package check_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestFrameworkHandlesUncertainty checks what becomes of a hazard if the facts that its
// check needs are assumed or unknown, or if the check panics.
func TestFrameworkHandlesUncertainty(t *testing.T) {
	harm := func(p *check.Pass, n *check.Node) {
		f := clusterrules.NoLeader.At(finding.Place{}, "harm")
		p.Hazard(check.Hazard{Finding: f})
		p.Exit(n, f, "")
	}
	type result struct {
		errors, warnings, hazards, skipped, failedGuards int
		outcome                                          check.Outcome
	}

	tests := []struct {
		name      string
		certainty facts.Certainty
		cause     facts.Cause
		run       func(*check.Pass, *check.Node)
		want      result
	}{
		{
			name:      "observed",
			certainty: facts.Observed,
			run:       harm,
			want:      result{errors: 1, hazards: 1, outcome: check.Exits},
		},
		{name: "assumed", certainty: facts.Assumed, run: harm, want: result{warnings: 1, outcome: check.Starts}},
		{
			name:      "unknown",
			certainty: facts.Unknown,
			cause:     facts.NotAvailable,
			run:       harm,
			want:      result{skipped: 1, outcome: check.Starts},
		},
		{
			name:      "read error",
			certainty: facts.Unknown,
			cause:     facts.LocalError,
			run:       harm,
			want:      result{skipped: 1, failedGuards: 1, outcome: check.Starts},
		},
		{
			name:      "not collected",
			certainty: facts.Unknown,
			cause:     facts.NotCollected,
			run:       harm,
			want:      result{outcome: check.Starts},
		},
		{
			name:      "panic",
			certainty: facts.Observed,
			run:       func(*check.Pass, *check.Node) { panic("bug") },
			want:      result{skipped: 1, failedGuards: 1, outcome: check.Starts},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := scenario.Files{"facts.yaml": "nodes: {1: {}}"}.Cluster(t)
			cluster.Version.Certainty = test.certainty
			cluster.Version.Reason.Cause = test.cause

			// A later check must run in every case, without inheriting the assumption.
			laterCheckRan := false
			checks := check.List{
				{Needs: facts.KindVersion, FindsHazards: true, EachNode: test.run},
				{Cluster: func(p *check.Pass) { laterCheckRan = p.Assumption == "" }},
			}
			report := check.Run(cluster, check.Suite{Start: []check.Phase{{Checks: checks}}})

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
				t.Errorf("Run() = %+v, want %+v", got, test.want)
			}
			if !laterCheckRan {
				t.Error("the later check did not run, or inherited the assumption")
			}
		})
	}
}

// TestSkippedItemsRecordRules checks that a rule can be traced to the skipped item that may hide its
// findings, even if one entry stands for several checks.
func TestSkippedItemsRecordRules(t *testing.T) {
	skipItem := func(p *check.Pass) { p.Skip("an item", "it is unknown") }
	tests := []struct {
		name    string
		count   int // the number of checks
		needs   facts.Kinds
		subject string // of the reason
		run     func(*check.Pass)
	}{
		{name: "unknown fact", count: 1, needs: facts.KindLint, run: skipItem},
		{name: "combined by reason", count: 5, needs: facts.KindLint, run: skipItem},
		{name: "combined by subject", count: 2, needs: facts.KindLint, subject: "everything", run: skipItem},
		{name: "duplicate items", count: 2, run: skipItem},
		{name: "panic", count: 1, run: func(*check.Pass) { panic("bug") }},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := &facts.Cluster{}
			cluster.Lint.Reason = facts.Reason{Cause: facts.NotAvailable, Subject: test.subject}
			var checks check.List
			for _, rule := range finding.Rules()[:test.count] {
				checks = append(checks, &check.Check{
					Subject: rule.Slug, Rules: []*finding.Rule{rule}, Needs: test.needs, Cluster: test.run,
				})
			}

			got := check.Run(cluster, check.Suite{Health: checks}).NotChecked
			if len(got) != 1 {
				t.Fatalf("NotChecked = %v, want one entry", got)
			}
			for i, rule := range finding.Rules()[:test.count+1] {
				if want := i < test.count; got[0].MayHide(rule) != want {
					t.Errorf("MayHide(%s) = %t, want %t", rule.Slug, !want, want)
				}
			}
		})
	}
}

// TestRelatedLinesAreMasked covers a finding about several nodes, whose related lines quote the
// evidence about each node.
func TestRelatedLinesAreMasked(t *testing.T) {
	const (
		secret = "from-the-provider"
		file   = "process.roles=broker\nnode.id=1\nconfig.providers=env\n" +
			"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n" +
			"broker.rack=${env:RACK}\n"
	)
	options := config.Options{Release: release.Newest(), Env: func(string) (string, bool) { return secret, true }}
	node := &facts.Node{}
	node.Config = facts.Observe(facts.ParseConfig([]byte(file), options))

	related := []finding.Related{{Message: secret, Headline: secret}}
	quote := &check.Check{Cluster: func(p *check.Pass) { p.Report(finding.Finding{Related: related}) }}
	report := check.Run(&facts.Cluster{Nodes: []*facts.Node{node}}, check.Suite{Health: check.List{quote}})

	const want = "${env:RACK}"
	if got := report.Findings[0].Related[0]; got.Message != want || got.Headline != want {
		t.Errorf("the related line has the message %q and the headline %q, want %q", got.Message, got.Headline, want)
	}
	if related[0].Message != secret {
		t.Errorf("Run changed the check's own line to %q, but that line may belong to the facts", related[0].Message)
	}
}

// FuzzRunOnJSON verifies that any facts about disks that decode can be checked and encoded
// again. Those facts are untrusted, because they can come from a backup.
func FuzzRunOnJSON(f *testing.F) {
	for _, s := range loadScenarios(f) {
		data, err := json.Marshal(s.files.Cluster(f))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Add([]byte(`{"nodes":[{"config":{"kafkaVersion":"4.3"}}]}`))

	metadata := scenario.Files{"facts.yaml": "liveMetadata: {}"}.Cluster(f).LiveMetadata
	f.Fuzz(func(t *testing.T, data []byte) {
		var decoded facts.Cluster
		if json.Unmarshal(data, &decoded) != nil {
			return
		}
		cluster := facts.Cluster{Time: decoded.Time, Version: decoded.Version, LiveMetadata: metadata}
		for _, node := range decoded.Nodes {
			cluster.Nodes = append(cluster.Nodes, &facts.Node{
				Config:                  node.Config,
				Layout:                  node.Layout,
				Directories:             node.Directories,
				MayHaveOtherDirectories: node.MayHaveOtherDirectories,
				Running:                 node.Running,
			})
		}

		for _, checks := range scenarioCommands {
			for _, skipped := range check.Run(&cluster, checks()).NotChecked {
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
