package check

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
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
		if !isPresent && partition.Offline() {
			replica, isPresent = n.FindRunningReplica(name)
		}

		// A directory without a segment may be part of a copy that was made without topic data.
		if isPresent && replica.TopicID == topic.ID && !replica.HasNoSegment {
			return replicadiff.EndOnDisk(broker, replica.Dir, &replica.Replica)
		}
	}
	return replicadiff.ReplicaEnd{}, false
}

// FindRunningReplica is like [Node.FindReplica] for the directories that were read while Kafka used
// them. The end of the log is reliable only for a partition without a leader.
func (n *Node) FindRunningReplica(name string) (StoredReplica, bool) {
	if n.runningIndex == nil {
		n.runningIndex = facts.NewReplicaIndex(n.Facts.RunningDirectories)
	}
	var found StoredReplica
	found.Dir = n.runningIndex.Find(name, &found.Replica)
	return found, found.Dir != nil
}
