// This file guards the advice to start nodes while the quorum has no leader. Each node may be unfit
// to start in a way that only the disks of the other nodes show, and the first leader makes the harm
// permanent: a waiting broker that has lost records is elected, or a replaced node rejoins.

package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const passAllNodes = "all nodes to 'kraftctl doctor' (as ssh://HOST/PATH/server.properties)"

var unseenNodesGuard = &check.Check{
	Subject: "the order of the starts",
	Cluster: checkUnseenNodes,
}

// checkUnseenNodes asks for the nodes that were not passed, if a start depends on them.
func checkUnseenNodes(p *check.Pass) {
	if len(p.Cluster.AllPods()) > 0 {
		return // Kubernetes chooses the order in which pods start
	}

	cluster := p.Cluster
	isLeaderless := len(cluster.Quorums) > 0 && cluster.LeaderQuery() == nil && !cluster.LiveMetadata.Known()
	isUncertain := isLeaderless && hasUnseenNodes(p)
	suspects := sliceutil.Filter(p.AllNodes, func(n *check.Node) bool {
		return slices.Contains(p.UncomparedBrokers, n.NodeID) || isUncertain && mayLackDisk(n)
	})
	hasHistory := func(n *check.Node) bool { return n.HasMetadataRecords() || n.ReplicaCount() > 0 }

	switch {
	case len(suspects) > 0 && slices.ContainsFunc(p.AllNodes, hasHistory):
		p.Require(compareReplicasFirst(suspects))
	case len(suspects) > 0:
		p.Require(emptyNodesPrecondition(suspects))
	case isUncertain:
		p.Require(beforeStarts(finding.Advice("If any broker has lost power or a disk, or a recovery has replaced "+
			"a node, first pass "+passAllNodes+", and follow that advice instead."), finding.Fix{}, anyStart))
	}
}

func anyStart(finding.Action) bool { return true }

// beforeStarts returns the precondition that inserts compare, and then otherwise, before the matching
// starts. Later fixes get only compare, which asks for the comparison.
func beforeStarts(compare, otherwise finding.Fix, matches func(finding.Action) bool) finding.Precondition {
	return finding.Precondition{
		// A fix that prohibits a start has its own order of starts.
		Concerns: func(f finding.Finding) bool { return !f.Prohibits(finding.Start()) },
		Guards:   func(step finding.Step) bool { return step.Action.Verb == finding.VerbStart && matches(step.Action) },
		Fix:      compare.Then(otherwise),
		Reminder: compare,
	}
}

// emptyNodesPrecondition applies if no node has a metadata record or a replica. That is normal at the
// first boot, when Kafka creates its checkpoint files but no clean shutdown marker. Only the operator or
// the other nodes can tell that from a lost disk.
func emptyNodesPrecondition(nodes []*check.Node) finding.Precondition {
	names := advice.NameNodes("node", sliceutil.Map(nodes, func(n *check.Node) int32 { return n.NodeID }))
	compare := finding.Fixf("Unless the cluster is new, %s may have lost a disk. In that case, first pass %s, and "+
		"follow that advice instead.", names, passAllNodes)
	otherwise := finding.Fixf("If a disk was lost and you cannot pass all nodes, make sure that Kafka is not "+
		"running on %s during the next steps, and then run this check again.", names)
	return beforeStarts(compare, otherwise, anyStart)
}

// compareReplicasFirst returns the precondition for brokers that may have lost records.
func compareReplicasFirst(suspects []*check.Node) finding.Precondition {
	ids := sliceutil.Map(suspects, func(n *check.Node) int32 { return n.NodeID })
	names := advice.NameNodes("node", ids)
	compare := finding.Fixf("Compare the replicas first, because %s may have lost records in an unclean "+
		"shutdown. Pass %s, and follow that advice instead.", names, passAllNodes)
	unlessSafe := "unless you have compared the replicas"
	if !slices.ContainsFunc(suspects, (*check.Node).WasShutDownUncleanly) {
		unlessSafe += " or the cluster is new"
		compare = finding.Fixf("Unless the cluster is new, compare the replicas first, because %s may have lost "+
			"a disk. Pass %s, and follow that advice instead.", names, passAllNodes)
	}
	matches := func(action finding.Action) bool {
		return slices.ContainsFunc(action.NodeIDs, func(id int32) bool { return slices.Contains(ids, id) })
	}

	// The start of any other node can complete the start of a broker that is waiting for a quorum.
	var otherwise finding.Fix
	for _, n := range suspects {
		if infer.ShowsProcess(n.Facts) {
			matches = anyStart
		}
		if infer.IsWaiting(n.Facts) {
			otherwise = otherwise.Then(advice.KillFix(n.NodeID, n.MetadataLogDir, unlessSafe)).
				Thenf("Keep the service of %s from restarting it.", n.Title())
		}
	}
	otherwise = otherwise.
		Thenf("If you cannot compare the replicas, start the other nodes before %s, and run this check again.", names).
		Does(finding.StartOthers(ids...)).
		Thenf("Follow the remaining steps only if this advice remains. First back up the log directories of the " +
			"other nodes.")
	return beforeStarts(compare, otherwise, matches)
}

// mayLackDisk reports whether a broker that does not serve clients may have lost a disk with replicas.
// The broker of a new cluster looks the same.
func mayLackDisk(n *check.Node) bool {
	isRead := n.Facts.MetadataLog.Known() && !n.Facts.MayHaveOtherDirectories
	return n.IsBroker() && !infer.HasCompletedStart(n.Facts) && isRead && !infer.HasAllData(n)
}

// hasUnseenNodes reports whether the cluster may have a controller or a broker that was not passed.
func hasUnseenNodes(p *check.Pass) bool {
	state := p.Cluster.NewestMetadata()
	if state == nil || !p.Cluster.HasAllControllers() {
		return true
	}
	return slices.ContainsFunc(sliceutil.SortedKeys(state.Brokers), func(id int32) bool { return !p.IsPassed(id) })
}
