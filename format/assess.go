package format

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file determines the state of a node's log directories, for every command that reports it.

// Storage describes the log directories of one node, and the owner that they must have.
type Storage struct {
	Disk           metaprops.FS
	Paths          []string
	MetadataLogDir string          // one of Paths
	Release        release.Release // determines whether the node can start without a failed disk

	// If an ID is nil, the one in the first formatted directory is expected in all others.
	ClusterID *string
	NodeID    *int32

	overlaps []config.Overlap // known only from a configuration
}

// StorageOf returns the storage that node is configured with. It does not set ClusterID.
func StorageOf(node *config.Node) Storage {
	storage := Storage{
		Disk:           node.Disk,
		Paths:          node.Directories(),
		MetadataLogDir: node.MetadataLogDir,
		Release:        node.Release,
		overlaps:       node.DirectoryOverlaps(node.Disk),
	}
	if node.NodeID >= 0 {
		storage.NodeID = &node.NodeID
	}
	return storage
}

// Assess returns the state of each directory in s.Paths. It does not read the metadata log.
//
// It decides for format, ensure and info. The checks of a start use collected facts instead, and
// TestCommandsAgreeOnDirectories lists where they differ. Only kafka-storage and the text of 'info
// FILE' follow Kafka's tool.
func (s Storage) Assess() []Directory {
	dirs := s.assessProperties()
	for i, dir := range dirs {
		if dir.State != StateConflict && s.hasMisplacedLog(dir.Path) {
			dirs[i] = s.misplacedLogConflict(dir)
		}

		// An overlap is the cause of any duplicate directory ID or misplaced log.
		for _, overlap := range s.overlaps {
			if overlap.Stops && (dir.Path == overlap.Dir || dir.Path == overlap.Other) {
				dirs[i].State = StateConflict
				dirs[i].Reason = overlap.Headline
				dirs[i].Hint = overlap.Hint
				dirs[i].err = conflictErrorf(overlap.Hint, "%s", overlap.Headline)
			}
		}
	}
	return dirs
}

// assessProperties returns the states that follow from the meta.properties files alone.
func (s Storage) assessProperties() []Directory {
	ensemble := LoadDirectories(s.Disk, s.Paths)
	for i, loaded := range ensemble {
		if loaded.Properties.NoNodeID && hasBlankProperties(s.Disk, loaded.Path) {
			ensemble[i] = metaprops.Directory{Path: loaded.Path, State: metaprops.Empty}
		}
	}
	clusterID, nodeID := s.expectedIDs(ensemble)
	mismatches := ensemble.Conflicts(clusterID, nodeID)

	return sliceutil.Map(ensemble, func(loaded metaprops.Directory) Directory {
		var dir Directory
		switch loaded.State {
		case metaprops.Unreadable:
			dir = s.assessUnreadable(loaded)
		case metaprops.Empty:
			dir = assessEmpty(s.Disk, loaded.Path)
		default:
			hasOtherOwner := loaded.Properties.DescribeMismatch(clusterID, nodeID) != ""
			dir = assessFormatted(loaded, mismatches[loaded.Path], hasOtherOwner)
		}
		dir.Stored = loaded
		return dir
	})
}

// expectedIDs returns the IDs that every formatted directory must have.
func (s Storage) expectedIDs(ensemble metaprops.Ensemble) (clusterID string, nodeID int32) {
	first, _ := sliceutil.Find(ensemble, hasOwner) // without one, no ID can be a mismatch
	clusterID = first.Properties.ClusterID
	nodeID = first.Properties.NodeID
	if s.ClusterID != nil {
		clusterID = *s.ClusterID
	}
	if s.NodeID != nil {
		nodeID = *s.NodeID
	}
	return clusterID, nodeID
}

// hasOwner reports whether dir has a meta.properties with both a cluster ID and a node ID.
func hasOwner(dir metaprops.Directory) bool {
	return dir.State == metaprops.Formatted && !dir.Properties.NoClusterID && !dir.Properties.NoNodeID
}

// hasMetadataLog reports whether dir contains the directory of a metadata log. It is false if dir
// cannot be read, which Apply reports.
func hasMetadataLog(fsys metaprops.FS, dir string) bool {
	info, err := fsys.Stat(fsx.Join(dir, metalog.PartitionDir))
	return err == nil && info.IsDir()
}

// hasMisplacedLog reports whether dir has a metadata log, but is not the metadata log directory.
func (s Storage) hasMisplacedLog(dir string) bool {
	return IsWrongPlaceForLog(dir, s.MetadataLogDir) && hasMetadataLog(s.Disk, dir)
}

// IsWrongPlaceForLog reports whether Kafka will fail to start if the log directory dir has a metadata
// log (KafkaRaftServer.initializeLogDirs). [config.Node.DirectoryOverlaps] judges two spellings of one path.
func IsWrongPlaceForLog(dir, metadataLogDir string) bool {
	return filepath.Clean(dir) != filepath.Clean(metadataLogDir)
}

