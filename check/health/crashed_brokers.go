// This file guards the advice to start nodes while the quorum has no leader. Each node may be unfit
// to start in a way that only the disks of the other nodes show, and the first leader makes the harm
// permanent: a waiting broker that has lost records is elected, or a replaced node rejoins.

package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const passAllNodes = "all nodes to 'kraftctl doctor' (as ssh://HOST/PATH/server.properties)"

// startGuard has the steps that must precede the steps that it guards.
type startGuard struct {
	fix    finding.Fix
	guards func(finding.Action) bool
}

// guardStarts returns the guard for a cluster whose nodes were not all passed. crashed is
// [check.Report.UncomparedBrokers]. found is false if no start depends on an unseen node.
func guardStarts(cluster *facts.Cluster, crashed []int32) (guard startGuard, found bool) {
	p := check.NewPass(cluster)
	isLeaderless := len(cluster.Quorums) > 0 && cluster.LeaderQuery() == nil && !cluster.LiveMetadata.Known()
	isUncertain := isLeaderless && start.HasUnseenNodes(p)
	anyStart := func(finding.Action) bool { return true }

	suspects := sliceutil.Filter(p.AllNodes, func(n *check.Node) bool {
		return slices.Contains(crashed, n.NodeID) || isUncertain && start.MayLackDisk(n)
	})
	if len(suspects) == 0 {
		fix := finding.Fixf("If any broker has lost power or a disk, or a recovery has replaced a node, first pass " +
			passAllNodes + ", and follow that advice instead.")
		return startGuard{fix: fix, guards: anyStart}, isUncertain
	}

	ids := sliceutil.Map(suspects, func(n *check.Node) int32 { return n.NodeID })
	names := nameNodes("node", ids)
	guard.fix = finding.Fixf("Compare the replicas first, because %s may have lost records in an unclean "+
		"shutdown. Pass %s, and follow that advice instead.", names, passAllNodes)
	unlessSafe := "unless you have compared the replicas"
	if !slices.ContainsFunc(suspects, (*check.Node).WasShutDownUncleanly) {
		unlessSafe += " or the cluster is new"
		guard.fix = finding.Fixf("Unless the cluster is new, compare the replicas first, because %s may have lost "+
			"a disk. Pass %s, and follow that advice instead.", names, passAllNodes)
	}
	guard.guards = func(action finding.Action) bool {
		return slices.ContainsFunc(action.NodeIDs, func(id int32) bool { return slices.Contains(ids, id) })
	}

	// The start of any other node can complete the start of a broker that is waiting for a quorum.
	for _, n := range suspects {
		if start.HasProcess(n.Facts) {
			guard.guards = anyStart
		}
		if start.IsWaiting(n.Facts) {
			guard.fix = guard.fix.Then(start.KillFix(n.NodeID, n.MetadataLogDir, unlessSafe)).
				Thenf("Keep the service of %s from restarting it.", n.Title())
		}
	}
	guard.fix = guard.fix.
		Thenf("If you cannot compare the replicas, start the other nodes before %s, and run this check again.", names).
		Thenf("Follow the remaining steps only if this advice remains. First back up the log directories of the " +
			"other nodes.")
	return guard, true
}

// apply inserts the guard's steps before the first guarded start in a fix. Later fixes get only the
// first step, which asks for the comparison.
func (g startGuard) apply(findings []finding.Finding) {
	isGuarded := func(step finding.Step) bool { return step.Action.Verb == finding.VerbStart && g.guards(step.Action) }
	steps := g.fix.Steps()
	for i, f := range findings {
		// A fix that prohibits a start has its own order of starts.
		if !f.Prohibits(finding.Start()) && slices.ContainsFunc(f.Steps(), isGuarded) {
			findings[i].Fix = f.InsertBefore(isGuarded, steps...)
			steps = steps[:1]
		}
	}
}
