// This file reports the nodes that have metadata which the running quorum has lost.

package metadatalog

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// LostHistoryCheck is also run on its own; see [FindingAgainstVoter].
var LostHistoryCheck = &check.Check{
	Subject:      "the metadata log",
	Rules:        []*finding.Rule{clusterrules.MetadataLost, clusterrules.SnapshotDiverged, clusterrules.NodeReplaced},
	Needs:        facts.KindMetadataLog,
	Wants:        facts.KindDirectories,
	FindsHazards: true,
	Cluster:      checkLostHistory,
}

// checkLostHistory reports the nodes whose history the quorum leader lacks. Those that may have the
// only copy of a topic share one finding.
func checkLostHistory(p *check.Pass) {
	var holders []*check.Node
	for _, n := range p.AllNodes {
		if clusterrules.HasForeignDisk(p, n) {
			continue // the history of another cluster is not one that this leader has lost
		}
		if infer.HasRejectedLog(p, n) {
			continue // nothing shows that the log is the node's own, so no fix may restore it
		}
		if reportIfReplaced(p, n) {
			continue // no repair may prepare these disks for a start
		}
		if hasVoterAdvice(n) {
			continue // the finding about the voters has the comparison
		}

		comparison := n.Facts.LeaderComparison
		subject := advice.LeaderHasMetadataSubject(n)
		result := comparison.Value
		switch {
		case !comparison.Known():
			if comparison.Reason.Cause != facts.NotCollected {
				p.SkipUnknown(subject, comparison.Reason)
			}
		case holdsLostHistory(n) && infer.HasReturned(p, n) && result.Coverage != copies.OtherHistory:
			reportReturnedHolder(p, n)
		case holdsLostHistory(n):
			holders = append(holders, n)
		case n.Log.SnapshotFault.Is(metalog.OtherHistory):
			// checkSnapshot has reported the node, whose own log shows which history is right.
		case divergesFromLeader(n) && leaderPredatesRecovery(n):
			reportOtherHistory(p, n, oldQuorumFinding(n))
		case divergesFromLeader(n):
			reportOtherHistory(p, n, contradictsLeaderFinding(p, n))
		case len(result.NodeOnlyTopics) > 0 && !n.Facts.Running:
			// A topic may never have been committed, or may have been deleted long ago.
			p.Skip(subject, result.Describe(advice.LeaderTitle(result), n.Title()))
		}
	}

	if len(holders) > 0 {
		p.Hazard(check.Hazard{Finding: lostHistoryFinding(p, holders)})
	}
}

// reportReturnedHolder reports a node with topics that a recovery has given up. Clients may have used
// the recovered cluster since, so the only fix is to join it.
func reportReturnedHolder(p *check.Pass, n *check.Node) {
	if n.Log.SnapshotFault.Is(metalog.OtherHistory) {
		return // checkSnapshot has reported the node
	}
	f := lostHistoryFinding(p, []*check.Node{n})
	f = f.WithEvidence("the quorum was recovered without " + n.Title())
	f.Fix = advice.AdoptLeaderHistoryFix(p, n)
	reportOtherHistory(p, n, f)
}

// holdsLostHistory reports whether the node has committed topics that the leader lacks, or has nothing
// in common with the leader. The comparison with the leader must be known.
func holdsLostHistory(n *check.Node) bool {
	result := n.Facts.LeaderComparison.Value
	if result.Coverage == copies.OtherHistory {
		return true // the leader began with an empty log
	}
	if !result.LacksHistory() {
		return false
	}
	return hasReplicaOfLostTopic(n) // without a replica, the node has no topic records to lose
}

// hasVoterAdvice reports whether the finding about a node's changed voters has the comparison.
func hasVoterAdvice(n *check.Node) bool {
	if !n.Facts.HasChangedVoters() {
		return false
	}
	// A broker gets that finding only from a Kafka version that exits because of the change.
	return n.IsController() || n.Log.Survey.HasKind(survey.VotersDiffer)
}

// hasReplicaOfLostTopic reports whether a topic that the leader lacks was committed. A metadata log
// can end with uncommitted records, but a broker creates a replica only after the commit.
func hasReplicaOfLostTopic(n *check.Node) bool {
	lost := n.Facts.LeaderComparison.Value.NodeOnlyTopics
	for r := range infer.ReplicasIn(n.Facts.Directories) {
		if slices.Contains(lost, r.Topic) {
			return true
		}
	}
	return false
}

