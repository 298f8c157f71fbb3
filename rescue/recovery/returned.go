package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file covers the nodes that were declared dead, but return with their old disks.
//
// Such a node truncates its metadata log and follows the recovered quorum without lag. However, it
// keeps any snapshot that the old quorum wrote in the meantime, and never applies the recovered
// records before that snapshot. As a broker, it stays out of the ISRs. As the active controller, it
// keeps other brokers out of them (observed on 4.3.1).
//
// The invariant is that no node loads such a snapshot. Only the node's metadata log shows that. The
// checks of package start examine it, and have the fix that ensure, doctor and 'recover verify' print.

// directoryIDs returns the sorted directory IDs that state has for a node.
func directoryIDs(state *image.Image, id int32) []string {
	return slices.Compact(slices.Sorted(slices.Values(text.Strings(state.DirectoriesOf(id)))))
}

// isFormerDirectory reports whether a dead node had a directory ID before the disaster. The ID that the
// plan gives to the seed's node does not count.
func (p *Plan) isFormerDirectory(nodeID int32, directoryID string) bool {
	node := p.findNode(nodeID)
	return node != nil && directoryID != p.Seed.DirectoryID && slices.Contains(node.FormerDirectories, directoryID)
}

// hasFormerDisk reports whether a dead node has a log directory from before the disaster. Any directory
// counts, because a broker does not register the ID of a separate metadata.log.dir.
func (p *Plan) hasFormerDisk(machine *Machine) bool {
	nodeID := machine.Node.NodeID
	if nodeID == p.Seed.NodeID && machine.DirectoryID == p.Seed.DirectoryID {
		return false
	}
	isFormer := func(dir metaprops.Directory) bool { return p.isFormerDirectory(nodeID, dir.Properties.Directory()) }
	return p.isFormerDirectory(nodeID, machine.DirectoryID) || slices.ContainsFunc(machine.Directories, isFormer)
}

// hasReturned reports whether a dead node has met the recovered quorum, and still has a snapshot with
// records that the seed does not keep.
func (p *Plan) hasReturned(machine *Machine) bool {
	isOfOldQuorum := func(snapshot metalog.Name) bool {
		return snapshot.Epoch < p.Seed.Epoch && snapshot.Offset > p.Loss.Kept
	}
	node := p.findNode(machine.Node.NodeID)
	return node != nil && node.Dead && machine.HasSeenLeader && slices.ContainsFunc(machine.Snapshots, isOfOldQuorum)
}

// isReplaced reports whether the recovered cluster knows a dead node only with new disks.
func (p *Plan) isReplaced(cluster *Cluster, node *Node) bool {
	ids := directoryIDs(cluster.State, node.ID)
	isFormer := func(id string) bool { return slices.Contains(node.FormerDirectories, id) }
	return node.Dead && len(ids) > 0 && !slices.ContainsFunc(ids, isFormer)
}

// currentDirectories returns the directory IDs with which a node is running, as far as they are known.
// The leader does not know those of static voters.
func (v *verifier) currentDirectories(id int32) []string {
	var ids []string
	for _, replica := range slices.Concat(v.Cluster.Voters, v.Cluster.Observers) {
		if replica.ID == id && !replica.HasStopped() && replica.DirectoryID != "" {
			ids = append(ids, replica.DirectoryID)
		}
	}
	if !v.Cluster.isFenced(id) && v.Cluster.hasRegisteredSince(id, v.plan.Seed.EndOffset) {
		for _, dir := range v.Cluster.State.Brokers[id].Directories {
			ids = append(ids, dir.String())
		}
	}
	return ids
}

// includesFormerDirectory reports whether a dead node had one of the directory IDs before the disaster.
func (v *verifier) includesFormerDirectory(node *Node, ids []string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return v.plan.isFormerDirectory(node.ID, id) })
}

func (v *verifier) runsWithFormerDisk(node *Node) bool {
	return v.includesFormerDirectory(node, v.currentDirectories(node.ID))
}

// needsExamination reports whether a dead node may be running with an old disk whose metadata log was
// not read.
func (v *verifier) needsExamination(node *Node) bool {
	isRead := slices.Contains(v.ReadLogs, node.ID)
	if v.runsWithFormerDisk(node) {
		// The operator may have passed the replacement instead.
		return !isRead || !v.includesFormerDirectory(node, sliceutil.Map(v.Disks[node.ID], directoryIDOf))
	}

	// The metadata has no directory IDs for some nodes, such as static voters.
	isComparable := len(node.FormerDirectories) > 0 && len(v.currentDirectories(node.ID)) > 0
	mayHaveReturned := node.Dead && node.ID != v.plan.Seed.NodeID // the recovery began on the seed's node
	return mayHaveReturned && v.Cluster.Follower(node.ID) != nil && !isComparable && !isRead
}

// findingsOfReturnedNodes returns the findings about dead nodes that have metadata of the old quorum.
func (v *verifier) findingsOfReturnedNodes() []finding.Finding {
	if v.Health == nil {
		return nil
	}
	dead := v.selectNodes(func(node *Node) bool { return node.Dead })
	return sliceutil.Filter(v.Health.Findings, func(f finding.Finding) bool {
		return f.Severity == finding.Error && hasOtherHistory(f) && f.NodeID != nil && slices.Contains(dead, *f.NodeID)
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
			return *f.NodeID == id && check.HasRule(f, start.NodeReplaced)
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
	for _, id := range v.selectNodes(func(node *Node) bool { return node.Dead }) {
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
	if unread := v.selectNodes(v.needsExamination); len(unread) > 0 {
		nodes := text.Nodes("node", unread)
		return CheckSkipped.resultf("only the disks show whether %s kept metadata of the old quorum", nodes).
			with(passNodesFix(nodes), v.DiskFailures...)
	}
	return CheckPassed.resultf("no dead node is running with metadata of the old quorum")
}

// hasJoinedWithNewDisk reports whether the metadata shows a replacement of a dead node. That stays
// true if the replacement stops.
func (v *verifier) hasJoinedWithNewDisk(node *Node) bool {
	var ids []string
	if voter := v.Cluster.Voter(node.ID); voter != nil && voter.DirectoryID != "" {
		ids = append(ids, voter.DirectoryID)
	}
	if v.Cluster.hasRegisteredSince(node.ID, v.plan.Seed.EndOffset) {
		for _, dir := range v.Cluster.State.Brokers[node.ID].Directories {
			ids = append(ids, dir.String())
		}
	}
	return len(node.FormerDirectories) > 0 && len(ids) > 0 && !v.includesFormerDirectory(node, ids)
}
