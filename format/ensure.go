package format

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// DirectoryState classifies a log directory from the point of view of its node.
type DirectoryState string

// The states of a log directory.
const (
	StateFormatted   DirectoryState = "formatted"   // formatted for this cluster and node
	StateUnformatted DirectoryState = "unformatted" // missing, or without meta.properties
	StateFailed      DirectoryState = "failed"      // on a failed data disk, which Kafka 3.7 and later tolerate
	StateConflict    DirectoryState = "conflict"    // must not be modified
)

// Directory is the state of a log directory and the reason for it. Its JSON form is stable.
type Directory struct {
	Path        string         `json:"directory"`
	Kind        string         `json:"kind,omitempty"` // see [Plan.Kind]; set only for a planned directory
	State       DirectoryState `json:"state"`
	Reason      string         `json:"reason"`
	DirectoryID string         `json:"directoryId,omitempty"` // the directory.id, if there is one
	Files       []File         `json:"files,omitempty"`       // the files that the plan writes

	// Hint explains how to resolve a conflict. It is empty if Reason already does.
	Hint string `json:"-"`
}

// File describes a file that formatting writes.
type File struct {
	Path string `json:"path"`
	Size int64  `json:"size"` // in bytes
	Mode string `json:"mode"`
}

// Assessment is the result of [Ensure].
type Assessment struct {
	// Directories holds the state of each log directory, sorted by path.
	Directories []Directory

	// Plan formats the unformatted directories. It is nil if there are none, or if there
	// is a conflict.
	Plan *Plan
}

// Conflicts returns the directories that prevent formatting.
func (a *Assessment) Conflicts() []Directory {
	return a.inState(StateConflict)
}

// inState returns the directories that are in the given state.
func (a *Assessment) inState(state DirectoryState) []Directory {
	return slices.DeleteFunc(slices.Clone(a.Directories), func(dir Directory) bool { return dir.State != state })
}

// Ensure compares the log directories with req and plans to format the unformatted ones.
//
// Unlike [NewPlan], it is equally strict for every Kafka version. A directory is a conflict
// if it belongs to another cluster or node, if it is unreadable, or if a running node has
// locked it while formatting is needed. Nothing is planned if there is a conflict.
//
// Ensure returns the same errors as NewPlan, and a [*fsx.LockedError] while another
// kraftctl process is working on a directory.
func Ensure(req Request) (*Assessment, error) {
	plan := newEmptyPlan(req)
	plan.IgnoreFormatted = true
	plan.Node.Disk = blankHidingFS{FS: req.Node.Disk}

	clusterID, err := plan.normalizedClusterID()
	if err != nil {
		return nil, err
	}
	if err := plan.checkPaths(); err != nil {
		return nil, err
	}

	assessment := &Assessment{Directories: plan.assessDirectories(clusterID)}
	needsFormatting := len(assessment.inState(StateUnformatted)) > 0
	if !needsFormatting || len(assessment.Conflicts()) > 0 {
		return assessment, nil
	}

	// A running node matters only if something must be written. Its directories become
	// conflicts.
	if err := assessment.markLockedDirectories(req.Node.Disk); err != nil {
		return assessment, err
	}
	if len(assessment.Conflicts()) > 0 {
		return assessment, nil
	}

	// The broker starts without its failed disks, so the plan leaves them out.
	for _, failed := range assessment.inState(StateFailed) {
		plan.Node.LogDirs = sliceutil.Reject(plan.Node.LogDirs, func(dir string) bool { return dir == failed.Path })
	}
	err = plan.build()

	// The plan is applied to the real disk, where blank files are visible.
	plan.Node.Disk = req.Node.Disk
	assessment.Plan = plan
	return assessment, err
}

