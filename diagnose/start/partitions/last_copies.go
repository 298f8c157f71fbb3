// This file finds the replicas that still have the records which an unclean election has given up.

package partitions

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A lastCopy is a replica that may have records which the new leader lacks, because it has not been in
// the ISR since the election.
type lastCopy struct {
	broker    int32
	partition string

	// truncatedBy is the action that makes the replica follow the leader. It is empty if the broker
	// serves the replica, and so needs no action.
	truncatedBy finding.Verb

	// If the replica was compared with the leader, only the replica has the offsets from first to last.
	isCompared  bool
	first, last int64
}

// findLastCopies returns the replicas of the brokers that have been absent since an election, unless the
// leader is known to have all of their records. partition is the name of the election's partition.
func findLastCopies(p *check.Pass, state *image.Image, election timeline.UncleanElection, partition string) []lastCopy {
	var copies []lastCopy
	for _, broker := range election.Absent {
		if n := p.PassedNode(broker); n != nil && hasNoRecordsOf(n, state.Brokers[broker], partition) {
			continue
		}

		found := lastCopy{broker: broker, partition: partition}
		if replica, end, isRead := p.ReplicaOnDisk(broker, partition, election.TopicID); isRead {
			found.first, found.isCompared = firstOffsetToDelete(p, election, partition, replica, end)
			found.first = max(found.first, replica.FirstSegmentOffset)
			found.last = end.EndOffset - 1
		}
		if !found.isCompared || found.first <= found.last {
			copies = append(copies, found)
		}
	}
	return copies
}

// hasNoRecordsOf reports whether all disks with which a stopped broker will start were read, and none has a
// record of a partition. registration may be nil.
func hasNoRecordsOf(n *check.Node, registration *image.Broker, partition string) bool {
	if n.Facts.MayBeServing() {
		return false // the replica may be on a disk that has failed
	}
	if replica, exists := n.FindReplica(partition); exists {
		// A directory without a segment may be part of a copy that was made without topic data.
		_, isRead := replicadiff.EndOnDisk(n.NodeID, replica.Dir, &replica.Replica)
		return isRead && !replica.HasRecords && !replica.HasNoSegment
	}

	dirs := n.DataDirectories()
	if n.Facts.MayHaveOtherDirectories && !areAllDirectories(dirs, registration) {
		return false // the replica may be in a directory that was not passed
	}
	isUnread := func(dir *facts.Directory) bool {
		// An unformatted directory may be the mount point of the disk with the replica.
		return !dir.Contents.Known() || dir.NeedsFormatting() || n.IsOffline(dir.Path)
	}
	return len(dirs) > 0 && !slices.ContainsFunc(dirs, isUnread)
}

// areAllDirectories reports whether dirs has each registered directory of a broker, or a new one in its place.
// Before metadata.version 3.7, a registration does not show how many directories there are.
func areAllDirectories(dirs []*facts.Directory, registration *image.Broker) bool {
	if registration == nil || len(registration.Directories) == 0 {
		return false
	}
	isOnlyForMetadata := func(dir *facts.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		return dir.HasMetadataLog && (id == nil || !slices.Contains(registration.Directories, *id))
	}
	return len(sliceutil.Reject(dirs, isOnlyForMetadata)) >= len(registration.Directories)
}

// firstOffsetToDelete returns the offset to which a replica that ends at end will truncate its log.
func firstOffsetToDelete(
	p *check.Pass, election timeline.UncleanElection, partition string,
	replica facts.Replica, end replicadiff.ReplicaEnd,
) (offset int64, isKnown bool) {
	if answer, isAnswered := p.PassedNode(end.Broker).Facts.EpochEnds.Value[partition]; isAnswered {
		// If the leader lacks the replica's last epoch, it has answered for an earlier one.
		for _, start := range replica.Epochs {
			if start.Epoch > answer.Epoch {
				return min(start.Offset, answer.Offset), true
			}
		}
		return answer.Offset, true
	}

	leader, leaderEnd, isRead := p.ReplicaOnDisk(election.Leader, partition, election.TopicID)
	if !isRead || leader.LatestEpoch < election.LeaderEpoch {
		return 0, false // an older copy of the leader's disk does not show where the new epoch begins
	}
	own := metalog.OffsetAndEpoch{Offset: end.EndOffset, Epoch: end.LeaderEpoch}
	if offset, isExact := metalog.EndOfCommonEpochs(replica.Epochs, own, leader.Epochs, leaderEnd.EndOffset); isExact {
		return offset, true
	}

	// A leader that was empty has no earlier epoch.
	return 0, len(leader.Epochs) > 0 && leader.Epochs[0].Offset == 0
}

// truncatingAction returns [lastCopy.truncatedBy]. broker is nil if it is not registered.
func truncatingAction(p *check.Pass, broker *image.Broker, partition *image.Partition) finding.Verb {
	if broker == nil || broker.Fenced {
		return finding.VerbStart
	}
	if n := p.LocalNode(broker.ID); n != nil && !n.Facts.MayBeServing() {
		return finding.VerbStart // the controllers have not fenced the broker yet
	}
	if !broker.HasOnlineReplica(partition) {
		return finding.VerbRestart // a broker uses a repaired disk only after a restart
	}
	return ""
}
