// This file has the steps that replace a node's metadata log with the leader's.

package advice

import (
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// AdoptLeaderHistoryFix returns the steps that replace the node's metadata log with the leader's. The
// comparison with the leader must be known.
func AdoptLeaderHistoryFix(p *check.Pass, n *check.Node) finding.Fix {
	isCompared := n.Facts.LeaderComparison.Value.Snapshot != nil
	return PrepareRejoinFix(p, n).Then(LeaderRejoin(n).Steps()).
		Risky(risky.DiscardDivergedLog, risky.Observed{risky.DivergedTopicsAreKnown: isCompared})
}

// LeaderRejoin describes how n gets the leader's metadata log. The comparison with the leader must be known.
func LeaderRejoin(n *check.Node) copies.Rejoin {
	comparison := n.Facts.LeaderComparison.Value
	return copies.Rejoin{
		NodeID:          n.NodeID,
		Node:            n.Title(),
		Leader:          LeaderTitle(comparison),
		LogDir:          n.MetadataLogDir,
		MetadataVersion: n.Log.State.Features[image.MetadataVersionFeature],
		Snapshot:        comparison.Snapshot,
	}
}

// PrepareRejoinFix returns the steps that stop a node, and save what it would lose with its own history.
// A leader must have answered.
func PrepareRejoinFix(p *check.Pass, n *check.Node) finding.Fix {
	comparison := n.Facts.LeaderComparison.Value

	// A replacement that is down, and has the same address, leaves no trace in a static quorum. A node that
	// is not ready may still be running.
	fix := finding.Fixf("Make sure that no other machine has replaced %[1]s, and that you can lose the metadata "+
		"changes that only %[1]s has%[2]s.", n.Title(), IncludingTopics(comparison.NodeOnlyTopics)).
		Thenf("Stop %s if it is running.", n.Title()).Does(finding.Stop(n.NodeID))
	if !n.IsBroker() {
		return fix
	}
	fix = fix.Thenf("Copy the log directories of %s. When it rejoins, it deletes the topic records that the "+
		"partition leaders lack.", n.Title())

	// If the node is the leader, the live metadata comes from the faulty snapshot.
	live := p.Cluster.LiveMetadata
	if !live.Known() || infer.LeaderStatus(p, n).LeaderID == n.NodeID {
		return fix
	}
	if paths := infer.UnassignedReplicas(n, live.Value.Image); len(paths) > 0 {
		instruction := "Move away the replicas that the cluster does not assign to " + n.Title() + "."
		fix = fix.Then(MoveReplicasFix(instruction, paths))
	}
	return fix
}
