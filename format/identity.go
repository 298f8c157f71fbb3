package format

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/datadir"
)

// This file recovers the identity of a directory that has lost its meta.properties. The
// quorum identifies a voter by its directory ID, and brokers locate replicas by it, so the
// directory must get back the ID that is recorded in the metadata log. That log does not
// show whose it is, so nothing here vouches for the log itself; see [Ensure].

// checkNoMetadataRecords returns a conflict if dir, which has no meta.properties, may have
// metadata records.
func (r *Request) checkNoMetadataRecords(dir string) error {
	if !hasMetadataLog(r.Node.Disk, dir) {
		return nil
	}

	const hint = "the log does not record its cluster or node, so check that the correct disk is mounted; " +
		"then " + repairHint
	local, err := loadLocalMetadata(r.Node.Disk, dir, skipPartitions)
	switch {
	case err != nil:
		return conflictErrorf(hint, "log directory %s has an unreadable metadata log and no meta.properties: %s",
			dir, err)
	case local.hasRecords:
		return conflictErrorf(hint, "log directory %s has metadata records but no meta.properties", dir)
	default:
		return nil
	}
}

// directoryIdentity is the former identity of a directory without meta.properties.
type directoryIdentity struct {
	hasData bool          // a node has used the directory for its metadata log or partitions
	id      *clusterid.ID // the former directory ID, or nil if the log does not record one
}

// recoverIdentity returns the former identity of dir. It returns a conflict if dir holds
// partitions that cannot be shown to belong to this node. usedIDs holds the IDs of the node's
// other directories, none of which can be the former ID of dir.
func (r *Request) recoverIdentity(dir string, usedIDs map[clusterid.ID]bool) (directoryIdentity, error) {
	if r.Exact {
		return directoryIdentity{}, nil // Kafka's tool does not recover identities.
	}

	// A missing directory has no partitions, and Apply reports any other error.
	partitions, _ := datadir.Partitions(fsx.Dir(r.Node.Disk, dir))
	metadataDir := r.Node.MetadataLogDir
	if len(partitions) == 0 && dir != metadataDir {
		return directoryIdentity{}, nil
	}

	// The replica assignments are needed only to look up the partitions in dir.
	scope := skipPartitions
	if len(partitions) > 0 {
		scope = allRecords
	}
	local, err := loadLocalMetadata(r.Node.Disk, metadataDir, scope)
	if err != nil {
		hint := fmt.Sprintf("run 'kraftctl inspect verify %s' to check the metadata log", text.ShellQuote(metadataDir))
		return directoryIdentity{}, conflictErrorf(hint,
			"log directory %s has no meta.properties, and the node's metadata log is unreadable: %s", dir, err)
	}

	if owner, found := local.findOtherOwner(r.Node.NodeID, partitions); found {
		return directoryIdentity{}, conflictErrorf("mount the disk of this node, or correct node.id",
			"log directory %s has no meta.properties, and its partitions are assigned to broker %d, not to node %d",
			dir, owner, r.Node.NodeID)
	}

	// The voter set records the ID of a voter's metadata log directory. Any other
	// directory can be identified only by the assignments of its partitions.
	voter := local.Voters[r.Node.NodeID]
	holdsMetadataLog := dir == metadataDir && local.hasRecords
	if holdsMetadataLog && voter != nil {
		if usedIDs[voter.Directory] {
			return directoryIdentity{}, conflictErrorf(
				"run 'kraftctl preflight' with the node's configuration file to see how to move the log back",
				"the metadata log was moved to %s, but the voter's directory ID %s belongs to another log directory",
				dir, voter.Directory)
		}
		return directoryIdentity{hasData: true, id: &voter.Directory}, nil
	}
	if len(partitions) == 0 {
		// This is the metadata log directory, but the voter set does not provide its ID.
		return directoryIdentity{hasData: local.hasRecords}, nil
	}

	// A single node cannot fetch the metadata again, and would mark the partitions as stray.
	if r.Node.IsOnlyController() && !local.hasRecords {
		return directoryIdentity{}, conflictErrorf(
			"run 'kraftctl preflight' with the node's configuration file to get the recovery command, or see "+
				"'kraftctl help lost-metadata-log'",
			"node %d has lost its metadata log, but log directory %s still contains partitions (such as %s)",
			r.Node.NodeID, dir, partitions[0].Name)
	}
	if !local.hasRecords {
		return directoryIdentity{}, conflictErrorf(repairHint,
			"log directory %s has partitions (such as %s) but no meta.properties, and node %d has no metadata "+
				"log that could identify them", dir, partitions[0].Name, r.Node.NodeID)
	}
	identity, err := local.identifyByPartitions(dir, r.Node.NodeID, partitions, usedIDs)
	identity.hasData = identity.hasData || holdsMetadataLog
	return identity, err
}

