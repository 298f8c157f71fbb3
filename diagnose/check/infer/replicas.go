// This file examines the replicas on a disk.

package infer

import (
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// ReplicasIn yields the replicas in those of dirs whose contents are known.
func ReplicasIn(dirs []*facts.Directory) iter.Seq[check.StoredReplica] {
	return func(yield func(check.StoredReplica) bool) {
		for _, dir := range dirs {
			if !dir.Contents.Known() {
				continue
			}
			for r := range dir.Contents.Value.Replicas.All() {
				if !yield(check.StoredReplica{Replica: r, Dir: dir}) {
					return
				}
			}
		}
	}
}

// UnassignedReplicas returns the sorted paths of the replicas that would become stray with the given
// metadata, so that ensure would refuse the node a second time.
func UnassignedReplicas(n *check.Node, state *image.Image) []string {
	var paths []string
	for r := range ReplicasIn(n.Facts.Directories) {
		if r.TopicID != clusterid.Zero && !copies.IsAssigned(state, r.TopicID, r.Partition, n.NodeID) {
			paths = append(paths, r.Path())
		}
	}
	slices.Sort(paths)
	return paths
}

// ReplicasWithoutTopicID returns the node's replicas that lack a topic ID, if any of them has records.
func ReplicasWithoutTopicID(n *check.Node) []check.StoredReplica {
	var replicas []check.StoredReplica
	for r := range ReplicasIn(n.LoadedDirectories()) {
		if r.TopicID == clusterid.Zero {
			replicas = append(replicas, r)
		}
	}
	if !slices.ContainsFunc(replicas, func(r check.StoredReplica) bool { return r.HasRecords }) {
		return nil
	}
	return replicas
}

// TopicIDFor returns the ID of the topic after which a replica is named, and what is known about that ID.
func TopicIDFor(p *check.Pass, n *check.Node, r check.StoredReplica) (clusterid.ID, risky.Observed) {
	// A topic that is deleted and created again gets a new ID. The old ID would make Kafka mark
	// a replica of the new topic as stray, and the new ID would revive the deleted records.
	id := TopicIDIn(p.BestMetadata(), r.Topic)
	ownID := clusterid.Zero
	if n.HasMetadataRecords() {
		ownID = TopicIDIn(n.Log.State.Image, r.Topic)
	}

	isCurrent := p.Metadata != nil && p.MetadataSource != check.FromOwnCopy
	isKnown := id != clusterid.Zero && (isCurrent || (IsOwnLogFlushed(n, r.Dir) && ownID != clusterid.Zero))
	return id, risky.Observed{
		risky.TopicIDIsKnown:       isKnown,
		risky.TopicWasNotRecreated: ownID == clusterid.Zero || ownID == id,
	}
}

// IsOwnLogFlushed reports whether a node's metadata log is at least as new as the replicas in dir.
// A broker does not flush that log, but a voter flushes each record before the broker applies it.
func IsOwnLogFlushed(n *check.Node, dir *facts.Directory) bool {
	return dir.CleanShutdown || (n.IsController() && slices.Contains(n.EffectiveVoterIDs(), n.NodeID))
}

// TopicIDIn returns the ID of a topic, or the zero ID if metadata is nil or lacks the topic.
func TopicIDIn(metadata *image.Image, name string) clusterid.ID {
	if metadata == nil {
		return clusterid.Zero
	}
	if topic := metadata.Topics.ByName(name); topic != nil {
		return topic.ID
	}
	return clusterid.Zero
}

// hasEveryEligibleReplica reports whether a broker's own metadata log proves that it has a replica
// of every partition that it could lead. A stopped broker cannot join an ISR.
func hasEveryEligibleReplica(n *check.Node) bool {
	if !slices.ContainsFunc(n.DataDirectories(), func(dir *facts.Directory) bool { return dir.CleanShutdown }) {
		return false // the log may lack its latest records
	}
	for topic, partition := range n.LocalPartitions(n.Log.State.Image) {
		isEligible := partition.IsCandidate(n.NodeID)
		if _, isPresent := n.FindReplica(check.PartitionName(topic, &partition)); isEligible && !isPresent {
			return false
		}
	}
	return true
}

// HasRunningCandidate reports whether a broker other than n is running and can become leader of a
// partition without losing records.
func HasRunningCandidate(p *check.Pass, n *check.Node, partition *image.Partition) bool {
	if p.MetadataSource != check.FromLiveCluster {
		return false
	}
	for _, id := range partition.Candidates() {
		isStarting := slices.ContainsFunc(p.Nodes, func(other *check.Node) bool { return other.NodeID == id })
		if id == n.NodeID || isStarting {
			continue
		}
		if !slices.Contains(partition.InSync(), id) && StaysEligible(n, partition) {
			continue // Kafka elects the last known leader only once the ELR is empty
		}
		if slices.Contains(p.Cluster.SilentBrokers, id) {
			continue // a broker that has crashed stays unfenced until its session expires
		}
		if broker := p.Metadata.Brokers[id]; broker != nil && !broker.Fenced {
			return true
		}
	}
	return false
}

// StaysEligible reports whether n is an eligible leader replica (ELR) of a partition, and remains one when
// it registers. A broker leaves the ELR unless all of its log directories show a clean shutdown (KIP-966).
func StaysEligible(n *check.Node, partition *image.Partition) bool {
	isUnclean := slices.ContainsFunc(n.DataDirectories(), func(d *facts.Directory) bool { return !d.CleanShutdown })
	return !isUnclean && slices.Contains(partition.ELR, n.NodeID)
}
