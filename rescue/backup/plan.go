package backup

// This file selects the files of a backup. The segments are trimmed in trim.go.

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/source/archive"
)

// newPlan opens and verifies the files of a node, and returns the plan of their backup.
func newPlan(node *nodeReader, opts Options) (*Plan, error) {
	if err := node.openLog(); err != nil {
		return nil, err
	}
	identity, err := readIdentity(node)
	if err != nil {
		return nil, err
	}
	staticFiles, err := openStaticFiles(node)
	if err != nil {
		return nil, err
	}

	log, err := openValidLog(node, opts)
	if err != nil {
		return nil, err
	}
	state, err := log.replay()
	if err != nil {
		return nil, err
	}
	if secret := state.Redacted(); secret != "" {
		return nil, bundleError(node, secret)
	}

	// quorum-state is read after the log, so that it is at least as recent as the log.
	quorum, err := readQuorumState(node)
	if err != nil {
		return nil, err
	}
	if log.extent.End == 0 {
		node.warnf("the backup contains no metadata because the log is empty and there is no snapshot")
	}

	details := Details{
		NodeID:          identity.properties.NodeID,
		ClusterID:       identity.properties.ClusterID,
		DirectoryID:     identity.properties.Directory(),
		MetadataVersion: metadataVersionName(state),
		KRaftVersion:    state.KRaftVersion,
		Voters:          listVoters(state, quorum.voters),
		Snapshot:        newestSnapshotName(log.snapshots),
		FirstOffset:     log.extent.Start,
		EndOffset:       log.extent.End,
		LastEpoch:       log.extent.LastEpoch,
		Whole:           opts.Whole,
		Cut:             log.cut,
		Objects:         countObjects(state),
		Warnings:        node.warnings,
	}
	if len(log.segments) > 0 {
		details.LastTime = image.FormatTime(log.extent.LastTime)
	}

	files := slices.Concat(
		archive.Files{identity.File},
		staticFiles,
		archive.Files{newEpochCheckpoint(log, identity.Modified)},
		quorum.files,
		log.snapshots,
		log.segments,
	)
	return &Plan{Details: details, Files: files, node: node, properties: identity.data}, nil
}

// openValidLog opens the snapshots and the segments that opts selects, and returns the part
// of them from which a node could start.
func openValidLog(node *nodeReader, opts Options) (*trimmedLog, error) {
	snapshots, err := openSnapshots(node, opts)
	if err != nil {
		return nil, err
	}
	segments, err := openSegments(node, snapshots, opts)
	if err != nil {
		return nil, err
	}
	return trimToValidLog(node, snapshots, segments, opts)
}

// bundleError returns the error for a log that comes from an incident bundle. secret names
// a value that the bundle has redacted.
func bundleError(node *nodeReader, secret string) error {
	return unusablePathError(node.displayPath(node.dir),
		"pass a node's log directory or a backup archive instead",
		fmt.Errorf("cannot back up an incident bundle (from 'kraftctl inspect bundle') because its secrets were "+
			"removed (%s)", secret))
}

// nodeIdentity is the meta.properties file of a node.
type nodeIdentity struct {
	*smallFile
	properties metaprops.Properties // the parsed content
}

// readIdentity reads meta.properties, and fails unless the file identifies the node.
func readIdentity(node *nodeReader) (*nodeIdentity, error) {
	file, err := node.readSmallFile(metaprops.Name)
	if err != nil {
		return nil, err
	}
	if file == nil {
		return nil, unusablePathError(node.displayPath(node.dir),
			"pass a node's log directory, as set in metadata.log.dir or log.dirs",
			errors.New("cannot identify the node because meta.properties is missing"))
	}

	properties, err := parseIdentity(file.data)
	if err != nil {
		displayPath := node.displayPath(node.sourcePath(metaprops.Name))
		return nil, unusablePathError(displayPath, "run 'kraftctl inspect verify' for details", err)
	}

	// The ID is empty if the files were fetched from a cluster that did not report one.
	if properties.ClusterID == "" {
		node.warnf("the cluster ID is unknown; pass --cluster-id to 'kraftctl restore' when you restore this backup")
	}
	return &nodeIdentity{smallFile: file, properties: properties}, nil
}

// parseIdentity parses a meta.properties file that must have a node ID and a cluster ID.
func parseIdentity(data []byte) (metaprops.Properties, error) {
	properties, err := metaprops.Parse(data)
	if err != nil {
		return properties, err
	}
	if properties.NoNodeID || properties.NoClusterID {
		return properties, errors.New("cannot identify the node because the file has no node ID or no cluster ID")
	}
	return properties, nil
}

