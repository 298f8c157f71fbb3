package format

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file recovers the identity of a directory that has lost its meta.properties. The
// quorum identifies a voter by its directory ID, and brokers locate replicas by it, so the
// directory must get back the ID that is recorded in the metadata log.

// directoryIdentity is the former identity of a directory without meta.properties.
type directoryIdentity struct {
	hasData bool          // the directory holds this node's metadata log or partitions
	id      *clusterid.ID // the former directory ID, or nil if the log does not record one
}

// recoverIdentity returns the former identity of dir. It returns a conflict if dir holds
// partitions that cannot be shown to belong to this node.
func (r *Request) recoverIdentity(dir string) (directoryIdentity, error) {
	if r.Exact {
		return directoryIdentity{}, nil // Kafka's tool does not recover identities.
	}

	// A missing directory has no partitions, and Apply reports any other error.
	partitions, _ := metalog.Partitions(fsx.Dir(r.Node.Disk, dir))
	metadataDir := r.Node.MetadataLogDir
	if len(partitions) == 0 && dir != metadataDir {
		return directoryIdentity{}, nil
	}

	scope := skipPartitions
	if len(partitions) > 0 {
		scope = allRecords
	}
	local, err := loadLocalMetadata(r.Node.Disk, metadataDir, scope)
	if err != nil {
		hint := fmt.Sprintf("run 'kraftctl inspect verify %s' to check the metadata log", text.ShellQuote(metadataDir))
		return directoryIdentity{}, conflictErrorf(hint,
			"log directory %s has no meta.properties, and the metadata log that identifies its node is unreadable: %s",
			dir, err)
	}

	// The voter set records the ID of a voter's metadata log directory. Any other
	// directory can be identified only by the assignments of its partitions.
	voter := local.Voters[r.Node.NodeID]
	if dir == metadataDir && local.hasRecords && voter != nil {
		return directoryIdentity{hasData: true, id: &voter.Directory}, nil
	}
	if len(partitions) == 0 {
		return directoryIdentity{hasData: local.hasRecords}, nil
	}
	return local.identifyByPartitions(dir, r.Node.NodeID, partitions)
}

// replayScope selects the records that loadLocalMetadata replays.
type replayScope int

const (
	allRecords     replayScope = iota // includes the replica assignments
	skipPartitions                    // faster, for callers that do not need replica assignments
)

// localMetadata is the cluster state according to a node's own copy of the metadata log.
type localMetadata struct {
	*image.Image
	hasRecords bool // the log holds more than what formatting writes
}

// loadLocalMetadata replays the metadata log in the log directory dir. If there is no log,
// it reads the bootstrap records instead. After an error, the result holds the state that
// was loaded so far.
//
// An incomplete write at the end of the log is ignored. Any other corruption is an error,
// because it could hide the deciding record.
func loadLocalMetadata(fsys fsx.FS, dir string, scope replayScope) (*localMetadata, error) {
	local := &localMetadata{Image: image.New()}
	damage, err := local.replay(fsys, dir, metalog.PartitionDir, scope)
	if err != nil {
		return local, err
	}

	// A snapshot that holds only the initial voters has no metadata.version. It is then
	// stored in bootstrap.checkpoint, directly in dir.
	if !local.hasRecords && local.metadataVersion() == 0 {
		bootstrapDamage, err := local.replay(fsys, dir, ".", scope)
		if err != nil {
			return local, err
		}
		if bootstrapDamage != nil {
			damage = bootstrapDamage
		}
	}

	if damage != nil {
		return local, damage
	}
	return local, nil
}

