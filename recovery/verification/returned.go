package verification

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// currentDirectories returns the directory IDs with which a node is running, as far as they are known.
// The leader does not know those of static voters.
func (v *verifier) currentDirectories(id int32) []string {
	var ids []string
	for _, replica := range slices.Concat(v.Cluster.Voters, v.Cluster.Observers) {
		if replica.ID == id && !replica.HasStopped() && replica.DirectoryID != "" {
			ids = append(ids, replica.DirectoryID)
		}
	}
	if !v.Cluster.IsFenced(id) && v.Cluster.HasRegisteredSince(id, v.plan.Seed.EndOffset) {
		ids = append(ids, text.Strings(v.Cluster.State.Brokers[id].Directories)...)
	}
	return ids
}

// includesFormerDirectory reports whether a dead node had one of the directory IDs before the disaster.
func (v *verifier) includesFormerDirectory(node *recovery.Node, ids []string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return v.plan.IsFormerDirectory(node.ID, id) })
}

func (v *verifier) runsWithFormerDisk(node *recovery.Node) bool {
	return v.includesFormerDirectory(node, v.currentDirectories(node.ID))
}

// needsExamination reports whether a dead node may be running with an old disk whose metadata log was
// not read.
func (v *verifier) needsExamination(node *recovery.Node) bool {
	isRead := slices.Contains(v.ReadLogs, node.ID)
	if v.runsWithFormerDisk(node) {
		// The operator may have passed the replacement instead.
		return !isRead || !v.includesFormerDirectory(node, sliceutil.Map(v.Disks[node.ID], directoryIDOf))
	}

	if isRead || !node.Dead {
		return false
	}
	if node.ID == v.plan.Seed.NodeID {
		return false // the recovery began on this node
	}
	if v.Cluster.Follower(node.ID) == nil {
		return false // it does not follow the recovered quorum
	}

	// The metadata has no directory IDs for some nodes, such as static voters.
	return len(node.FormerDirectories) == 0 || len(v.currentDirectories(node.ID)) == 0
}

// findingsOfReturnedNodes returns the findings about dead nodes that have metadata of the old quorum.
func (v *verifier) findingsOfReturnedNodes() []finding.Finding {
	if v.Health == nil {
		return nil
	}
	dead := deadNodes(v.plan)
	return sliceutil.Filter(v.Health.Findings, func(f finding.Finding) bool {
		if f.Severity != finding.Error || !hasOtherHistory(f) {
			return false
		}
		return f.NodeID != nil && slices.Contains(dead, *f.NodeID)
	})
}

// directoryIDOf returns the ID of a log directory, or "" if it has none.
func directoryIDOf(dir *facts.Directory) string {
	if id := dir.Meta.Value.DirectoryID; id != nil {
		return id.String()
	}
	return ""
}

// describeReturnedNodes describes the faults of the nodes in v.returned.
func (v *verifier) describeReturnedNodes() string {
	findings := v.findingsOfReturnedNodes()
	isReplaced := func(id int32) bool {
		return slices.ContainsFunc(findings, func(f finding.Finding) bool {
			return *f.NodeID == id && check.HasRule(f, clusterrules.NodeReplaced)
		})
	}

	var found []string
	if ids := sliceutil.Reject(v.returned, isReplaced); len(ids) > 0 {
		found = append(found, "metadata of the old quorum on "+text.Nodes("node", ids))
	}
	if ids := sliceutil.Filter(v.returned, isReplaced); len(ids) > 0 {
		found = append(found, "the old disks of replaced "+text.Nodes("node", ids))
	}
	return text.And(found)
}

// checkStraysOfDeadNodes is the result for the strays if the survivors have no new one. The plan has
// given up the disks of the dead nodes, so their strays are listed, but do not fail the recovery.
func (v *verifier) checkStraysOfDeadNodes() CheckResult {
	var strays []string
	for _, id := range deadNodes(v.plan) {
		dirs := sliceutil.Filter(v.Disks[id], func(dir *facts.Directory) bool { return dir.Contents.Known() })
		strays = append(strays, findNewStrays(id, dirs, nil)...)
	}
	if len(strays) == 0 {
		return CheckPassed.resultf("no surviving broker has unexpectedly marked a replica as stray")
	}

	fix := finding.Fixf("Before you delete the stray directories, find out whether they have records that you need.").
		See("stray-replicas")
	return CheckPassed.resultf("%s marked as stray, but only on nodes that were declared dead",
		text.CountWithVerb("replica", len(strays))).with(fix, strays...)
}

// checkReturnedNodes fails if a dead node has metadata of the old quorum, or was replaced. The findings have the fix.
func (v *verifier) checkReturnedNodes() CheckResult {
	if len(v.returned) > 0 {
		return CheckFailed.resultf("found %s", v.describeReturnedNodes())
	}
	if unread := v.plan.SelectNodes(v.needsExamination); len(unread) > 0 {
		nodes := text.Nodes("node", unread)
		return CheckSkipped.resultf("only the disks show whether %s kept metadata of the old quorum", nodes).
			with(passNodesFix(nodes), v.DiskFailures...)
	}
	return CheckPassed.resultf("no dead node is running with metadata of the old quorum")
}

// hasJoinedWithNewDisk reports whether the metadata shows a replacement of a dead node. That stays
// true if the replacement stops.
func (v *verifier) hasJoinedWithNewDisk(node *recovery.Node) bool {
	var ids []string
	if voter := v.Cluster.Voter(node.ID); voter != nil && voter.DirectoryID != "" {
		ids = append(ids, voter.DirectoryID)
	}
	if v.Cluster.HasRegisteredSince(node.ID, v.plan.Seed.EndOffset) {
		ids = append(ids, text.Strings(v.Cluster.State.Brokers[node.ID].Directories)...)
	}
	if len(node.FormerDirectories) == 0 || len(ids) == 0 {
		return false // there is nothing to compare
	}
	return !v.includesFormerDirectory(node, ids)
}
