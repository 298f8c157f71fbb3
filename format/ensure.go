package format

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
// [Ensure] leaves Kind and Files empty; a caller that reports a plan fills them in.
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
	Mode string `json:"mode"` // the permissions in octal, such as "0644"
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
	isInOtherState := func(dir Directory) bool { return dir.State != state }
	return slices.DeleteFunc(slices.Clone(a.Directories), isInOtherState)
}

// Ensure compares the log directories with req and plans to format the unformatted ones.
//
// Unlike [NewPlan], it is equally strict for every Kafka version. A directory is a conflict
// if it belongs to another cluster or node, if it is unreadable, or if a running node has
// locked it while formatting is needed. Nothing is planned if there is a conflict.
//
// Ensure also plans to recreate the meta.properties of a directory with metadata records, which
// NewPlan refuses. A metadata log records neither its cluster nor its node, so the caller must
// establish that the log belongs to the cluster before it applies such a plan.
//
// Ensure validates all of req only if a directory needs formatting, and then fails like NewPlan.
// It does not check that the required fields of req are set. It also fails while another
// kraftctl process has locked a directory.
func Ensure(req Request) (*Assessment, error) {
	// Plan as if with --ignore-formatted, and treat a blank meta.properties as missing.
	plan := newEmptyPlan(req)
	plan.IgnoreFormatted = true
	plan.acceptsMetadataRecords = true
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
		return nil, err
	}
	if len(assessment.Conflicts()) > 0 {
		return assessment, nil
	}

	// The broker starts without its failed disks, so the plan leaves them out.
	for _, failed := range assessment.inState(StateFailed) {
		plan.Node.LogDirs = sliceutil.Reject(plan.Node.LogDirs, func(dir string) bool { return dir == failed.Path })
	}
	if err := plan.build(); err != nil {
		return nil, err
	}
	plan.Node.Disk = req.Node.Disk // Blank files are hidden only during planning.
	assessment.Plan = plan
	return assessment, nil
}

// markLockedDirectories marks the directories of a running node as conflicts. A lock held
// by another kraftctl process is temporary, so it is returned as a [*fsx.LockedError]
// instead.
func (a *Assessment) markLockedDirectories(fsys fsx.FS) error {
	for i := range a.Directories {
		dir := &a.Directories[i]
		if dir.State == StateFailed {
			continue // The plan does not write to a failed disk.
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

		if err := fsys.CheckNodeLock(dir.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			dir.State = StateConflict
			dir.Reason = err.Error()
		}
	}
	return nil
}
