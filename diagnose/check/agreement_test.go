package check_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/diagnose/start/replicas"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestRefusalsAreErrors runs ensure on every stopped node of every scenario. If it refuses,
// preflight and doctor must report an error of the same rule, and must prohibit the start.
func TestRefusalsAreErrors(t *testing.T) {
	refusals := 0
	for index, s := range loadScenarios(t) {
		if !sampling.Includes(index, 3) {
			continue
		}
		for i, n := range s.files.Cluster(t).Nodes {
			if n.Ready || n.Running || !n.HasConfigFile() || !n.Config.Known() {
				continue
			}
			for _, rule := range s.refusedRules(t, i) {
				refusals++
				t.Run(fmt.Sprintf("%s/%d", filepath.Base(s.path), n.Settings().NodeID), func(t *testing.T) {
					cluster := s.withoutFlags(t)
					undoPlannedFormatting(cluster.Nodes[i])
					mustAgreeWithRefusal(t, cluster, n, rule)
					cluster.Nodes = cluster.Nodes[i : i+1]
					mustAgreeWithRefusal(t, cluster, n, rule)
				})
			}
		}
	}
	if refusals == 0 {
		t.Error("ensure refuses no node in any scenario")
	}
}

// withoutFlags returns the facts of a scenario without what only the flags of ensure provide.
func (s *scenarioFile) withoutFlags(t *testing.T) *facts.Cluster {
	cluster := s.files.Cluster(t)
	cluster.Intent = facts.Intent{}
	cluster.ReportedClusterIDs = facts.Fact[[]facts.ReportedClusterID]{}
	return cluster
}

// undoPlannedFormatting restores the state of the disks that a refusal leaves behind.
func undoPlannedFormatting(n *facts.Node) {
	for _, dir := range n.Directories {
		if dir.WillBeFormatted {
			dir.WillBeFormatted = false
			dir.Meta = facts.Observe(facts.Meta{State: facts.Unformatted})
		}
	}
}

// TestAllowedStartIsNotForbidden runs ensure on every stopped node of every scenario, and again with
// the tokens that override its refusal. Exit code 0 must never come with a prohibition to start.
func TestAllowedStartIsNotForbidden(t *testing.T) {
	for _, s := range loadScenarios(t) {
		for i, n := range s.files.Cluster(t).Nodes {
			if n.Ready || n.Running || !n.HasConfigFile() || !n.Config.Known() {
				continue
			}
			t.Run(fmt.Sprintf("%s/%d", filepath.Base(s.path), n.Settings().NodeID), func(t *testing.T) {
				cluster, report := s.checkAsEnsure(t, i)
				var policy start.Policy
				for _, blocker := range start.DecideStart(cluster, report, policy).Blockers {
					policy.Allow = append(policy.Allow, blocker.Token)
				}
				if decision := start.DecideStart(cluster, report, policy); len(decision.Blockers) == 0 {
					fixes.CheckStartAllowed(t, decision.Findings())
				}
			})
		}
	}
}

// checkAsEnsure returns the facts and the report of ensure for the node with the given index.
func (s *scenarioFile) checkAsEnsure(t *testing.T, index int) (*facts.Cluster, *check.Report) {
	cluster := s.withoutFlags(t)
	cluster.Nodes = cluster.Nodes[index:]
	scenario.LimitToEnsure(cluster)
	cluster.Intent.ClusterID = cluster.Nodes[0].ClusterID()

	// The other commands do not assume that the cluster exists.
	cluster.Intent.FirstDeploymentUntil = cluster.Time.Add(time.Hour)

	live := cluster.LiveMetadata
	cluster.LiveMetadata = facts.Fact[*facts.Metadata]{}
	report := check.Run(cluster, start.NodeChecks())
	if report.NeedsControllers {
		cluster.LiveMetadata = live
		report = check.Run(cluster, start.NodeChecks())
	}
	return cluster, report
}

// refusedRules returns the rules for which ensure refuses the node with the given index.
func (s *scenarioFile) refusedRules(t *testing.T, index int) []string {
	cluster, report := s.checkAsEnsure(t, index)

	var rules []string
	for _, blocker := range start.DecideStart(cluster, report, start.Policy{}).Blockers {
		if blocker.Remedy != check.WaitOrOverride {
			rules = append(rules, blocker.Rule)
		}
	}
	return rules
}

// mustAgreeWithRefusal checks the reports of preflight and doctor about a refused node.
func mustAgreeWithRefusal(t *testing.T, cluster *facts.Cluster, n *facts.Node, rule string) {
	t.Helper()
	refusedStart := finding.Start(n.Settings().NodeID)

	// If ensure refuses only to format a disk, a start without that formatting merely fails.
	refusesFormatting := rule != replicadiff.LastReplica.Slug &&
		slices.ContainsFunc(n.Directories, func(dir *facts.Directory) bool { return dir.WillBeFormatted })

	for command, report := range map[string]finding.Report{
		"preflight": check.Merge([]*check.Report{check.Run(cluster, start.ClusterChecks())}).Report,
		"doctor":    health.Diagnose([]*facts.Cluster{cluster}).Report,
	} {
		// doctor also accepts copies without topic data. It cannot judge those, and refers to preflight.
		defersToPreflight := slices.ContainsFunc(report.NotChecked, func(skipped finding.Skipped) bool {
			return strings.Contains(skipped.Because, "real disks, run 'kraftctl preflight'")
		})

		// Only ensure turns a check that could not run into a finding.
		if rule == "check-failed" && len(report.NotChecked) > 0 {
			continue
		}

		isRefusal := func(f finding.Finding) bool {
			// doctor lists stray replicas under the loss of metadata that causes them.
			isCause := rule == replicas.StrayReplica.Slug && check.HasRule(f, clusterrules.MetadataLost)
			forbidsStart := refusesFormatting || f.Prohibits(refusedStart)
			return (f.Rule == rule || isCause) && f.Severity == finding.Error && forbidsStart
		}
		if !slices.ContainsFunc(report.Findings, isRefusal) && !defersToPreflight {
			t.Errorf("%s on %d nodes reports no %s error that prohibits the start", command, len(cluster.Nodes), rule)
		}
		fixes.CheckReport(t, report.Findings)
	}
}
