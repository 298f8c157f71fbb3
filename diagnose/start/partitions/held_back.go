// This file is the way out for brokers that each lack records of the other. Neither may start first, and
// an election needs a running replica.

package partitions

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// withWayOut extends steps that begin with the start of other brokers. Without their disks, nothing shows
// whether they are in turn waiting for n.
func withWayOut(p *check.Pass, n *check.Node, steps finding.Fix) finding.Fix {
	all := steps.Steps()
	if len(all) == 0 || all[0].Action.Verb != finding.VerbStart {
		return steps
	}
	if !slices.ContainsFunc(all[0].Action.NodeIDs, func(id int32) bool { return mayWaitFor(p, id, n) }) {
		return steps
	}
	return steps.Thenf("If another broker must in turn wait for %s, pass the configuration files of both to "+
		"'kraftctl doctor', as ssh://HOST/PATH for another machine.", n.Title())
}

// mayWaitFor reports whether a broker that was not passed is stopped, and could lead a partition of n.
func mayWaitFor(p *check.Pass, id int32, n *check.Node) bool {
	if p.IsPassed(id) || n.ReplicaCount() == 0 {
		return false
	}
	if p.MetadataSource == check.FromLiveCluster {
		broker := p.Metadata.Brokers[id]
		if broker != nil && !broker.Fenced && !slices.Contains(p.Cluster.SilentBrokers, id) {
			return false // it is running
		}
	} else if !n.IsController() {
		return false // the quorum can return without n, and the steps are then planned anew
	}

	for _, partition := range n.LocalPartitions(p.Metadata) {
		if partition.IsCandidate(id) {
			return true
		}
	}
	return false
}

// copyFromHeldBackFix returns the steps that copy the named partitions to n, as far as their most up-to-date
// replicas are on brokers that must not start either. It is empty while another start could help.
func copyFromHeldBackFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	if len(p.Nodes) < 2 || p.MetadataSource != check.FromLiveCluster {
		return finding.Fix{}
	}
	if n.IsUnformatted {
		return finding.Fix{} // n has no records that could hold back another broker
	}

	var toCopy []string
	var unknown []int32
	for _, name := range names {
		topic, partition := lookUpPartition(p, name)
		if best := longerPeer(p, n, topic, partition); best == nil || !isHeldBack(p, best.NodeID) {
			continue
		}
		toCopy = append(toCopy, name)

		peers := basisOf(p).ComparePeers(n.NodeID, topic, partition)
		for _, id := range peers.Unknown {
			if !p.IsPassed(id) && !slices.Contains(unknown, id) {
				unknown = append(unknown, id)
			}
		}
	}

	copies := copyReplicasFix(p, n, toCopy, "each broker lacks records that another has")
	if len(unknown) == 0 || copies.IsEmpty() {
		return copies
	}
	slices.Sort(unknown)
	return finding.Fixf("If %s can be started, do that first and run this command again. A stopped replica may "+
		"have more records.", text.Nodes("broker", unknown)).Then(copies)
}

// arePeersHeldBack reports whether none of the other replicas of the named partitions may start.
func arePeersHeldBack(p *check.Pass, n *check.Node, names []string) bool {
	for _, id := range basisOf(p).PeersAtRisk(n.NodeID, isAmong(names)) {
		if !isHeldBack(p, id) {
			return false
		}
	}
	return true
}

// isHeldBack reports whether a broker is among the stopped nodes, and must wait for another replica.
func isHeldBack(p *check.Pass, id int32) bool {
	type heldBack map[int32]bool
	return check.Cached(p, func() heldBack {
		brokers := heldBack{}
		for _, n := range p.Nodes {
			brokers[n.NodeID] = len(p.Nodes) > 1 && n.IsBroker() && mustAwaitPeer(p, n)
		}
		return brokers
	})[id]
}

func mustAwaitPeer(p *check.Pass, n *check.Node) bool {
	if n.Facts.MayBeServing() {
		return false
	}
	risks := partitionsByRisk(p, n)
	for _, risk := range []leadershipRisk{erasesOthers, notFencedYet, behindPeer} {
		if len(risks[risk]) > 0 {
			return true
		}
	}
	restored, _ := restoredDirectories(n)
	return len(partitionsLedFrom(p, n, restored)) > 0
}