// identifyByPartitions derives the identity of dir from the replica assignments of the
// partitions that it contains, of which there must be at least one. It returns a conflict
// unless the assignments place those partitions on nodeID, in at most one absent directory.
func (m *localMetadata) identifyByPartitions(
	dir string, nodeID int32, partitions []datadir.Partition, usedIDs map[clusterid.ID]bool,
) (directoryIdentity, error) {
	assignedIDs := m.assignedDirectories(nodeID, partitions)
	if len(assignedIDs) == 0 {
		return directoryIdentity{}, conflictErrorf(misplacedReplicasHint,
			"log directory %s has no meta.properties and contains partitions (such as %s) that the metadata "+
				"log does not assign to node %d",
			dir, partitions[0].Name, nodeID)
	}

	// A reserved ID is a placeholder that does not identify a directory.
	realIDs := sliceutil.Reject(assignedIDs, clusterid.ID.ReservedDirectory)
	if len(realIDs) == 0 {
		return directoryIdentity{hasData: true}, nil
	}

	// Partitions of a directory that is still present were moved here. The broker reports their
	// new location when it starts (seen on 3.9.2 and 4.3.1).
	absentIDs := sliceutil.Reject(realIDs, func(id clusterid.ID) bool { return usedIDs[id] })
	if len(absentIDs) == 0 {
		return directoryIdentity{}, nil
	}

	id := absentIDs[0]
	for _, otherID := range absentIDs {
		if otherID != id {
			return directoryIdentity{}, conflictErrorf(misplacedReplicasHint,
				"log directory %s has no meta.properties and contains partitions from two log directories of "+
					"node %d (directory IDs %s and %s)",
				dir, nodeID, id, otherID)
		}
	}
	return directoryIdentity{hasData: true, id: &id}, nil
}

// assignedDirectories returns the directory ID of each replica that nodeID has among the
// given partitions, according to the metadata.
func (m *localMetadata) assignedDirectories(nodeID int32, partitions []datadir.Partition) []clusterid.ID {
	var ids []clusterid.ID
	for _, onDisk := range partitions {
		partition, exists := m.Topics.ByID(onDisk.TopicID).Partition(onDisk.Number)
		if !exists {
			continue
		}
		if i := slices.Index(partition.Replicas, nodeID); i >= 0 && i < len(partition.Directories) {
			ids = append(ids, partition.Directories[i])
		}
	}
	return ids
}

// findOtherOwner returns the broker that a disk with the given partitions belongs to, if
// that is not nodeID. Two brokers can share many partitions, so a broker counts as an owner
// only if it has a replica of all of them. Partitions that are not in the metadata are
// ignored. If nodeID is one of several owners, it takes precedence and found is false.
func (m *localMetadata) findOtherOwner(nodeID int32, partitions []datadir.Partition) (owner int32, found bool) {
	knownPartitions := 0
	replicaCounts := map[int32]int{}
	for _, onDisk := range partitions {
		partition, exists := m.Topics.ByID(onDisk.TopicID).Partition(onDisk.Number)
		if !exists {
			continue
		}
		knownPartitions++
		for _, broker := range partition.Replicas {
			replicaCounts[broker]++
		}
	}

	if replicaCounts[nodeID] >= knownPartitions {
		return 0, false
	}
	for _, broker := range sliceutil.SortedKeys(replicaCounts) {
		if replicaCounts[broker] == knownPartitions {
			return broker, true
		}
	}
	return 0, false
}

// misplacedReplicasHint is for a log directory whose partitions contradict the metadata. They
// may be the only copies of their records, so it does not suggest removing them.
const misplacedReplicasHint = "check that the correct disk is mounted, and that node.id is correct; " +
	"'kraftctl inspect partitions' on the running cluster shows where each replica belongs"