// lostHistoryFinding describes the nodes that still have the metadata which the leader lacks.
func lostHistoryFinding(p *check.Pass, holders []*check.Node) finding.Finding {
	first := holders[0]
	comparison := first.Facts.LeaderComparison.Value
	ids := sliceutil.Map(holders, func(n *check.Node) int32 { return n.NodeID })
	nodes := text.Nodes("node", ids)

	headline := "the controllers have lost topics that are still in the metadata log of %s"
	if comparison.Coverage == copies.OtherHistory {
		headline = "the controllers have a new metadata history, without the records of %s"
	}
	f := clusterrules.MetadataLost.At(finding.Place{File: first.MetadataLogDir}, headline, nodes)
	f = f.WithEvidence(comparison.Describe(advice.LeaderTitle(comparison)+" (the quorum leader)", first.Title()))
	f.Why = fmt.Sprintf("Unless another node or a backup has the old metadata, the only copy is on %s. A node that "+
		"follows this leader discards its copy, and marks its replicas as stray.", nodes)

	// Strimzi formats empty volumes by itself, and its pods cannot follow the steps that adopt a history.
	fix := chooseHistoryFix(p, holders)
	if p.Cluster.Strimzi() != nil {
		fix = accidentalLossFix(p, holders)
	}
	f.Fix = finding.Forbidf(finding.Start(ids...), "Do not start or restart %s yet.", nodes).Then(fix)
	return f
}

// chooseHistoryFix returns the steps for nodes that have another history than the leader, with which they
// must have been compared. The logs do not show which history is right, so the operator must choose.
func chooseHistoryFix(p *check.Pass, nodes []*check.Node) finding.Fix {
	// A prohibition is printed above both cases, but those of this case must not apply to the other.
	n := nodes[0]
	adopt := advice.WithoutProhibitions(advice.AdoptLeaderHistoryFix(p, n))
	if snapshot := n.Facts.LeaderComparison.Value.Snapshot; snapshot != nil && !snapshot.HasReplicasOf(n.NodeID) {
		adopt = adopt.Thenf("Only then start %s. Without the copy, it can mark its newest replicas as stray.",
			n.Title()).Does(finding.Start(n.NodeID))
	}
	if others := nodes[1:]; len(others) > 0 {
		adopt = adopt.Thenf("Run this check again to get the steps for %s.",
			text.Nodes("node", infer.SortedNodeIDs(others)))
	}
	return accidentalLossFix(p, nodes).Casef("If the running quorum has the right history").Then(adopt)
}

// accidentalLossFix returns the case of [chooseHistoryFix] in which nodes have the right history.
func accidentalLossFix(p *check.Pass, nodes []*check.Node) finding.Fix {
	return finding.Casef("If the controllers have lost their logs by accident").
		Then(stopForRecovery(p.Cluster, finding.Fixf("Stop all nodes.").Does(finding.Stop()))).
		Then(restoreHistoryFix(p, nodes))
}

// restoreHistoryFix returns the steps that replace the leader's history with that of holders,
// which must have been compared with the leader.
func restoreHistoryFix(p *check.Pass, holders []*check.Node) finding.Fix {
	voters := holders[0].Facts.LeaderComparison.Value.Leader.VoterIDs()
	holderIDs := infer.SortedNodeIDs(holders)
	lost := sliceutil.Reject(voters, func(id int32) bool { return slices.Contains(holderIDs, id) })
	recovery := advice.NewQuorumRecovery(p.Cluster, voters, lost)
	recovery.Nodes = sliceutil.Map(holders, func(n *check.Node) *facts.Node { return n.Facts })

	// The voters are running, so they have disks. 'recover apply' refuses a disk that the plan has not
	// seen if it has another directory ID or a later epoch.
	var fix finding.Fix
	unseen := sliceutil.Reject(lost, func(id int32) bool { return p.IsPassed(id) })
	isStrimzi := slices.ContainsFunc(p.Cluster.Pods, func(pod *facts.Pod) bool { return pod.Strimzi != nil })
	if len(unseen) > 0 && len(p.Cluster.Pods) == 0 {
		fix = finding.Fixf("Add %s to the next command. Pass each configuration file as ssh://HOST/PATH, or "+
			"together with the node's metadata log directory.", text.Nodes("controller", unseen))
	}

	// The log of a node that has followed the leader can look more recent. On Strimzi, the plan
	// recognizes such a log by itself.
	hasOtherLog := func(n *check.Node) bool { return n.HasMetadataRecords() && !slices.Contains(holders, n) }
	best := infer.MostUpToDate(holders, (*check.Node).HasMetadataRecords)
	if best != nil && !isStrimzi && (!fix.IsEmpty() || slices.ContainsFunc(p.AllNodes, hasOtherLog)) {
		recovery.Copy = &best.NodeID
	}
	return fix.Then(recovery.Advice())
}

// stopForRecovery returns the steps that stop a cluster before its recovery is planned. onHosts is
// the result for any other platform than Strimzi, whose operator would start the pods again.
func stopForRecovery(cluster *facts.Cluster, onHosts finding.Fix) finding.Fix {
	if strimzi := cluster.Strimzi(); strimzi != nil {
		return strimzi.StopAdvice()
	}
	return onHosts
}
