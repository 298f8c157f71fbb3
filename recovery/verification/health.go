package verification

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/health/coordinators"
	"github.com/kraftctl/kraftctl/diagnose/health/nodes"
	"github.com/kraftctl/kraftctl/diagnose/health/settings"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// healthChecks returns the checks of doctor, except the linter's. A recovery does not change the
// configuration files. The guards are omitted too, because they can withdraw a finding that shows a problem.
func healthChecks() check.Suite {
	checks := health.Checks().Filter(func(c *check.Check) bool { return c != settings.LintCheck })
	checks.Guards = nil
	return checks
}

// diagnose runs [healthChecks] on the recovered cluster. It does not group the findings by cause as
// doctor does, because a lost node must not hide the effects that it cannot explain.
func (o *Observation) diagnose(clusters []*facts.Cluster) {
	cluster, isFound := sliceutil.Find(clusters, func(c *facts.Cluster) bool { return c.LiveMetadata.Known() })
	if !isFound {
		return
	}
	cluster.Premises.NeedsFindingPerNode = true // see findProblems
	o.Health = check.Run(cluster, healthChecks())
	o.States = nodestate.Of(cluster)

	read := sliceutil.Filter(cluster.Nodes, func(node *facts.Node) bool {
		if log := node.MetadataLog; log.Known() {
			return log.Value.EndOffset > 0
		}
		// The log of a ready node is not replayed if its snapshot agrees with its segments.
		return node.Ready && node.MetadataLog.Reason.Cause == facts.NotCollected
	})
	o.ReadLogs = sliceutil.Map(read, func(node *facts.Node) int32 { return node.Settings().NodeID })
}

// findProblems returns the findings of doctor that show that the recovery is not finished. While nodes have
// metadata of the old quorum, it omits the other findings, whose fixes would compete with theirs.
func (v *verifier) findProblems() []finding.Finding {
	if v.Health == nil {
		return nil
	}
	if len(v.returned) > 0 {
		duplicates := sliceutil.Filter(v.Health.Findings, func(f finding.Finding) bool {
			return f.Severity > finding.Info && check.HasRule(f, nodes.NodeRunsTwice)
		})
		return finding.ApplyProhibitions(append(duplicates, v.findingsOfReturnedNodes()...))
	}

	var excused []int32 // replacing them is listed as remaining work
	if !v.hasOfflinePartition() {
		excused = v.absentNodes()
	}
	return sliceutil.Filter(v.Health.Findings, func(f finding.Finding) bool {
		if !isClusterError(f) && !check.HasRule(f, clusterrules.ReplicasNotInSync) {
			return false
		}
		if isAboutStrays(f) {
			return false // the check for strays compares them with the plan
		}
		return f.NodeID == nil || !slices.Contains(excused, *f.NodeID)
	})
}

// isClusterError reports whether f is an error that the recovered cluster must not have.
func isClusterError(f finding.Finding) bool {
	if f.Severity != finding.Error {
		return false
	}

	// A recovery does not change the settings, so a wrong one counts only if no consumer group can work.
	if _, isAboutSetting := rules.Lookup(f.Rule); isAboutSetting {
		return check.HasRule(f, &rules.ConsumerGroupsCannotWork.Rule)
	}
	return true
}

func (v *verifier) hasOfflinePartition() bool {
	for _, partition := range v.Cluster.State.Topics.Unsettled() {
		if partition.Offline() {
			return true
		}
	}
	return false
}

func isHangingTransaction(f finding.Finding) bool {
	return check.HasRule(f, coordinators.HangingTransaction)
}

// hasOtherHistory reports whether a finding is about a node with metadata that the recovery has replaced.
func hasOtherHistory(f finding.Finding) bool {
	return !isAboutStrays(f) &&
		check.HasRule(f, clusterrules.SnapshotDiverged, metadatalog.SnapshotVotersDiffer, clusterrules.MetadataLost,
			clusterrules.NodeReplaced)
}

// isAboutStrays reports whether doctor has inferred a reset of one node's metadata from its strays, which
// a recovery may have given up. The check for strays compares them with the plan.
func isAboutStrays(f finding.Finding) bool {
	isAboutLog := slices.Contains(f.Procedures, risky.DiscardDivergedLog.Name)
	return check.HasRule(f, clusterrules.MetadataLost) && f.NodeID != nil && !isAboutLog
}

// checkHealth fails for metadata of another history. For any other problem it is pending, because most
// of them end when the nodes have started and caught up. A hanging transaction is an expected result
// of lost records, so it is listed as remaining work instead.
func (v *verifier) checkHealth(problems []finding.Finding) CheckResult {
	if v.Health == nil {
		return CheckPending.resultf("the checks of 'kraftctl doctor' have not run")
	}
	if len(v.returned) > 0 {
		return CheckSkipped.resultf("first deal with the nodes that have returned")
	}
	if f, isFound := sliceutil.Find(problems, hasOtherHistory); isFound {
		return CheckFailed.resultf("%s", f.Message)
	}
	if others := sliceutil.Reject(problems, isHangingTransaction); len(others) > 0 {
		return CheckPending.resultf("%s", others[0].Message)
	}

	// A node can stop after the checks of the quorum and of the brokers have seen it.
	absent := v.absentNodes()
	for _, planned := range v.plan.Nodes {
		if node := v.States.Node(planned.ID); node.HasProblem() && !slices.Contains(absent, node.ID) {
			return CheckPending.resultf("node %d is %s", node.ID, node.State.Phrase())
		}
	}

	// The errors that remain are excused, or are listed as remaining work.
	tolerated := sliceutil.Map(v.Health.Conditions, tolerateLostNodes)
	assessment := verdict.Decide(conditions.Running, tolerated, verdict.FailedChecks(v.Health.NotChecked)...)
	if assessment.Verdict != verdict.Healthy {
		return CheckPending.resultf("%s", assessment.Conclusion())
	}

	// Even a denied request must not hide this expected result of lost records.
	if v.plan.TopicData.MayLoseTransactions {
		mayHideHang := func(skipped finding.Skipped) bool { return skipped.MayHide(coordinators.HangingTransaction) }
		if skipped, isSkipped := sliceutil.Find(v.Health.NotChecked, mayHideHang); isSkipped {
			return CheckPending.resultf("the open transactions were NOT checked: %s", skipped.Because)
		}
	}
	result := CheckPassed.resultf("every partition is online, and in sync on all running brokers")
	if slices.ContainsFunc(problems, isHangingTransaction) {
		result.caveats = append(result.caveats, "a hanging transaction blocks read_committed consumers")
	}
	for _, problem := range verdict.Decide(conditions.Running, v.Health.Conditions).Reasons.Problems {
		if problem.Effect == verdict.RejectsWrites {
			result.caveats = append(result.caveats, problem.Clause+", so writes with acks=all fail there")
		}
	}
	return result
}

// tolerateLostNodes returns c without the evidence about redundancy and min.insync.replicas, because a
// lost node may not have been replaced yet. For the other nodes, [verifier.findProblems] covers that.
func tolerateLostNodes(c verdict.Condition) verdict.Condition {
	c.Problems = sliceutil.Filter(c.Problems, func(p verdict.Problem) bool { return p.Effect == verdict.Outage })
	if c.Type == verdict.Partitions {
		c.Gaps = nil // a doubt about the metadata itself is also a gap of the other conditions
	}
	return c
}