// openStaticFiles opens the small files that do not change while a node runs. It skips
// missing and corrupt files: Kafka starts without them, but not with a corrupt one.
func openStaticFiles(node *nodeReader) (archive.Files, error) {
	var files archive.Files
	for _, name := range []string{metalog.BootstrapName, topicIDName} {
		file, exists, err := node.openIfExists(name)
		if err != nil {
			return nil, err
		}
		if !exists {
			continue
		}

		problem, isCorrupt, err := node.findCorruption(file)
		if err != nil {
			return nil, err
		}
		if isCorrupt {
			node.warnf("skipped %s because it is corrupt: %s", path.Base(name), problem)
			continue
		}
		files = append(files, file)
	}
	return files, nil
}

// openSnapshots opens the newest valid snapshot, or all valid snapshots if opts.Whole is
// set. The result is ordered from oldest to newest.
func openSnapshots(node *nodeReader, opts Options) (archive.Files, error) {
	var snapshots archive.Files
	for _, name := range slices.Backward(node.log.Snapshots) {
		file, err := node.open(partitionPrefix + name.Base)
		if err != nil {
			return nil, err
		}

		problem, isCorrupt, err := node.findCorruption(file)
		if err != nil {
			return nil, err
		}
		if isCorrupt {
			node.warnf("skipped snapshot %s because it is corrupt: %s", name.Base, problem)
			continue
		}

		snapshots = append(snapshots, file)
		if !opts.Whole {
			break
		}
	}

	slices.Reverse(snapshots)
	return snapshots, nil
}

// newestSnapshotName returns the base name of the last snapshot, or "" if there is none.
func newestSnapshotName(snapshots archive.Files) string {
	if len(snapshots) == 0 {
		return ""
	}
	return path.Base(snapshots[len(snapshots)-1].Name)
}

// openSegments opens the segments that are needed to continue from the newest snapshot,
// or all segments if opts.Whole is set.
func openSegments(node *nodeReader, snapshots archive.Files, opts Options) (archive.Files, error) {
	names := node.log.Segments
	if len(snapshots) > 0 && !opts.Whole {
		snapshotEnd := metalog.ParseName(newestSnapshotName(snapshots)).Offset
		names = dropCoveredSegments(names, snapshotEnd)
	}

	var segments archive.Files
	for _, name := range names {
		file, err := node.open(partitionPrefix + name.Base)
		if err != nil {
			return nil, err
		}
		segments = append(segments, file)
	}
	return segments, nil
}

// dropCoveredSegments removes the leading segments whose records are all in a snapshot that
// ends at snapshotEnd. A segment ends where the next one begins, so the last segment is
// always kept.
func dropCoveredSegments(segments []metalog.Name, snapshotEnd int64) []metalog.Name {
	first := 0
	for first+1 < len(segments) && segments[first+1].Offset <= snapshotEnd {
		first++
	}
	return segments[first:]
}

// quorumState is what a backup takes from the quorum-state file. It is the zero value if
// that file is missing or corrupt.
type quorumState struct {
	files  archive.Files // the file itself
	voters []int32       // the voters of a static quorum
}

// readQuorumState reads the quorum-state file. A missing or corrupt file causes a warning
// instead of an error.
func readQuorumState(node *nodeReader) (quorumState, error) {
	file, err := node.readSmallFile(quorumStateName)
	if err != nil {
		return quorumState{}, err
	}
	if file == nil {
		node.warnf("the quorum-state file is missing")
		return quorumState{}, nil
	}

	quorum, err := metalog.ParseQuorum(file.data)
	if err != nil {
		node.warnf("skipped quorum-state because it is corrupt: %v", err)
		return quorumState{}, nil
	}
	return quorumState{files: archive.Files{file.File}, voters: quorum.Voters}, nil
}

// newEpochCheckpoint generates a leader-epoch-checkpoint file for the batches in log. The
// file has the modification time of the last segment, or defaultTime if there is none.
func newEpochCheckpoint(log *trimmedLog, defaultTime time.Time) archive.File {
	modified := defaultTime
	var epochs []metalog.EpochStart
	if len(log.segments) > 0 {
		modified = log.segments[len(log.segments)-1].Modified
		epochs = log.extent.EpochStarts()
	}

	return archive.File{
		Name:    epochCheckpointName,
		Mode:    defaultFileMode,
		Content: inputfs.Bytes(metalog.MarshalEpochs(epochs), modified),
	}
}
