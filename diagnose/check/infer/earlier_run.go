// This file decides whether a node or its cluster has run before. A node that [WasEverStarted] may
// never have found a leader, whereas [EvidenceOfHavingJoined] shows that it did.

package infer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// WasEverStarted reports whether one of a node's directories shows an earlier start of Kafka.
func WasEverStarted(n *facts.Node) bool {
	return n.HasMetadataRecords() || slices.ContainsFunc(n.Directories, func(dir *facts.Directory) bool {
		return dir.UsedByBroker || dir.LockedSinceFormatting
	})
}

// EvidenceOfExistingCluster returns a clause that shows that the cluster has run, or "".
func EvidenceOfExistingCluster(p *check.Pass) string {
	for _, n := range p.AllNodes {
		if n.HasMetadataRecords() {
			return n.Title() + " has metadata records from an earlier run"
		}
		if evidence := EvidenceOfHavingJoined(n); evidence != "" && !HasZooKeeperDisk(n) {
			return evidence + " (" + n.Title() + ")"
		}
	}
	return ""
}

// EvidenceOfHavingJoined returns a clause that shows that a node with an empty metadata log has run
// before, or "".
func EvidenceOfHavingJoined(n *check.Node) string {
	// A broker creates its checkpoint files before the first election, but no replicas.
	replicas := ""
	if count := n.ReplicaCount(); count > 0 {
		replicas = "the node has " + text.Count(count, "replica") + " from an earlier run"
	}
	return cmp.Or(EvidenceOfEarlierLeader(n), replicas, EvidenceOfRemovedLog(n))
}

// EvidenceOfEarlierLeader returns a clause that shows that the quorum had a leader although the
// node's metadata log is empty, or "" if the files of the log do not show that. The epoch alone
// proves nothing, because candidates raise it before the first election.
func EvidenceOfEarlierLeader(n *check.Node) string {
	if state := n.Log.QuorumState; RemembersLeader(state) {
		return fmt.Sprintf("the quorum-state file shows that the cluster already had a leader in epoch %d",
			state.LeaderEpoch)
	}
	return n.Log.EarlierRecords
}

// EvidenceOfRemovedLog returns a clause that shows that the directory of the metadata log was
// removed after Kafka had run, or "". Kafka creates that directory before any other file.
func EvidenceOfRemovedLog(n *check.Node) string {
	// An empty disk never had the directory; see storage.mayHaveLostDisk.
	metadataDir := n.MetadataDirectory()
	if metadataDir.HasMetadataLog || metadataDir.WillBeFormatted {
		return ""
	}
	for _, dir := range n.Facts.Directories {
		if dir.LockedSinceFormatting || dir.UsedByBroker {
			return "Kafka has run on " + dir.Path + " before, but " + metalog.PartitionDir + " is missing"
		}
	}
	return ""
}

// RemembersLeader reports whether a quorum-state file names a leader. state is nil if the
// node has no such file.
func RemembersLeader(state *metalog.Quorum) bool {
	return state != nil && state.LeaderID >= 0
}

// ClusterMayBeNew reports whether the node's metadata log has only what formatting writes, and no node
// shows an earlier run. A recovery would then have nothing to recover from.
func ClusterMayBeNew(p *check.Pass, n *check.Node) bool {
	return !n.Facts.MayHaveOtherDirectories && n.Log.Loss == nil && EvidenceOfExistingCluster(p) == ""
}

// HasZooKeeperDisk reports whether the node's files may come from a run without any metadata log.
func HasZooKeeperDisk(n *check.Node) bool {
	return slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Meta.Value.IsFromZooKeeper && !dir.NeedsFormatting() // a blank file counts as version 0
	})
}

// ShowsMigration reports whether KRaft metadata has the topics of a node. The recorded migration
// state cannot answer that, because Kafka 4 omits it from snapshots.
func ShowsMigration(p *check.Pass, n *check.Node) bool {
	if n.Log.State.Topics.Len() > 0 {
		return true
	}
	if p.Metadata == nil {
		return false
	}
	for r := range ReplicasIn(n.Facts.Directories) {
		if p.Metadata.Topics.ByID(r.TopicID) != nil {
			return true
		}
	}
	return false
}
