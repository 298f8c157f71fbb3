package format

import (
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file reads what a node's own disks record about its cluster.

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
// it reads the bootstrap records instead.
//
// An incomplete write at the end of the log is ignored. Any other corruption is an error,
// because the unreadable records could change the result.
func loadLocalMetadata(fsys fsx.FS, dir string, scope replayScope) (*localMetadata, error) {
	local, err := replayLog(fsys, dir, metalog.PartitionDir, scope)
	if err != nil {
		return nil, err
	}

	// A snapshot that holds only the initial voters has no metadata.version. The version is
	// then stored in bootstrap.checkpoint, directly in dir.
	if !local.hasRecords && local.metadataVersion() == 0 {
		return replayLog(fsys, dir, ".", scope)
	}
	return local, nil
}

// replayLog returns the state at the end of the log in dir/subdir, which is empty if that
// directory does not exist.
func replayLog(fsys fsx.FS, dir, subdir string, scope replayScope) (*localMetadata, error) {
	log, err := metalog.OpenLog(fsx.Dir(fsys, dir), subdir, fsx.Join(dir, subdir))
	if errors.Is(err, fs.ErrNotExist) {
		return &localMetadata{Image: image.New()}, nil
	}
	if err != nil {
		return nil, err
	}

	end, err := log.End()
	if err != nil {
		return nil, err
	}
	hasRecords := end.Offset > 0

	var corruption error
	states := image.States{Log: log}
	states.Damaged = func(damage *metalog.Damage) {
		// The records that remain still show whose disk this is. Whether the node may start without
		// the others is a question for the checks of ensure and preflight.
		isShortened := damage.IsMissingEnd() && hasRecords
		if !damage.Tail && !isShortened {
			corruption = damage
		}
	}
	if scope == skipPartitions {
		states.Skip = metadata.IsValidPartitionRecord
	}
	state, err := states.Before(image.End)
	if err != nil {
		return nil, err
	}
	if corruption != nil {
		return nil, corruption
	}

	return &localMetadata{Image: state, hasRecords: hasRecords}, nil
}

// metadataVersion returns the level of metadata.version, or 0 if it is not set.
func (m *localMetadata) metadataVersion() int16 {
	return m.Features[release.MetadataVersionFeature]
}

// ReadMetadataVersion returns the level of metadata.version in the metadata log directory
// dir. It falls back to the level that dir was formatted with, and returns 0 if there is
// none. It fails if the log is unreadable or corrupt.
func ReadMetadataVersion(fsys fsx.FS, dir string) (int16, error) {
	local, err := loadLocalMetadata(fsys, dir, skipPartitions)
	if err != nil {
		return 0, err
	}
	return local.metadataVersion(), nil
}

// ReadClusterID returns the cluster ID in the node's log directories, or "" if none is
// formatted. The ID in the metadata log directory takes precedence. isEmpty reports
// whether the directories hold no data of any cluster, ignoring leftovers of an
// interrupted format.
func ReadClusterID(node *config.Node) (clusterID string, isEmpty bool) {
	hasData := false
	for _, dir := range LoadDirectories(node.Disk, sortedDirectories(node)) {
		// A directory that cannot be listed counts as having no partitions.
		partitions, _ := datadir.Partitions(fsx.Dir(node.Disk, dir.Path))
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

// isUnused reports whether a log directory is known to have no partitions, no metadata records and
// no quorum-state file, in which a voter records its vote. A missing directory is unused.
func isUnused(fsys fsx.FS, dir string) bool {
	partitions, err := datadir.Partitions(fsx.Dir(fsys, dir))
	if errors.Is(err, fs.ErrNotExist) {
		return true
	}
	if err != nil || len(partitions) > 0 {
		return false
	}
	if _, err := fsys.Stat(fsx.Join(dir, metalog.PartitionDir+"/quorum-state")); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	local, err := loadLocalMetadata(fsys, dir, skipPartitions)
	return err == nil && !local.hasRecords
}

// IsUnusedNode reports whether Kafka has written no data to any log directory of node, so that formatting
// them again, or replacing them, loses nothing.
func IsUnusedNode(node *config.Node) bool {
	for _, dir := range sortedDirectories(node) {
		if !isUnused(node.Disk, dir) {
			return false
		}
	}
	return true
}