// misplacedLogConflict returns the conflict for a directory with a misplaced metadata log.
func (s Storage) misplacedLogConflict(dir Directory) Directory {
	hint := fmt.Sprintf("set metadata.log.dir=%s; without that key, Kafka uses the first entry of log.dirs", dir.Path)
	hasOtherLog := func(path string) bool { return path != dir.Path && hasMetadataLog(s.Disk, path) }
	switch {
	case dir.State != StateFormatted:
		hint = "check that the correct disk is mounted; then " + repairHint
	case slices.ContainsFunc(s.Paths, hasOtherLog):
		hint = "the node has more than one metadata log; run 'kraftctl preflight' with the node's " +
			"configuration file to see how to choose one"
	}
	return dir.conflictBecauseIt("has a metadata log, but Kafka expects that log in "+s.MetadataLogDir, hint)
}

// conflictBecauseIt returns d as a conflict. predicate completes a sentence about the directory.
func (d Directory) conflictBecauseIt(predicate, hint string) Directory {
	d.State = StateConflict
	d.Reason = "the directory " + predicate
	d.Hint = hint
	d.err = conflictErrorf(hint, "log directory %s %s", d.Path, predicate)
	return d
}

// Err returns nil if d is formatted, and otherwise an error with the path, the reason and the hint.
func (d Directory) Err() error {
	switch {
	case d.State == StateFormatted:
		return nil
	case d.err != nil:
		return d.err
	default:
		return conflictErrorf(d.Hint, "cannot use log directory %s: %s", d.Path, d.Reason)
	}
}

// assessFormatted classifies a directory that has a valid meta.properties. mismatch
// describes why the directory does not belong to this node, and is empty if it does.
func assessFormatted(loaded metaprops.Directory, mismatch string, hasOtherOwner bool) Directory {
	dir := Directory{
		Path:        loaded.Path,
		State:       StateFormatted,
		Reason:      "the directory belongs to this cluster and node",
		DirectoryID: loaded.Properties.Directory(),
	}

	switch {
	case !hasOwner(loaded):
		return dir.conflictBecauseIt("has a meta.properties that lacks the node ID or the cluster ID", repairHint)
	case hasOtherOwner:
		return dir.conflictBecauseIt(mismatch, "mount the correct disk, or correct --cluster-id, node.id or "+
			"log.dirs; to see the IDs on disk, run: "+finding.NewCommand("kraftctl", "info", dir.Path).String())
	case mismatch != "":
		// A duplicate or reserved directory ID cannot be a mistake in the request.
		if loaded.Properties.DirectoryID.ReservedDirectory() {
			return dir.conflictBecauseIt(mismatch, repairHint)
		}
		return dir.conflictBecauseIt(mismatch, "if you copied only meta.properties to a new disk, delete that "+
			"copy; if you cloned a disk, list only the original or only the clone in log.dirs")
	default:
		return dir
	}
}

// checkPathHint is the fix for a path that cannot be used as a directory.
const checkPathHint = "make sure that each path in log.dirs and metadata.log.dir is a directory that this user can read"

// assessEmpty classifies a path that has no meta.properties.
func assessEmpty(fsys metaprops.FS, path string) Directory {
	info, err := fsys.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Directory{Path: path, State: StateUnformatted, Reason: "the directory does not exist"}
	case err != nil:
		reason := fmt.Sprintf("cannot read the directory: %v", err)
		return Directory{Path: path, State: StateConflict, Reason: reason, Hint: checkPathHint}
	case !info.IsDir():
		return Directory{Path: path, State: StateConflict, Reason: "the path is not a directory", Hint: checkPathHint}
	default:
		return Directory{Path: path, State: StateUnformatted, Reason: "meta.properties is missing or empty"}
	}
}

// assessUnreadable classifies a directory whose meta.properties cannot be read or parsed.
func (s Storage) assessUnreadable(loaded metaprops.Directory) Directory {
	// Since Kafka 3.7, a broker can start without a failed disk, except for the disk of the
	// metadata log.
	isOptional := loaded.Path != s.MetadataLogDir && release.DirectoryIDs.Contains(s.Release)
	if isOptional && isDiskFailure(loaded.Err) {
		return Directory{Path: loaded.Path, State: StateFailed, Reason: loaded.Err.Error()}
	}
	return Directory{
		Path:   loaded.Path,
		State:  StateConflict,
		Reason: fmt.Sprintf("cannot read meta.properties: %v", loaded.Err),
		Hint:   unreadableHint(loaded.Err),
	}
}

// unreadableHint returns the fix for an error from reading meta.properties.
func unreadableHint(err error) string {
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return checkPathHint
	}
	if errors.Is(err, metaprops.ErrRecoveryUnfinished) {
		return "" // The error includes the command to run.
	}
	return repairHint
}

// repairHint is the fix for a missing or corrupt meta.properties. A file that is edited by hand or
// copied can give a disk the identity of another one, so only preflight prints the repair.
const repairHint = "run 'kraftctl preflight' with the node's configuration file to see how to repair meta.properties"

// isDiskFailure reports whether err was caused by the disk, rather than by a wrong path,
// missing permissions or the resource limits of this process.
func isDiskFailure(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	if !ok || errors.Is(err, fs.ErrPermission) {
		return false
	}

	switch errno {
	case syscall.EISDIR, syscall.ENOTDIR, syscall.ELOOP, syscall.ENAMETOOLONG:
		return false // The path is wrong.
	case syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM:
		return false // A resource limit was reached.
	default:
		return true
	}
}
