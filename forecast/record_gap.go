package forecast

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// recordGap describes whether a broker lacks committed records of a partition, and why.
type recordGap int

const (
	noGap          recordGap = iota
	tailNotFlushed           // a power failure lost records that had not been flushed
	recordsLost              // records that were on the broker's disk are gone
	diskLost                 // the log directory that held the replica is gone or was replaced
)

// findRecordGap compares a broker's replica of a partition with the offsets that this
// broker and the other known brokers have recorded.
func (p *pass) findRecordGap(n *node, topic *image.Topic, partition *image.Partition) recordGap {
	name := partitionName(topic, partition)
	own, isPresent := n.replicas()[name]

	// A broker does not serve the replicas on a failed disk. While it has such a disk, it also
	// does not recreate the replicas that it cannot find.
	if isPresent && n.isOffline(own.dir.Path) || !isPresent && len(n.offline) > 0 {
		return noGap
	}
	if isPresent && own.TopicID != topic.ID && own.HasRecords {
		return noGap // checkStrayReplicas covers this replica
	}

	checkpoint := n.checkpoint(name)
	committed := checkpoint.HighWatermark
	var longest int64 // the highest end offset among the other replicas
	for _, other := range p.nodes {
		theirs, ok := other.replicas()[name]
		if ok && other != n && theirs.TopicID == topic.ID && slices.Contains(partition.Replicas, other.NodeID) {
			committed = max(committed, other.checkpoint(name).HighWatermark)
			longest = max(longest, theirs.EndOffset)
		}
	}

	if !isPresent {
		switch {
		case n.lostDirectoryOf(partition, p.metadata):
			return diskLost
		case n.isDeleting(name):
			return noGap // the metadata or the checkpoints are older than the deletion
		case committed > 0, checkpoint.RecoveryPoint > 0, p.metadataSource == fromLiveCluster:
			return recordsLost
		case !p.isPartial && len(partition.Replicas) == 1:
			return recordsLost // no other broker could show that the partition had records
		default:
			return noGap // the broker stopped before it had created the replica
		}
	}

	// The checkpoints are those of an earlier topic with the same name.
	if own.TopicID != topic.ID && own.TopicID != clusterid.Zero {
		return noGap
	}

	flushed := checkpoint.RecoveryPoint
	if own.dir.CleanShutdown {
		flushed = max(flushed, checkpoint.HighWatermark)
	}
	switch {
	case own.EndOffset < flushed, own.EndOffset < min(committed, longest):
		return recordsLost
	case own.HasNoSegment && committed > 0:
		return recordsLost // a power failure can empty a segment, but does not remove it
	case own.EndOffset < committed:
		return tailNotFlushed
	default:
		return noGap
	}
}

// checkpoint returns the offsets that the broker last recorded for a partition.
func (n *node) checkpoint(partition string) collect.Checkpoint {
	// Another directory can have outdated offsets from before the replica was moved.
	if r, ok := n.replicas()[partition]; ok {
		return r.dir.Contents.Value.Checkpoints[partition]
	}
	for _, dir := range n.loadedDirectories() {
		if checkpoint, ok := dir.Contents.Value.Checkpoints[partition]; ok {
			return checkpoint
		}
	}
	return collect.Checkpoint{}
}

// isDeleting reports whether the broker has scheduled its replica of a partition for deletion.
func (n *node) isDeleting(partition string) bool {
	return slices.ContainsFunc(n.loadedDirectories(), func(dir *collect.Directory) bool {
		return slices.ContainsFunc(dir.Contents.Value.Inactive, func(r collect.InactiveReplica) bool {
			return r.Partition == partition && r.Suffix == "delete"
		})
	})
}

// lostDirectoryID marks a replica whose log directory has failed (DirectoryId.LOST).
var lostDirectoryID = clusterid.ID{15: 2}

// lostDirectoryOf reports whether the log directory that held the broker's replica of a
// partition is no longer configured, or has been replaced by an empty one.
func (n *node) lostDirectoryOf(partition *image.Partition, metadata *image.Image) bool {
	if index := slices.Index(partition.Replicas, n.NodeID); index >= 0 && index < len(partition.Directories) {
		id := partition.Directories[index]
		if id == lostDirectoryID {
			return true
		}
		if !id.ReservedDirectory() {
			dir := n.directoryWithID(id)
			return dir == nil || !dir.UsedByBroker
		}
	}

	// The replica has not been assigned to a directory.
	if registration := metadata.Brokers[n.NodeID]; registration != nil && len(registration.Directories) > 0 {
		return !n.hasDirectories(registration.Directories)
	}
	return slices.ContainsFunc(n.dataDirectories(), func(dir *collect.Directory) bool { return !dir.UsedByBroker })
}

// hasDirectories reports whether the broker still has the log directories with the given IDs.
func (n *node) hasDirectories(ids []clusterid.ID) bool {
	missing := 0
	for _, id := range ids {
		if dir := n.directoryWithID(id); dir == nil || !dir.UsedByBroker {
			missing++
		}
	}

	// A directory whose meta.properties has lost its directory.id can be any of them.
	for _, dir := range n.dataDirectories() {
		if dir.UsedByBroker && dir.Meta.Value.DirectoryID == nil {
			missing--
		}
	}
	return missing <= 0
}
