package format

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file classifies the log directories of a node for [Ensure].

// assessDirectories returns the state of each log directory.
func (r *Request) assessDirectories(clusterID string) []Directory {
	ensemble := LoadDirectories(r.Node.Disk, sortedDirectories(r.Node))
	mismatches := ensemble.Conflicts(clusterID, r.Node.NodeID)

	// The metadata log directory is formatted first. If any directory is formatted, the
	// node has therefore had a metadata log, and must not bootstrap a quorum again.
	wasFormatted := len(ensemble.PathsInState(metaprops.Formatted)) > 0

	var dirs []Directory
	for _, loaded := range ensemble {
		var dir Directory
		switch loaded.State {
		case metaprops.Unreadable:
			dir = r.assessUnreadable(loaded)
		case metaprops.Empty:
			dir = assessEmpty(r.Node.Disk, loaded.Path)
			if err := r.checkNotParentOfOwnDir(loaded.Path, clusterID); err != nil {
				dir = Directory{Path: loaded.Path, State: StateConflict, Reason: err.Error(), Hint: err.Hint}
			}
		default:
			dir = r.assessFormatted(loaded, clusterID, mismatches[loaded.Path])
		}

		if wasFormatted && r.wouldBootstrapQuorum(dir) {
			dir.State = StateConflict
			dir.Reason = secondBootstrapReason
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

// secondBootstrapReason explains the conflict for a node that has lost its metadata log.
const secondBootstrapReason = "the metadata log directory is empty, but the node's other log directories are " +
	"formatted. Bootstrapping the quorum again would cause a split brain or lose the metadata. If the cluster " +
	"has other controllers, use --no-initial-controllers, then run 'kraftctl quorum add-controller'. Otherwise, " +
	"see 'kraftctl help lost-metadata-log'"

// wouldBootstrapQuorum reports whether formatting dir would start a new quorum.
func (r *Request) wouldBootstrapQuorum(dir Directory) bool {
	isNewMetadataDir := dir.Path == r.Node.MetadataLogDir && dir.State == StateUnformatted
	if !isNewMetadataDir || !r.hasInitialVoters() {
		return false
	}

	// A directory that has lost only its meta.properties keeps its log and its quorum.
	// An unreadable log is not a new quorum either; planning reports that error later.
	local, err := loadLocalMetadata(r.Node.Disk, dir.Path, skipPartitions)
	return err == nil && !local.hasRecords
}

// assessFormatted classifies a directory that has a valid meta.properties. mismatch
// describes why the directory does not belong to this node, and is empty if it does.
func (r *Request) assessFormatted(loaded metaprops.Directory, clusterID, mismatch string) Directory {
	properties := loaded.Properties
	dir := Directory{Path: loaded.Path, State: StateConflict, DirectoryID: properties.Directory()}

	switch {
	case properties.IsFromZooKeeper():
		dir.Reason = "the directory is formatted for a ZooKeeper cluster (meta.properties version 0)"
		dir.Hint = "if this broker is migrating from ZooKeeper, do not format it; " +
			"otherwise, correct the path in log.dirs"
	case mismatch != "":
		dir.Reason = "the directory " + mismatch
		dir.Hint = "mount the correct disk, or correct the path in log.dirs"

		// A mismatch can also be a duplicate or reserved directory ID. Only a different
		// cluster ID or node ID can be a mistake in the request.
		belongsToOtherNode := properties.DescribeMismatch(clusterID, r.Node.NodeID) != ""
		if belongsToOtherNode {
			dir.Hint = "mount the correct disk, or correct --cluster-id, node.id or log.dirs; " +
				"to see the IDs on disk, run: " + finding.NewCommand("kraftctl", "info", dir.Path).String()
		}
	default:
		dir.State = StateFormatted
		dir.Reason = "the directory belongs to this cluster and node"
	}
	return dir
}

// checkPathHint is the fix for a path that cannot be used as a directory.
const checkPathHint = "make sure that each path in log.dirs and metadata.log.dir is a directory that this user can read"

// assessEmpty classifies a path that has no meta.properties.
func assessEmpty(fsys fsx.FS, path string) Directory {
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
func (r *Request) assessUnreadable(loaded metaprops.Directory) Directory {
	// Since Kafka 3.7, a broker can start without a failed disk, except for the disk of the
	// metadata log.
	isOptional := loaded.Path != r.Node.MetadataLogDir && r.hasBehavior(release.DirectoryIDs)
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
