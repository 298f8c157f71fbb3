// This file looks up a node's replicas, on its disks and in the metadata.

package check

import (
	"iter"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// StoredReplica is a replica together with its log directory.
type StoredReplica struct {
	facts.Replica
	Dir *facts.Directory
}

// Path returns the path of the replica's directory.
func (r StoredReplica) Path() string {
	return filepath.Join(r.Dir.Path, r.Name)
}

// FindReplica returns the node's replica with a name such as "orders-0", and whether there is one.
// If several log directories have the replica, it returns that of the last one.
func (n *Node) FindReplica(name string) (StoredReplica, bool) {
	var found StoredReplica
	found.Dir = n.indexOfReplicas().Find(name, &found.Replica)
	return found, found.Dir != nil
}

// indexOfReplicas returns the index of the replicas in all of the node's log directories.
func (n *Node) indexOfReplicas() *facts.ReplicaIndex {
	if n.replicaIndex == nil {
		n.replicaIndex = facts.NewReplicaIndex(n.Facts.Directories)
	}
	return n.replicaIndex
}

// MayHaveDuplicateReplicas is false if no partition has two directories on the node.
func (n *Node) MayHaveDuplicateReplicas() bool {
	hasNonstandardName := func(dir *facts.Directory) bool {
		return dir.Contents.Known() && dir.Contents.Value.Summary().HasNonstandardName
	}
	return len(n.indexOfReplicas().Duplicates()) > 0 || slices.ContainsFunc(n.Facts.Directories, hasNonstandardName)
}

// ReplicaCount returns the number of replicas in all of the node's log directories.
func (n *Node) ReplicaCount() int {
	count := 0
	for _, dir := range n.Facts.Directories {
		if dir.Contents.Known() {
			count += dir.Contents.Value.Replicas.Len()
		}
	}
	return count
}

// MarkReplicasReported records that a finding already describes the node's replicas of some
// partitions, so that a later check does not list them as harmless.
func (n *Node) MarkReplicasReported(partitions ...string) {
	if n.reportedReplicas == nil {
		n.reportedReplicas = map[string]bool{}
	}
	for _, partition := range partitions {
		n.reportedReplicas[partition] = true
	}
}

// IsReplicaReported reports whether [Node.MarkReplicasReported] was called for a partition.
func (n *Node) IsReplicaReported(partition string) bool {
	return n.reportedReplicas[partition]
}

// DisklessTopics returns the sorted names of the topics in metadata for which the node needs no
// directory. The absence or the content of such a directory proves nothing.
func (n *Node) DisklessTopics(metadata *image.Image) []string {
	return metadata.DisklessTopics(n.ExplicitValue)
}

// SkipDisklessTopics lists the topics that a check of the replicas of n leaves out.
func (p *Pass) SkipDisklessTopics(n *Node) {
	if topics := n.DisklessTopics(p.Metadata); len(topics) > 0 {
		p.Skip("the records of diskless topics ("+text.JoinFirstTen(topics)+")",
			"Inkless keeps them in object storage, which kraftctl does not support")
	}
}

// LocalPartitions is like [image.Topics.WithPlacement] for the partitions that metadata assigns to
// the node, and whose records belong on its disks.
func (n *Node) LocalPartitions(metadata *image.Image) iter.Seq2[*image.Topic, image.Partition] {
	diskless := n.DisklessTopics(metadata)
	isOnNode := func(placement *image.Partition) bool { return slices.Contains(placement.Replicas, n.NodeID) }
	return func(yield func(*image.Topic, image.Partition) bool) {
		for topic, partition := range metadata.Topics.WithPlacement(isOnNode) {
			if _, isDiskless := slices.BinarySearch(diskless, topic.Name); !isDiskless && !yield(topic, partition) {
				return
			}
		}
	}
}

// PartitionName returns the name of a partition in the form TOPIC-PARTITION.
func PartitionName(topic *image.Topic, partition *image.Partition) string {
	return metadata.PartitionName(topic.Name, partition.ID)
}
