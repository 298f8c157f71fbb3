package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

var repairsGuard = &check.Check{
	Subject: "the order of the repairs",
	Cluster: checkRepairs,
}

// checkRepairs makes the other errors of a node wait if the node has lost the last in-sync replica
// of a partition. Repairing them first could let the node start and erase records.
func checkRepairs(p *check.Pass) {
	analysis := causeAnalysis{nodes: p.Cluster.Nodes}
	var guarded []*facts.Node
	for _, loss := range sliceutil.Filter(p.Findings(), isLostReplica) {
		if node := analysis.nodeOf(loss); node != nil && !slices.Contains(guarded, node) {
			guarded = append(guarded, node)
			p.Require(analysis.resolveLossFirst(loss, len(p.Cluster.AllPods()) > 0))
		}
	}
}

func isLostReplica(f finding.Finding) bool {
	return f.Severity == finding.Error && check.HasRule(f, replicadiff.LastReplica, partitions.TieredReplicaLost)
}

// resolveLossFirst returns the precondition of the repairs on the node that has lost a replica.
func (a causeAnalysis) resolveLossFirst(loss finding.Finding, inPods bool) finding.Precondition {
	isLoss := func(effect finding.Related) bool { return effect.Rule == loss.Rule && effect.File == loss.File }
	isRepair := func(f finding.Finding) bool {
		// The loss may only be resolvable once its cause is repaired, or the quorum is back.
		mustComeFirst := isLostReplica(f) || slices.ContainsFunc(f.Related, isLoss) || isAboutQuorum(f)
		return f.Severity == finding.Error && !mustComeFirst && a.areOnSameNode(loss, f)
	}

	startNode := finding.Start(a.nodeOf(loss).Settings().NodeID)
	if !loss.Prohibits(startNode) {
		return finding.Precondition{
			Concerns: isRepair,
			Fix:      finding.Fixf("Resolve the node's %s finding first.", loss.Rule),
		}
	}

	// A repaired pod starts by itself, so every step toward the repair counts as a start. On a host,
	// the prohibition of the start is enough.
	return finding.Precondition{
		Concerns: func(f finding.Finding) bool { return inPods && isRepair(f) && !f.Prohibits(startNode) },
		Implies:  startNode,
	}
}
