package check

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// replicaEnd implements [replicadiff.Cluster.EndOf]. A broker's answer takes precedence over its files,
// which may be an older copy.
func (p *Pass) replicaEnd(broker int32, topic *image.Topic, partition *image.Partition) (replicadiff.ReplicaEnd, bool) {
	name := PartitionName(topic, partition)
	if end, isReported := p.Cluster.ReplicaEnds[broker][name]; isReported && p.Cluster.LiveMetadata.Known() {
		return replicadiff.ReplicaEnd{Broker: broker, LeaderEpoch: end.Epoch, EndOffset: end.Offset}, true
	}

	for _, n := range p.AllNodes {
		if n.NodeID != broker {
			continue
		}
		replica, isPresent := n.FindReplica(name)
		if !isPresent && p.lacksRunningLeader(partition) {
			replica, isPresent = n.FindRunningReplica(name)
		}

		// A directory without a segment may be part of a copy that was made without topic data.
		if isPresent && replica.TopicID == topic.ID && !replica.HasNoSegment {
			return replicadiff.EndOnDisk(broker, replica.Dir, &replica.Replica)
		}
	}
	return replicadiff.ReplicaEnd{}, false
}

// ReplicaOnDisk returns a broker's replica of a partition and its end, and false if they are unknown.
func (p *Pass) ReplicaOnDisk(
	broker int32, partition string, topicID clusterid.ID,
) (facts.Replica, replicadiff.ReplicaEnd, bool) {
	node := p.PassedNode(broker)
	if node == nil {
		return facts.Replica{}, replicadiff.ReplicaEnd{}, false
	}
	stored, exists := node.FindReplica(partition)
	if !exists {
		// The records that a running broker appends do not move the start of an epoch.
		stored, exists = node.FindRunningReplica(partition)
	}
	if !exists || stored.TopicID != topicID {
		return facts.Replica{}, replicadiff.ReplicaEnd{}, false
	}
	end, isKnown := replicadiff.EndOnDisk(broker, stored.Dir, &stored.Replica)
	return stored.Replica, end, isKnown
}

// lacksRunningLeader reports whether no replica of a partition can be growing.
func (p *Pass) lacksRunningLeader(partition *image.Partition) bool {
	if partition.Offline() {
		return true
	}
	// A stopped broker remains the leader until the controller fences it.
	leader := p.PassedNode(partition.Leader)
	return leader != nil && !leader.Facts.MayBeServing()
}

// FindRunningReplica is like [Node.FindReplica] for the directories that were read while Kafka used
// them. The end of the log is reliable only for a partition without a running leader.
func (n *Node) FindRunningReplica(name string) (StoredReplica, bool) {
	if n.runningIndex == nil {
		n.runningIndex = facts.NewReplicaIndex(n.Facts.RunningDirectories)
	}
	var found StoredReplica
	found.Dir = n.runningIndex.Find(name, &found.Replica)
	return found, found.Dir != nil
}
