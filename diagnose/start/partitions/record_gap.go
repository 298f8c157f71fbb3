package partitions

import (
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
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
func findRecordGap(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) recordGap {
	name := check.PartitionName(topic, partition)
	own, isPresent := n.FindReplica(name)
	if !isPresent {
		offsets := collectOffsets(p, n, checkpoint(n, name), name, topic, partition)
		return gapOfMissingReplica(p, n, name, partition, offsets)
	}

	// Looking up the other replicas is slow. They can reveal a gap only in a replica that ends
	// before a high watermark or has no segment.
	offsets := knownOffsets{own: own.Checkpoint, committed: own.HighWatermark}
	reachesAllWatermarks := own.EndOffset >= max(own.HighWatermark, highestWatermark(p, topic, partition.ID))
	if !reachesAllWatermarks || own.HasNoSegment {
		offsets = collectOffsets(p, n, own.Checkpoint, name, topic, partition)
	}
	return gapOfPresentReplica(n, own, topic, offsets)
}

// watermarkTable has the highest high watermark of any known replica, by topic ID and
// partition number.
type watermarkTable map[clusterid.ID][]int64

// highestWatermark returns the highest high watermark among the known replicas of a partition. If
// that was not determined, it returns [math.MaxInt64], so that the caller looks up the replicas.
func highestWatermark(p *check.Pass, topic *image.Topic, number int32) int64 {
	// With a single node, there are no other replicas, so the table would save no lookups.
	if len(p.Nodes) < 2 {
		return math.MaxInt64
	}
	table := check.Cached(p, func() watermarkTable { return collectWatermarks(p) })
	if watermarks := table[topic.ID]; number >= 0 && int(number) < len(watermarks) {
		return watermarks[number]
	}
	return math.MaxInt64
}

// collectWatermarks reads the replicas of all nodes once. The result omits the topics and
// partition numbers that do not fit p.Metadata.
func collectWatermarks(p *check.Pass) watermarkTable {
	table := watermarkTable{}
	for _, node := range p.Nodes {
		for _, dir := range node.Facts.Directories {
			if !dir.Contents.Known() {
				continue
			}
			for replica := range dir.Contents.Value.Replicas.All() {
				watermarks, exists := table[replica.TopicID]
				if !exists {
					if topic := p.Metadata.Topics.ByID(replica.TopicID); topic != nil {
						watermarks = make([]int64, topic.Len())
						table[replica.TopicID] = watermarks
					}
				}
				if number := replica.Partition; number >= 0 && int(number) < len(watermarks) {
					watermarks[number] = max(watermarks[number], replica.HighWatermark)
				}
			}
		}
	}
	return table
}

// knownOffsets are the offsets that the known brokers have recorded for one partition.
type knownOffsets struct {
	own       facts.Checkpoint // the checkpoint of the broker being checked
	committed int64            // the highest high watermark of any replica
	othersEnd int64            // the highest end offset among the other replicas
}

// collectOffsets returns the offsets of the partition with the given name, as seen from n, whose
// checkpoint is own.
func collectOffsets(
	p *check.Pass, n *check.Node, own facts.Checkpoint, name string, topic *image.Topic, partition *image.Partition,
) knownOffsets {
	offsets := knownOffsets{own: own, committed: own.HighWatermark}
	for _, other := range p.Nodes {
		if other == n || !slices.Contains(partition.Replicas, other.NodeID) {
			continue
		}
		if r, isPresent := other.FindReplica(name); isPresent && r.TopicID == topic.ID {
			offsets.committed = max(offsets.committed, r.HighWatermark)
			offsets.othersEnd = max(offsets.othersEnd, r.EndOffset)
		}
	}
	return offsets
}

// gapOfMissingReplica is findRecordGap for a partition that has no directory on the broker.
func gapOfMissingReplica(
	p *check.Pass, n *check.Node, name string, partition *image.Partition, offsets knownOffsets,
) recordGap {
	hadRecords := offsets.committed > 0 || offsets.own.RecoveryPoint > 0

	switch {
	case len(n.Offline) > 0:
		return noGap // a broker with a failed disk does not recreate missing replicas
	case lostDirectoryOf(n, partition, p.Metadata):
		return diskLost
	case isDeleting(n, name):
		return noGap // the metadata or the checkpoints are older than the deletion
	case hadRecords:
		return recordsLost
	case p.MetadataSource == check.FromLiveCluster:
		return recordsLost // the other replicas may have records, and their disks are not known
	case !p.IsPartial && len(partition.Replicas) == 1:
		return recordsLost // no other broker could show that the partition had records
	default:
		return noGap // the broker stopped before it had created the replica
	}
}

// gapOfPresentReplica is findRecordGap for a partition that has a directory on the broker.
func gapOfPresentReplica(n *check.Node, own check.StoredReplica, topic *image.Topic, offsets knownOffsets) recordGap {
	if n.IsOffline(own.Dir.Path) {
		return noGap // a broker does not serve the replicas on a failed disk
	}
	if own.TopicID != topic.ID {
		if own.HasRecords {
			return noGap // replicas.StrayReplicasCheck covers this replica
		}
		if own.TopicID != clusterid.Zero {
			return noGap // the checkpoints are those of an earlier topic with the same name
		}
	}

	// The records before the recovery point were on disk, and a clean shutdown flushes the
	// rest. If any of these are missing, a power failure is not the cause.
	flushed := offsets.own.RecoveryPoint
	if own.Dir.CleanShutdown {
		flushed = max(flushed, offsets.own.HighWatermark)
	}

	// Other replicas still have the committed records up to this offset.
	committedOnOthers := min(offsets.committed, offsets.othersEnd)

	switch {
	case own.EndOffset < max(flushed, committedOnOthers):
		return recordsLost
	case own.HasNoSegment && offsets.committed > 0:
		return recordsLost // a power failure can empty a segment, but does not remove it
	case own.EndOffset < offsets.committed:
		return tailNotFlushed
	default:
		return noGap
	}
}

// checkpoint returns the offsets that the broker last recorded for a partition.
func checkpoint(n *check.Node, partition string) facts.Checkpoint {
	// Another directory can have outdated offsets from before the replica was moved.
	if r, ok := n.FindReplica(partition); ok {
		return r.Checkpoint
	}
	for _, dir := range n.LoadedDirectories() {
		if checkpoint, ok := dir.Contents.Value.UnmatchedCheckpoints[partition]; ok {
			return checkpoint
		}
	}
	return facts.Checkpoint{}
}

// isDeleting reports whether the broker has scheduled its replica of a partition for deletion.
func isDeleting(n *check.Node, partition string) bool {
	for _, dir := range n.LoadedDirectories() {
		for _, r := range dir.Contents.Value.Inactive {
			if r.Partition == partition && r.Suffix == "delete" {
				return true
			}
		}
	}
	return false
}

// lostDirectoryOf reports whether the log directory that held the broker's replica of a
// partition is no longer configured, or has been replaced by an empty one.
func lostDirectoryOf(n *check.Node, partition *image.Partition, metadata *image.Image) bool {
	// Directories has the directory ID of each replica, in the order of Replicas.
	index := slices.Index(partition.Replicas, n.NodeID)
	if index >= 0 && index < len(partition.Directories) {
		id := partition.Directories[index]
		if id == clusterid.Lost {
			return true
		}
		if !id.ReservedDirectory() {
			// A new directory inherits the ID of an absent one even if it has only some of its replicas.
			return !infer.IsDirectoryPresent(n, id) || n.Facts.DirectoryWithID(id).WillBeFormatted
		}
	}

	// The metadata does not say which directory held the replica, so any lost directory counts.
	if registration := metadata.Brokers[n.NodeID]; registration != nil && len(registration.Directories) > 0 {
		return !infer.HasDirectories(n, registration.Directories)
	}
	return slices.ContainsFunc(n.DataDirectories(), func(dir *facts.Directory) bool { return !dir.UsedByBroker })
}
