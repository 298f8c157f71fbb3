package format

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// DirectoryState classifies a log directory from the point of view of its node.
type DirectoryState string

// The states of a log directory.
const (
	StateFormatted   DirectoryState = "formatted"   // formatted for this cluster and node
	StateUnformatted DirectoryState = "unformatted" // missing, or meta.properties is missing or blank
	StateFailed      DirectoryState = "failed"      // on a failed data disk, which Kafka 3.7 and later tolerate
	StateConflict    DirectoryState = "conflict"    // unusable for this node, and must not be modified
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

	// Stored is the directory's meta.properties. A blank file counts as missing.
	Stored metaprops.Directory `json:"-"`

	err error // see [Directory.Err]; nil if the path and Reason make a good message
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
// Unlike [NewPlan], it returns the conflicts instead of failing. A directory is also a conflict
// if a controller has it from a ZooKeeper cluster, or if a running node has locked it while formatting
// is needed. Nothing is planned if there is a conflict.
//
// Ensure leaves two checks of metadata logs to the caller, which must make them before it applies
// the plan. It plans to recreate the meta.properties of a directory with metadata records, although
// a log records neither its cluster nor its node. It also plans if a log is in the wrong directory,
// which [Storage.Assess] reports. NewPlan refuses both. The caller must also check that a broker with a
// disk from ZooKeeper mode has been migrated; see [CheckMigrated].
//
// Ensure validates all of req only if a directory needs formatting, and then fails like NewPlan.
// It does not check that the required fields of req are set. It also fails while another
// kraftctl process has locked a directory.
func Ensure(req Request) (*Assessment, error) {
	req.Exact = false // Kafka has no such tool
	plan := newEmptyPlan(req)
	plan.IgnoreFormatted = true
	plan.callerChecksLogs = true

	clusterID, err := plan.normalizedClusterID()
	if err != nil {
		return nil, err
	}
	if err := plan.checkPaths(); err != nil {
		return nil, err
	}

	assessment := &Assessment{Directories: plan.assessDirectories(clusterID)}
	assessment.markZooKeeperDirectories(plan.Node)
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
	assessment.Plan = plan
	return assessment, nil
}

// markZooKeeperDirectories marks the directories whose meta.properties has version 0 as conflicts,
// unless the node may be a migrated broker, which keeps that version.
func (a *Assessment) markZooKeeperDirectories(node *config.Node) {
	for i, dir := range a.Directories {
		stored := dir.Stored.Properties
		switch {
		case dir.Stored.State != metaprops.Formatted || !stored.IsFromZooKeeper():
		case stored.EncodingFault != "":
			// Kafka also assumes version 0 if it cannot read the version.
			a.Directories[i] = dir.conflictBecauseIt("has a meta.properties in which "+stored.EncodingFault,
				"save meta.properties as ASCII")
		case !node.IsController():
			// Only the controllers can tell a migrated broker that has lost its metadata log.
		case CheckMigrated(node) != nil:
			a.Directories[i] = dir.conflictBecauseIt("is formatted for a ZooKeeper cluster (meta.properties version 0)",
				"to keep the topics, restore the broker's ZooKeeper configuration, and see 'kraftctl help migrate'; "+
					"otherwise, correct the path in log.dirs")
		}
	}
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