// replay replaces m with the state at the end of the log in dir/subdir, if that exists. It
// returns the last corruption found before the tail of the log, or nil.
func (m *localMetadata) replay(fsys fsx.FS, dir, subdir string, scope replayScope) (*metalog.Damage, error) {
	log, err := metalog.OpenLog(fsx.Dir(fsys, dir), subdir, fsx.Join(dir, subdir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var lastDamage *metalog.Damage
	states := image.States{Log: log}
	states.Damaged = func(damage *metalog.Damage) {
		if !damage.Tail {
			lastDamage = damage
		}
	}
	if scope == skipPartitions {
		states.Skip = metadata.IsValidPartitionRecord
	}
	state, err := states.Before(image.End)
	if err != nil {
		return nil, err
	}
	m.Image = state

	end, err := log.End()
	m.hasRecords = end.Offset > 0
	return lastDamage, err
}

// metadataVersion returns the level of metadata.version, or 0 if it is not set.
func (m *localMetadata) metadataVersion() int16 {
	return m.Features[release.MetadataVersionFeature]
}

// identifyByPartitions derives the identity of dir from the replica assignments of the
// partitions that it contains.
func (m *localMetadata) identifyByPartitions(
	dir string, nodeID int32, partitions []metalog.Partition,
) (directoryIdentity, error) {
	if owner, found := m.findOtherOwner(nodeID, partitions); found {
		return directoryIdentity{}, conflictErrorf("mount the disk of this node, or correct node.id",
			"log directory %s has no meta.properties, and its partitions are assigned to broker %d, not to node %d",
			dir, owner, nodeID)
	}

	var identity directoryIdentity
	for _, onDisk := range partitions {
		topic := m.Topics.ByID(onDisk.TopicID)
		if topic == nil {
			continue
		}
		partition, _ := topic.Partition(onDisk.Number) // An unknown partition has no replicas.
		replica := slices.Index(partition.Replicas, nodeID)
		if replica < 0 {
			continue
		}
		identity.hasData = true

		// A reserved ID is a placeholder that does not identify a directory.
		id := partition.Directories[replica]
		if id.ReservedDirectory() {
			continue
		}
		if identity.id != nil && *identity.id != id {
			return directoryIdentity{}, conflictErrorf(
				"move the partitions that belong to the other log directory out of this directory",
				"log directory %s has no meta.properties and contains partitions from two log directories of "+
					"node %d (directory IDs %s and %s)",
				dir, nodeID, identity.id, id)
		}
		identity.id = &id
	}

	if !identity.hasData {
		return directoryIdentity{}, conflictErrorf(
			"restore the directory's meta.properties, or empty the directory if you do not need its data",
			"log directory %s has no meta.properties and contains partitions (such as %s) that the metadata "+
				"log does not assign to node %d",
			dir, partitions[0].Name, nodeID)
	}
	return identity, nil
}

// findOtherOwner returns another broker that has a replica of every given partition that
// exists in the metadata, unless nodeID does too. Two brokers can share many partitions, so
// a few matches do not prove ownership of a disk.
func (m *localMetadata) findOtherOwner(nodeID int32, partitions []metalog.Partition) (int32, bool) {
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

// ReadMetadataVersion returns the level of metadata.version in the metadata log directory
// dir. It falls back to the level that dir was formatted with, and returns 0 if there is
// none.
func ReadMetadataVersion(fsys fsx.FS, dir string) (int16, error) {
	local, err := loadLocalMetadata(fsys, dir, skipPartitions)
	return local.metadataVersion(), err
}

// ReadClusterID returns the cluster ID in the node's log directories, or "" if none is
// formatted. The ID in the metadata log directory takes precedence. blank reports whether
// the directories hold no data of any cluster, ignoring leftovers of an interrupted format.
func ReadClusterID(node *config.Node) (clusterID string, blank bool) {
	hasData := false
	for _, dir := range metaprops.Load(node.Disk, sortedDirectories(node)) {
		// A directory that cannot be listed counts as having no partitions.
		partitions, _ := metalog.Partitions(fsx.Dir(node.Disk, dir.Path))
		if dir.State != metaprops.Empty || len(partitions) > 0 {
			hasData = true
		}

		if dir.State != metaprops.Formatted {
			continue
		}
		if clusterID == "" || dir.Path == node.MetadataLogDir {
			clusterID = dir.Properties.ClusterID
		}
	}

	// An unreadable metadata log may hold records.
	local, err := loadLocalMetadata(node.Disk, node.MetadataLogDir, skipPartitions)
	mayHaveRecords := err != nil || local.hasRecords
	return clusterID, !hasData && !mayHaveRecords
}
