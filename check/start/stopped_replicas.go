// This file is the part of checkLastReplicas that compares the replicas of a cluster without a quorum.

package start

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// longerPeer returns the node with the most up-to-date known replica, or nil if that is n itself.
func longerPeer(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) *check.Node {
	own, isKnown := basisOf(p).EndOf(n.NodeID, topic, partition)
	if !isKnown {
		own = disks.ReplicaEnd{LeaderEpoch: -1}
	}
	best := basisOf(p).ComparePeers(n.NodeID, topic, partition).Best
	if best == nil || !best.IsAheadOf(own) {
		return nil
	}
	peer, _ := sliceutil.Find(p.AllNodes, func(other *check.Node) bool { return other.NodeID == best.Broker })
	return peer
}

// isBehindStoppedPeer reports whether n has crashed, and the disk of another broker has records that n
// lacks. The checkpoints need not show that, because Kafka writes them only every few seconds.
func isBehindStoppedPeer(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) bool {
	if p.MetadataSource != check.FromElectedLeader || !n.WasShutDownUncleanly() {
		return false
	}
	_, isKnown := basisOf(p).EndOf(n.NodeID, topic, partition)
	return isKnown && longerPeer(p, n, topic, partition) != nil
}

// isOrdinaryLag reports whether the stopped broker n is behind only as a follower, and shows no loss.
// Followers always lag under traffic, whereas a leader can be behind only if it has lost records.
func isOrdinaryLag(p *check.Pass, n *check.Node, partitions map[leadershipRisk][]string) bool {
	return len(partitions) == 1 && !slices.ContainsFunc(partitions[behindStoppedPeer], func(name string) bool {
		_, partition := lookUpPartition(p, name)
		return partition.Leader == n.NodeID || slices.Contains(partition.LastKnownELR, n.NodeID)
	})
}

// isNeededForQuorum reports whether n is a voter, and the voters that may start are not a majority.
func isNeededForQuorum(p *check.Pass, n *check.Node) bool {
	voters := n.EffectiveVoterIDs()
	if p.MetadataSource != check.FromElectedLeader || !slices.Contains(voters, n.NodeID) {
		return false
	}
	held := sliceutil.Filter(p.Nodes, func(other *check.Node) bool {
		if !other.IsBroker() || !slices.Contains(voters, other.NodeID) {
			return false
		}
		risks := partitionsByRisk(p, other)
		return len(risks[erasesOthers])+len(risks[behindStoppedPeer]) > 0
	})
	return !majority.Reached(len(voters)-len(held), len(voters))
}

// stoppedClusterFix returns the steps that keep the records of partitions while no quorum is running.
func stoppedClusterFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	// An election requires a quorum, and a combined node cannot vote without starting its broker.
	if !n.IsUnformatted && isNeededForQuorum(p, n) {
		if fix := copyReplicasFix(p, n, names); !fix.IsEmpty() {
			return keepRecordsFix(n, &disks.Erasure{Fix: fix})
		}
	}
	return keepRecordsFix(n, predictErasure(p, n, names, erasesOthers))
}

// copyReplicasFix returns the steps that replace replicas of n with the most up-to-date ones. It is
// empty if no other node is ahead.
func copyReplicasFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	var copies finding.Fix
	sources := map[int32]bool{}
	for _, name := range names {
		topic, partition := lookUpPartition(p, name)
		if peer := longerPeer(p, n, topic, partition); peer != nil {
			sources[peer.NodeID] = true
			copies = copies.Then(copyReplicaFix(p, n, peer, name))
		}
	}
	if copies.IsEmpty() {
		return copies
	}

	ids := sliceutil.SortedKeys(sources)
	return finding.Forbidf(finding.Start(ids...), "Do not start %s during the copy.", text.Nodes("node", ids)).
		Thenf("Make sure that %s and %s are stopped. The replicas must be copied, because the quorum needs "+
			"the vote of a node that has lost records.", n.Title(), text.Nodes("node", ids)).
		Then(copies).
		Thenf("Run this command again. Keep any renamed directories until you have verified the records.").
		See("cluster-crash").
		Risky(risky.CopyReplica, risky.Observed{
			risky.AssignmentsAreCurrent:    p.MetadataSource != check.FromOwnCopy,
			risky.PartitionHasNoRemoteData: len(p.WithRemoteData(names)) == 0,
		})
}

func copyReplicaFix(p *check.Pass, n, peer *check.Node, name string) finding.Fix {
	source, isReadable := peer.FindReplica(name)
	if !isReadable {
		return finding.Fix{}
	}

	var prepare finding.Command
	dir := n.DataDirectories()[0]
	if own, isPresent := n.FindReplica(name); isPresent {
		dir = own.Dir
		prepare = setReplicaAside(p, own, "shorter")
	}
	if dir.CleanShutdown {
		// Otherwise, Kafka would trust the indexes and the last batch of the copy.
		marker := filepath.Join(dir.Path, ".kafka_cleanshutdown")
		prepare = finding.Sequence(finding.NewCommand("rm", "-f", marker), prepare)
	}

	target := filepath.Join(dir.Path, name)
	if !n.Facts.IsRemote && !peer.Facts.IsRemote {
		return finding.Fixf("Copy %s from %s.", name, peer.Title()).
			Run(finding.Sequence(prepare, finding.NewCommand("cp", "-a", "-T", replicaPath(source), target)))
	}

	var fix finding.Fix
	if !prepare.IsZero() {
		fix = fix.Thenf("On the host of %s, prepare for the copy of %s.", n.Title(), name).Run(prepare)
	}
	return fix.Thenf("Copy the directory %s of %s to %s on %s, and preserve its owner.",
		replicaPath(source), peer.Title(), target, n.Title())
}
