// This file is the part of checkLastReplicas that compares the replicas of a cluster without a quorum.

package partitions

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// longerPeer returns the node with the most up-to-date known replica, or nil if that is n itself.
func longerPeer(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) *check.Node {
	own, isKnown := basisOf(p).EndOf(n.NodeID, topic, partition)
	if !isKnown {
		own = replicadiff.ReplicaEnd{LeaderEpoch: -1}
	}
	best := basisOf(p).ComparePeers(n.NodeID, topic, partition).Best
	if best == nil || !best.IsAheadOf(own) {
		return nil
	}
	return p.PassedNode(best.Broker)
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

// leadsWithShorterReplica reports whether n is the leader of a partition of which another passed broker
// has more records.
func leadsWithShorterReplica(p *check.Pass, n *check.Node) bool {
	if len(p.Nodes) < 2 {
		return false
	}
	for topic, partition := range n.LocalPartitions(p.Metadata) {
		if partition.Leader != n.NodeID {
			continue // followers always lag under traffic
		}
		if _, isKnown := basisOf(p).EndOf(n.NodeID, topic, &partition); !isKnown {
			continue
		}
		if longerPeer(p, n, topic, &partition) != nil {
			return true
		}
	}
	return false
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
	mayStart := len(voters)
	for _, other := range p.Nodes {
		if other.IsBroker() && slices.Contains(voters, other.NodeID) {
			if risks := partitionsByRisk(p, other); len(risks[erasesOthers])+len(risks[behindStoppedPeer]) > 0 {
				mayStart--
			}
		}
	}
	return !majority.Reached(mayStart, len(voters))
}

// stoppedClusterFix returns the steps that keep the records of partitions while no quorum is running.
func stoppedClusterFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	// An election requires a quorum, and a combined node cannot vote without starting its broker.
	if !n.IsUnformatted && isNeededForQuorum(p, n) {
		const reason = "the quorum needs the vote of a node that has lost records"
		if fix := copyReplicasFix(p, n, names, reason); !fix.IsEmpty() {
			return keepRecordsFix(n, fix)
		}
	}

	return keepRecordsFix(n, startStoppedPeersFix(p, n, names))
}

// startStoppedPeersFix is [startPeersFix] for the named partitions while no quorum is running.
func startStoppedPeersFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	// preflight does not query the nodes whose disks it reads, so it would repeat this advice forever.
	peers := basisOf(p).PeersAtRisk(n.NodeID, isAmong(names))
	if len(peers) > 0 && len(p.Cluster.Nodes) > 1 && len(p.Cluster.Quorums) == 0 && n.Facts.HasConfigFile() {
		startPeers := finding.Fixf("Start %s.", text.Nodes("broker", peers)).Does(finding.Start(peers...))
		return startPeers.Then(advice.AskLeaderFix(p, n))
	}
	return withWayOut(p, n, startPeersFix(peers))
}