// assessDirectories returns the state of each log directory.
func (r *Request) assessDirectories(clusterID string) []Directory {
	ensemble := metaprops.Load(r.Node.Disk, sortedDirectories(r.Node))
	mismatches := ensemble.Conflicts(clusterID, r.Node.NodeID)

	// A formatted directory proves that the node has been formatted before.
	wasFormatted := len(ensemble.PathsInState(metaprops.Formatted)) > 0

	var dirs []Directory
	for _, loaded := range ensemble {
		var dir Directory
		switch loaded.State {
		case metaprops.Unreadable:
			dir = r.assessUnreadable(loaded)
		case metaprops.Empty:
			dir = assessEmpty(r.Node.Disk, loaded.Path)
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

const secondBootstrapReason = "the metadata log directory is empty, but the node's other log directories are " +
	"formatted. Bootstrapping the quorum again would cause a split brain; use --no-initial-controllers, then " +
	"run 'kraftctl quorum join'"

// wouldBootstrapQuorum reports whether formatting dir would start a new quorum.
func (r *Request) wouldBootstrapQuorum(dir Directory) bool {
	isNewMetadataDir := dir.Path == r.Node.MetadataLogDir && dir.State == StateUnformatted
	if !isNewMetadataDir || !r.hasInitialVoters() {
		return false
	}

	// A directory that has lost only its meta.properties keeps its log and its quorum.
	local, err := loadLocalMetadata(r.Node.Disk, dir.Path, skipPartitions)
	return err == nil && !local.hasRecords
}

// assessFormatted classifies a directory that has a valid meta.properties. mismatch
// describes why the directory does not belong to this node, and is empty if it does.
func (r *Request) assessFormatted(loaded metaprops.Directory, clusterID, mismatch string) Directory {
	dir := Directory{Path: loaded.Path, State: StateConflict}
	properties := loaded.Properties
	if properties.DirectoryID != nil {
		dir.DirectoryID = properties.DirectoryID.String()
	}

	switch {
	case properties.Version == 0:
		dir.Reason = "the directory is formatted for a ZooKeeper cluster (meta.properties version 0)"
		dir.Hint = "if this broker is migrating from ZooKeeper, do not format it; " +
			"otherwise, correct the path in log.dirs"
	case mismatch != "":
		dir.Reason = "the directory " + mismatch
		dir.Hint = "mount the correct disk, or correct the path in log.dirs"

		// If the cluster ID or the node ID differs, the request may be wrong too.
		if properties.DescribeMismatch(clusterID, r.Node.NodeID) != "" {
			dir.Hint = "mount the correct disk, or correct --cluster-id, node.id or log.dirs; " +
				"'kraftctl info -c FILE' shows the IDs on disk"
		}
	default:
		dir.State = StateFormatted
		dir.Reason = "the directory belongs to this cluster and node"
	}
	return dir
}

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
	return "correct the invalid entry in meta.properties, or restore the file from a backup"
}

// isDiskFailure reports whether err was caused by the disk, rather than by a wrong path,
// missing permissions or the resource limits of this process.
func isDiskFailure(err error) bool {
	otherCauses := []syscall.Errno{
		syscall.EISDIR, syscall.ENOTDIR, syscall.ELOOP, syscall.ENAMETOOLONG,
		syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM,
	}
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && !errors.Is(err, fs.ErrPermission) && !slices.Contains(otherCauses, errno)
}

// markLockedDirectories marks the directories of a running node as conflicts. A lock held
// by another kraftctl process is temporary, so it is returned as a [*fsx.LockedError]
// instead.
func (a *Assessment) markLockedDirectories(fsys fsx.FS) error {
	for i := range a.Directories {
		dir := &a.Directories[i]
		if dir.State == StateFailed {
			continue
		}

		// LockDir excludes other kraftctl processes. Its other errors are ignored, because
		// the directory may not exist yet.
		dirLock, err := fsys.LockDir(dir.Path)
		if _, isLocked := errors.AsType[*fsx.LockedError](err); isLocked {
			return err
		}
		if err == nil {
			defer dirLock.Close() // Hold the lock until all directories are checked.
		}

		if err := checkNodeStopped(fsys, dir.Path); err != nil {
			dir.State = StateConflict
			dir.Reason = err.Error()
		}
	}
	return nil
}

// checkNodeStopped returns an error if Kafka's lock on dir cannot be acquired, which is the
// case while a node is running. It does not keep the lock.
func checkNodeStopped(fsys fsx.FS, dir string) error {
	lock, err := fsys.LockNode(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	_ = lock.Close() // Acquiring the lock has already answered the question.
	return nil
}
